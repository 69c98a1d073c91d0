/** The fields of the built-in codecs' JSON forms. Their parsers skip unknown fields, which a PUT must refuse. */
import { noSuchName } from '../http/parameters.ts'
import { ProblemError } from '../http/requests.ts'

/** The fields of a JSON object. A field with a shape holds objects of that shape by name. */
interface Shape {
  readonly [field: string]: Shape | null
}

const fields = (...names: readonly string[]): Shape => Object.fromEntries(names.map((name) => [name, null]))

const written = fields('value', 'ttlMs', 'deleted', 'encoded', 'timestampMs', 'writer', 'expiresAtMs')
const count = fields('epochMs', 'added', 'subtracted', 'resetAtMs', 'expiresAtMs')
const addition = fields('addedAtMs', 'expiresAtMs', 'removedUpToMs', 'buriedAtMs')
const instance = {
  ...fields('addr', 'timestamp', 'state', 'tokens', 'zone', 'registered_timestamp', 'id'),
  ...fields('read_only_updated_timestamp', 'read_only', 'versions'),
}

const shapes = new Map<string, Shape>([
  ['hearsay.register', written],
  ['hearsay.lastWriterMap', { entries: written }],
  ['hearsay.orSet', { elements: { ...fields('value', 'ttlMs'), additions: addition } }],
  ['hearsay.counter', { ...fields('add', 'ttlMs', 'windowMs', 'value'), counts: count }],
  ['ringDesc', { ingesters: instance }],
  [
    'partitionRingDesc',
    {
      partitions: {
        ...fields('tokens', 'tokenScheme', 'tokenSchemeTimestamp', 'state', 'stateTimestamp', 'id'),
        ...fields('stateChangeLocked', 'stateChangeLockedTimestamp'),
      },
      owners: fields('ownedPartition', 'state', 'updatedTimestamp'),
    },
  ],
  ['replicaDesc', fields('replica', 'received_at', 'deleted_at', 'elected_at', 'elected_changes')],
  ['propagationDelayTracker', { beacons: fields('published_at', 'deleted_at', 'published_by') }],
])

/** The simplest write of each built-in type, for error messages. */
export const sampleWrites: ReadonlyMap<string, string> = new Map([
  ['hearsay.register', '{"value": VALUE}'],
  ['hearsay.lastWriterMap', '{"entries": {"NAME": {"value": VALUE}}}'],
  ['hearsay.orSet', '{"elements": {"ELEMENT": {}}}'],
  ['hearsay.counter', '{"add": 1}'],
])

/** Throws a {@link ProblemError} for a field that the codec would ignore. A custom codec checks its own fields. */
export function assertKnownFields(codecId: string, body: unknown): void {
  const shape = shapes.get(codecId)
  if (shape) assertShape(body, shape, '$')
}

function assertShape(json: unknown, shape: Shape, path: string): void {
  if (Array.isArray(json)) throw invalid(path, 'must be an object')
  const object: Readonly<Record<string, unknown>> = Object(json)
  for (const [field, value] of Object.entries(object)) {
    if (!Object.hasOwn(shape, field)) {
      const step = /^\w+$/.test(field) ? `.${field}` : `[${JSON.stringify(field)}]`
      throw invalid(path + step, noSuchName('field', field, Object.keys(shape)))
    }
    const inner = shape[field]
    if (!inner) continue
    for (const [name, entry] of Object.entries(Object(value)))
      assertShape(entry, inner, `${path}.${field}[${JSON.stringify(name)}]`)
  }
  if ('ttlMs' in object && 'deleted' in object) throw invalid(`${path}.ttlMs`, 'cannot be combined with deleted')
  if ('ttlMs' in object && 'additions' in object)
    throw invalid(`${path}.ttlMs`, 'cannot be combined with additions: remove them to add the element again')
}

const invalid = (path: string, problem: string): ProblemError =>
  new ProblemError('value-invalid', `${path}: ${problem}`, { path })
