import { type InstanceDesc, stateName } from '../instances/instance-desc.ts'
import { markIn, withoutMarkAndSettings } from '../instances/marks.ts'
import { type RingSettings, settingsIn } from '../instances/stated-settings.ts'
import { serializeAs } from '../printing.ts'
import { type Operation, servesIn } from './operations.ts'

/** A snapshot of one instance in a ring. */
export class InstanceView {
  static {
    serializeAs(InstanceView, (instance) => ({
      ...instance,
      tokens: Array.from(instance.tokens),
      versions: Object.fromEntries(Array.from(instance.versions, ([id, version]) => [id, String(version)])),
    }))
  }

  /** The name of the entry. */
  readonly id: string
  /** `host:port` that peers connect to. */
  readonly address: string
  /** The availability zone. May be empty. */
  readonly zone: string
  /** `ACTIVE`, `LEAVING`, `PENDING` or `JOINING`, or the decimal number of a state unknown to this version. */
  readonly state: string
  /** The `InstanceState` value. */
  readonly stateNumber: number
  /** Sorted ascending, excluding tokens won by another instance. Shared: do not modify it. */
  readonly tokens: Uint32Array
  /**
   * Time of the last heartbeat in Unix milliseconds, with one-second resolution. In a ring of more than 30 instances, it
   * may be implied by the status of the instance's member.
   */
  readonly heartbeatAtMs: number
  /** Time of the first registration in Unix milliseconds, or 0 if unknown. */
  readonly registeredAtMs: number
  /**
   * Whether the last heartbeat is recent and not far in the future, or fails that check only because of clock skew.
   * False if `isDead` is true.
   */
  readonly isHeartbeatHealthy: boolean
  /** Whether the instance's process is known to be dead. Always false in a view that does not follow membership. */
  readonly isDead: boolean
  /** Whether shuffle shards give the instance no new data. */
  readonly isReadOnly: boolean
  /** When the read-only flag last changed in Unix milliseconds, or 0 if it never has. */
  readonly readOnlyUpdatedAtMs: number
  /** Application component id to version. */
  readonly versions: ReadonlyMap<bigint, bigint>
  /** An opaque identifier of the hearsay member that runs the instance, if the entry has one. Not enumerable. */
  declare readonly memberMark?: number | undefined
  /** @internal The ring settings that the instance's program has stated, if the entry has them. Not enumerable. */
  declare readonly settings?: RingSettings | undefined

  constructor(id: string, entry: InstanceDesc, tokens: Uint32Array, isHeartbeatHealthy: boolean, isDead = false) {
    this.id = id
    this.address = entry.addr
    this.zone = entry.zone
    this.state = stateName(entry.state)
    this.stateNumber = entry.state
    this.tokens = tokens
    this.heartbeatAtMs = Number(entry.timestamp) * 1000
    this.registeredAtMs = Number(entry.registeredTimestamp) * 1000
    this.isHeartbeatHealthy = isHeartbeatHealthy && !isDead
    this.isDead = isDead
    this.isReadOnly = entry.readOnly
    this.readOnlyUpdatedAtMs = Number(entry.readOnlyUpdatedTimestamp) * 1000
    const mark = markIn(entry.versions)
    this.versions = withoutMarkAndSettings(entry.versions)
    // Not a private field, which would make a copy such as `{ ...instance, serves }` unassignable to this class.
    if (mark !== undefined) Object.defineProperty(this, 'memberMark', { value: mark })
    const settings = settingsIn(entry.versions)
    if (settings !== undefined) Object.defineProperty(this, 'settings', { value: settings })
  }

  /** Whether the instance's state and heartbeat allow it to serve an operation. */
  serves(operation: Operation): boolean {
    return this.isHeartbeatHealthy && servesIn(operation, this.stateNumber)
  }
}
