// Goal: no call confirms a write that nobody has, and none fails if the write is safe or nobody was meant to have it.
// Method: each write in each state of a member, on virtual time. The writer then leaves, or awaits `whenPropagated` and
// is killed. The ledger is what the other members and the disks show afterwards.
import { defineKey, KvStore } from '@hearsay/kv'
import { isFull } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'
import { KINDS, type Kind, Scene } from './scene.ts'
import { STATES, type State } from './states.ts'
import { WRITES, type Write } from './writes.ts'

/** The errors that tell the caller that its write may be lost. */
const REPORTS = ['WRITES_UNCONFIRMED', 'NOT_PROPAGATED', 'KEY_UNKNOWN', 'STOPPED', 'CLOSED', 'CAS_NO_CHANGE']
const PROPAGATION_LIMIT_MS = 12_000

type Ending = 'leave' | 'whenPropagated'

/** Returns the code of the first error, and whether the write has outlived its writer. */
async function run(kind: Kind, state: State, write: Write, ending: Ending) {
  const scene = new Scene(kind)
  const backup = await write.prepare?.(scene)
  const writer = await state.before(scene)
  const confirm = (change: object): Promise<unknown> => {
    const limit = new AbortController()
    writer.process.options.system.arm(PROPAGATION_LIMIT_MS, () => limit.abort())
    return writer.kv.whenPropagated(write.key, { ...change, signal: limit.signal })
  }
  let code: string | undefined
  try {
    const result = await scene.finish(Promise.resolve(write.run(writer.kv, backup!)))
    await state.after?.(scene, writer)
    if (ending === 'leave') await scene.finish(state.leave?.(scene, writer) ?? writer.leave())
    else await scene.finish(confirm(result ? { change: Object(result).change } : {}))
  } catch (error) {
    code = Object(error).code
    if (!REPORTS.includes(code!)) throw error
  }
  return {
    code,
    isKept:
      code === undefined && (await scene.survivors(writer)).some((kv) => write.isIn(kv, ending === 'whenPropagated')),
  }
}

/** Whether the write cannot reach the others, so that an error is right even in a state that expects none. */
function mayFail(name: string, state: State, ending: Ending): boolean {
  // Neither a hint nor a value of an undeclared type is a key, and a quiesced store sends nothing.
  if (ending === 'whenPropagated') return /old custom|undeclared|quiesce/.test(name)
  // A hint is held back for a minute, and the peers of such a state leave sooner.
  if (name.includes('old custom') && state.after) return true
  return WRITES[name]!.isImpossible === true || name.includes('quiesce')
}

/** The gate tries every write on a node that leaves, and one of each sort in the other combinations. */
const SORTS = ['key.set', 'set.delete', 'kv.restore']
const writesOf = (kind: Kind, state: State, ending: Ending): string[] =>
  isFull || (ending === 'leave' && kind === (state.needsParts ? 'a composed member' : 'a node'))
    ? Object.keys(WRITES)
    : SORTS

describe.each(KINDS)('%s that writes', (kind) => {
  const cases = Object.entries(STATES)
    .filter(([, { needsParts }]) => !needsParts || kind.includes('composed'))
    .flatMap(([title, state]) => {
      // `whenPropagated` makes no claim about what happens later.
      const endings: Ending[] = state.leave || state.after ? ['leave'] : ['leave', 'whenPropagated']
      return endings.map((ending) => [title, ending, state.expects, state] as const)
    })

  it.each(cases)('%s, and awaits %s: %s', async (_, ending, expects, state) => {
    const faults: string[] = []
    for (const name of writesOf(kind, state, ending)) {
      const { code, isKept } = await run(kind, state, WRITES[name]!, ending)
      if (code === undefined && !isKept && expects !== 'quiet') faults.push(`${name}: lost without an error`)
      if (code !== undefined && expects !== 'kept or reported' && !mayFail(name, state, ending))
        faults.push(`${name}: ${code}`)
    }
    expect(faults).toEqual([])
  })
})

describe.each(KINDS)('snapshot() of %s', (kind) => {
  const hasBaseline = (scene: Scene, backup: Uint8Array): boolean => {
    const copy = new KvStore({ system: scene.hosts.add().spawn().options.system })
    copy.restore(backup)
    return copy.key(defineKey('baseline')).get() === true
  }

  it.each(Object.entries(STATES).filter(([, { needsParts }]) => !needsParts || kind.includes('composed')))(
    "has the cluster's data, or throws, %s",
    async (title, state) => {
      const scene = new Scene(kind)
      const { kv } = await state.before(scene)
      if (/stale seeds|joining/.test(title))
        expect(() => kv.snapshot()).toThrow(expect.objectContaining({ code: 'NOT_JOINED' }))
      else expect(hasBaseline(scene, kv.snapshot())).toBe(true)
    },
  )
})
