/** Ring definitions: a ring's key and the settings that all of its programs share. */
import { assertOptions, type Checks, flag, must, shown } from '@hearsay/runtime/internal'
import { invalidCall } from '../arguments.ts'
import { invalidOptions } from '../errors.ts'
import type { RingSettings } from '../instances/stated-settings.ts'
import { viewChecks } from '../lookup/view-options.ts'
import { MIN_HEARTBEAT_TIMEOUT_MS, type NodeRingOptions } from './ring-options.ts'

/** The result of {@link defineRing}. */
export interface RingDefinition {
  readonly kind: 'ring'
  /** The ring's key in the store. */
  readonly key: string
  readonly settings: RingSettings
}

/** The options that may differ between the programs that use a {@link RingDefinition}. */
export type DefinedRingOptions = Omit<NodeRingOptions, keyof RingSettings>

/** The options with which a member opens a ring. */
export type OpenOptions = NodeRingOptions & { readonly isDefined?: boolean }

const checks: Checks<RingSettings> = {
  replicationFactor: viewChecks.replicationFactor,
  zoneAwareness: flag,
  heartbeatTimeoutMs: must(
    `at least ${MIN_HEARTBEAT_TIMEOUT_MS} milliseconds (one minute is 60000)`,
    (value) => typeof value === 'number' && value >= MIN_HEARTBEAT_TIMEOUT_MS,
  ),
}

/**
 * Defines a ring once, for the programs that join it and those that only look up keys. Pass the result to `node.ring`
 * or `MemberRings.get`. Throws {@link RingError} OPTION_INVALID.
 */
export function defineRing(key: string, settings: RingSettings = {}): RingDefinition {
  if (typeof key !== 'string' || key === '')
    throw invalidCall('defineRing()', `takes the ring's key as a non-empty string, not ${shown(key)}`)
  assertOptions(settings, checks, invalidOptions(` (definition of the ring ${key})`))
  return Object.freeze({ kind: 'ring', key, settings: Object.freeze({ ...settings }) })
}

/** Recognizes a definition by its shape, because it may come from another copy of this package. */
export const isRingDefinition = (value: unknown): value is RingDefinition => Object(value).kind === 'ring'

/** Combines a definition with a program's own options. Throws {@link RingError} OPTION_INVALID if they overlap. */
export function optionsOfDefinition({ key, settings }: RingDefinition, options: NodeRingOptions): OpenOptions {
  for (const name of Object.keys(checks))
    if (Reflect.get(options, name) !== undefined)
      throw invalidCall('node.ring()', `takes no ${name} with a definition: set it in defineRing('${key}', …)`)
  return { ...options, ...settings, isDefined: true }
}
