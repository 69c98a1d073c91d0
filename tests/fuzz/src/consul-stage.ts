/**
 * Fuzzes the Consul client and a replica with responses that are intact, have damaged bytes, or have fields of the
 * wrong type.
 */
import { covers, type Snapshot } from '@hearsay/ring-stores/src/backend.ts'
import { ConsulApi } from '@hearsay/ring-stores/src/consul/api.ts'
import { RingStoreError } from '@hearsay/ring-stores/src/errors.ts'
import type { HttpResponse } from '@hearsay/ring-stores/src/system.ts'
import { Damage } from './damage.ts'
import { type Evidence, Finding } from './finding.ts'
import { Flatness } from './flatness.ts'
import type { StageOptions } from './packet-stage.ts'
import { Progress } from './progress.ts'
import { Random } from './random.ts'
import { assertSame, checkReplica, damaged, randomValues, SCOPE } from './stored-rings.ts'

const TOKEN = 'a-secret-token'
/** Maximum length of an error message, which may quote a short part of the response. */
const MAX_MESSAGE_LENGTH = 2000
const STATUSES = [204, 301, 400, 401, 403, 404, 413, 429, 500, 503]
const WRONG_INDEXES = [undefined, '', ' ', '-1', '1.5', '1e3', '0x10', 'NaN', '1, 2', '18446744073709551615']
const WRONG_FIELDS = [undefined, true, -1, 1.5, 2 ** 53, [], ['AA=='], {}, '*']

/** Runs the Consul stage, and returns the report lines. Throws a `Finding` on failure. */
export async function runConsul({ seed, count, untilMs, say }: StageOptions): Promise<readonly string[]> {
  const random = new Random(seed)
  const damage = new Damage(random)
  const progress = new Progress('responses', say)
  const flatness = new Flatness('consul', count)
  const { signal } = new AbortController()
  let response: HttpResponse
  const api = new ConsulApi(
    { send: async () => response, close() {} },
    { name: 'Consul', basePath: '', token: TOKEN, namespace: undefined, partition: undefined, timeoutMs: 60_000 },
  )

  /** Resolves with the snapshot, or with `undefined` if the response was refused. */
  async function check(status: number, index: string | undefined, body: Uint8Array): Promise<Snapshot | undefined> {
    response = { status, headers: { 'x-consul-index': index }, body: Buffer.from(body) }
    const evidence: Evidence = { stage: 'consul', input: body, as: `with status ${status} and index ${index}` }
    const refused = (error: unknown): undefined => {
      if (!(error instanceof RingStoreError))
        throw new Finding('escape', `the client threw ${error}`, evidence, { cause: error })
      if (error.message.includes(TOKEN) || error.message.length > MAX_MESSAGE_LENGTH)
        throw new Finding('odd-outcome', 'an error shows the token, or too much of the response', evidence)
    }
    if (
      (await api.compareAndSet('key', 1, body, signal).catch(refused)) &&
      (status !== 200 || String(response.body).trim() !== 'true')
    )
      throw new Finding('wrong-message', 'a write counts as applied without a confirmation', evidence)
    const snapshot = await api.read(SCOPE, {}, signal).catch(refused)
    progress.count(snapshot ? 'read' : 'refused')
    if (!snapshot) return undefined
    if (String(snapshot.revision) !== index)
      throw new Finding('wrong-message', 'an index was read that was not sent', evidence)
    if (snapshot.states.some(({ key }) => !covers(SCOPE, key)))
      throw new Finding('wrong-message', 'a key was read that was not requested', evidence)
    checkReplica(snapshot, evidence)
    return snapshot
  }

  let done = 0
  for (; done < count && performance.now() < untilMs; done++) {
    const states = randomValues(random, damage, random.edge())
    const entries = states.map(({ key, bytes, revision }) => ({
      Key: key,
      Flags: 0,
      Value: bytes.length > 0 ? Buffer.from(bytes).toString('base64') : null,
      ModifyIndex: revision,
    }))
    const body = Buffer.from(JSON.stringify(entries))
    const revision = random.edge()
    const index = String(revision)
    const assertRefused = async (status: number, index: string | undefined, input: Uint8Array): Promise<void> => {
      const as = `with status ${status} and index ${index}`
      if (await check(status, index, input))
        throw new Finding('wrong-message', 'an invalid response was read', { stage: 'consul', input, as })
    }
    const wrongEntry = {
      Key: `${SCOPE.prefix}key`,
      Value: null,
      ModifyIndex: 1,
      [random.pick(['Key', 'Value', 'ModifyIndex'])]: random.pick(WRONG_FIELDS),
    }
    await random.pick<() => Promise<unknown>>([
      async () =>
        assertSame(await check(200, index, body), { revision, states }, { stage: 'consul', input: body, as: 'intact' }),
      () => check(200, index, damaged(random, damage, body)),
      () => check(200, index, damaged(random, damage, Buffer.from(random.pick(['true\n', 'false\n', 'null', '{}'])))),
      () =>
        check(
          random.pick(STATUSES),
          index,
          Buffer.from(`${'x'.repeat(random.below(300))}${TOKEN}`.repeat(random.below(20))),
        ),
      () => assertRefused(random.pick([200, 404]), random.pick(WRONG_INDEXES), body),
      () => assertRefused(200, index, Buffer.from(JSON.stringify([...entries, random.oneIn(9) ? null : wrongEntry]))),
    ])()
    progress.at(done)
    flatness.at(done)
  }
  return [progress.summary(done), flatness.judge()]
}
