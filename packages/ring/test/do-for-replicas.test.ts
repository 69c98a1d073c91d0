// Checks that doForReplicas behaves like dskit's ReplicationSet.Do, on virtual time. request-oracle in
// tests/programs/interop compares random cases.
import { getEventListeners } from 'node:events'
import { describe, expect, it } from 'vitest'
import { doForReplicas, type ReplicaCallOptions } from '../src/requests/quorum.ts'
import { VirtualSystem } from './virtual-store.ts'

type Options = Omit<ReplicaCallOptions<{ id: string; zone: string }, string>, 'replicas' | 'call' | 'system'>

/**
 * Calls instances that respond after the given milliseconds, or fail if the value is negative. By default one may fail.
 */
async function ask(answers: Record<string, number>, options: Options = {}, maxErrors = 1) {
  const system = new VirtualSystem()
  const log: string[] = []
  const asking = doForReplicas({
    replicas: { instances: Object.keys(answers).map((id) => ({ id, zone: '' })), maxErrors },
    call: ({ id }, signal) => {
      log.push(`${id}@${system.time}`)
      signal.addEventListener('abort', () => log.push(`${id} aborted@${system.time}`))
      return new Promise<string>((resolve, reject) => {
        system.arm(Math.abs(answers[id]!), () => (answers[id]! < 0 ? reject(new Error(id)) : resolve(id)))
      })
    },
    system,
    ...options,
  }).catch((error: Error) => error.message)
  await system.advance(10_000)
  return { found: await asking, log, armed: system.armed }
}

describe('doForReplicas', () => {
  it('calls all replicas at once, and resolves with the results in order of arrival as soon as there are enough', async () => {
    const { found, log, armed } = await ask({ a: 300, b: 5000, c: 100 })
    expect(found).toEqual(['c', 'a'])
    expect(log).toEqual(['a@0', 'b@0', 'c@0', 'a aborted@300', 'b aborted@300', 'c aborted@300'])
    expect(armed).toBe(0)
  })

  it('with spareForMs, calls the spare replicas only after the delay or after a failure', async () => {
    expect((await ask({ a: 300, b: 5000, c: 100 }, { spareForMs: 1000 })).log).toContain('c@1000')
    expect((await ask({ a: 300, b: -200, c: 100 }, { spareForMs: 1000 })).log).toContain('c@200')
    const { found, log } = await ask({ a: 300, b: 400, c: 100 }, { spareForMs: 1000 })
    expect([found, log.filter((line) => line.startsWith('c'))]).toEqual([['a', 'b'], []])
  })

  it('rejects when too many replicas fail, and when its signal aborts', async () => {
    expect((await ask({ a: -300, b: -200, c: 100 })).found).toBe('a')
    const controller = new AbortController()
    controller.abort(new Error('before'))
    expect(await ask({ a: 300 }, { signal: controller.signal }, 0)).toMatchObject({ found: 'before', log: [] })
    const later = new AbortController()
    const asked = ask({ a: 300 }, { signal: later.signal }, 0)
    later.abort(new Error('meanwhile'))
    expect((await asked).found).toBe('meanwhile')
    expect(getEventListeners(later.signal, 'abort')).toEqual([])
  })
})
