/**
 * Fuzzes the etcd framing, every decoder, a watch and a replica with intact and damaged responses, in chunks of any
 * size.
 */
import { FieldWriter } from '@hearsay/encoding'
import { EtcdError } from '@hearsay/etcd/src/errors.ts'
import { AttemptFailure } from '@hearsay/etcd/src/failures.ts'
import { frame, messagesOf } from '@hearsay/etcd/src/framing.ts'
import * as responses from '@hearsay/etcd/src/responses.ts'
import type { Entry } from '@hearsay/etcd/src/types.ts'
import { type WatchContext, watchKeys } from '@hearsay/etcd/src/watch.ts'
import { Damage } from './damage.ts'
import { type Evidence, Finding } from './finding.ts'
import { Flatness } from './flatness.ts'
import type { StageOptions } from './packet-stage.ts'
import { Progress } from './progress.ts'
import { Random } from './random.ts'
import { assertSame, checkReplica, damaged, randomValues, SCOPE, type StoredValue } from './stored-rings.ts'

const { decode, rangeResponse, ...otherDecoders } = responses
/** The field of the entries in a range response, and that of the events in a watch response. */
const [ENTRIES, EVENTS] = [2, 11]

/** A message with a header, and with the values as entries, as the result of a transaction, or as events. */
function messageOf(kind: 'range' | 'txn' | 'watch', revision: number, values: readonly StoredValue[]): Uint8Array {
  const out = new FieldWriter()
  const writeEntry = ({ key, bytes, revision }: StoredValue): void =>
    out.message(ENTRIES, () => {
      out.text(1, key)
      out.int(3, revision)
      out.bytes(5, bytes)
    })
  out.message(1, () => out.int(3, revision))
  if (kind === 'range') values.forEach(writeEntry)
  else if (kind === 'txn') out.message(3, () => out.message(1, () => values.forEach(writeEntry)))
  else for (const value of values) out.message(EVENTS, () => writeEntry(value))
  return out.finish()
}

async function* inPieces(random: Random, bytes: Uint8Array): AsyncGenerator<Buffer, void> {
  for (let at = 0; at < bytes.length;) {
    const size = 1 + random.below(random.oneIn(4) ? 6 : bytes.length)
    yield Buffer.from(bytes.subarray(at, at + size))
    at += size
  }
}

const storedValueOf = ({ key, value, modRevision }: Entry): StoredValue => ({
  key: Buffer.from(key).toString(),
  bytes: value,
  revision: modRevision,
})

/** Throws a `Finding` unless the error is one that the client handles or reports. */
function assertExpected(error: unknown, evidence: Evidence): void {
  if (error instanceof Finding) throw error
  if (!(error instanceof AttemptFailure || error instanceof EtcdError))
    throw new Finding('escape', `the client threw ${error}`, evidence, { cause: error })
}

/** Reads each message with every decoder. Resolves with the last range, if there is one. */
async function readCall(random: Random, evidence: Evidence): Promise<unknown> {
  let snapshot: { revision: number; states: StoredValue[] } | undefined
  try {
    for await (const message of messagesOf(inPieces(random, evidence.input))) {
      for (const decoder of Object.values<responses.Decoder<unknown>>(otherDecoders)) {
        try {
          decode(message, decoder)
        } catch (error) {
          assertExpected(error, evidence)
        }
      }
      const { revision, entries } = decode(message, rangeResponse)
      snapshot = { revision, states: entries.map(storedValueOf) }
      checkReplica(snapshot, evidence)
    }
  } catch (error) {
    assertExpected(error, evidence)
  }
  return snapshot
}

/**
 * Watches from a revision until the stream ends or fails. Resolves with the changes, whose revisions must never go
 * back.
 */
async function readWatch(random: Random, from: number, evidence: Evidence): Promise<readonly StoredValue[]> {
  const ending = new AbortController()
  async function* stream(): AsyncGenerator<Uint8Array, void> {
    yield messageOf('watch', from, [])
    yield* messagesOf(inPieces(random, evidence.input))
    ending.abort()
  }
  // One connection that never fails. The watch ends where it would connect again.
  const context = {
    members: {
      connection: async () => ({ retired: new AbortController().signal, stream }),
      suspect: () => ending.abort(),
    },
    authenticator: {
      withToken: (_: AbortSignal, run: (token: string) => unknown) => run(''),
      discardToken: () => ending.abort(),
    },
    timeoutMs: 60_000,
    range: async () => ({ revision: from, entries: [] }),
  } as unknown as WatchContext
  const read: StoredValue[] = []
  let revision: number | undefined
  try {
    for await (const update of watchKeys(context, SCOPE, ending.signal)) {
      if (update.type === 'unavailable' || (update.type === 'snapshot' && revision !== undefined)) break
      const changes = update.type === 'changes' ? update.changes.map(({ entry }) => storedValueOf(entry)) : []
      // The watch resumes at the revision of its last update, and would repeat a change above it.
      if (changes.some((change) => change.revision <= (revision ?? from) || change.revision > update.revision))
        throw new Finding('odd-outcome', 'a change is outside the revisions of its update', evidence)
      revision = update.revision
      read.push(...changes)
    }
  } catch (error) {
    assertExpected(error, evidence)
  }
  return read
}

/** Runs the etcd stage, and returns the report lines. Throws a `Finding` on failure. */
export async function runEtcd({ seed, count, untilMs, say }: StageOptions): Promise<readonly string[]> {
  const random = new Random(seed)
  const damage = new Damage(random)
  const progress = new Progress('responses', say)
  const flatness = new Flatness('etcd', count)
  let done = 0
  for (; done < count && performance.now() < untilMs; done++) {
    const kind = random.pick(['range', 'txn', 'watch'] as const)
    const from = random.edge()
    const states = randomValues(random, damage, from)
    const revision = from + states.length
    const batches = kind === 'watch' ? [states.slice(0, 2), states.slice(2)] : [states]
    const harm = random.pick(['intact', 'damaged message', 'damaged frame'] as const)
    const messages = batches.map((batch) => messageOf(kind, revision, batch))
    const framed = Buffer.concat(
      messages.map((each) => frame(harm === 'damaged message' ? damaged(random, damage, each) : each)),
    )
    const input = harm === 'damaged frame' ? damaged(random, damage, framed) : framed
    const evidence = { stage: 'etcd', input, as: `as a ${kind} response` }
    const read = kind === 'watch' ? await readWatch(random, from, evidence) : await readCall(random, evidence)
    if (harm === 'intact' && kind !== 'txn')
      assertSame(read, kind === 'watch' ? states : { revision, states }, evidence)
    progress.count(harm)
    progress.at(done)
    flatness.at(done)
  }
  return [progress.summary(done), flatness.judge()]
}
