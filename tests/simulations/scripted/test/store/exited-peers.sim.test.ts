// Goal: a peer that has exited confirms nothing, but is not waited for, while a silent peer is.
// Method: whole nodes on virtual time. A crashed process closes its connections, and its host refuses new ones.
import { defineKey, lastWriterMap, type NodeOptions, register } from '@hearsay/node'
import { Cluster, type Member } from '@hearsay/test-kit/simulation/cluster.ts'
import { losesWrites } from '@hearsay/test-kit/simulation/leaving.ts'
import { describe, expect, it } from 'vitest'

const key = defineKey<number>('key')

describe.each(['direct', 'gossip'] as const)('with %s replication', (replication) => {
  /** `a` is the seed of the others. */
  async function start(...names: string[]) {
    const cluster = new Cluster()
    const a = await cluster.start('a', undefined, { replication })
    const members = [a]
    for (const name of names) members.push(await cluster.start(name, a, { replication }))
    await cluster.wait(3000)
    const untilDead = ({ node }: Member, name: string) =>
      cluster.until(() => node.member(name)?.status === 'dead', 60_000)
    const write = ({ node }: Member) => cluster.finish(node.kv.key(key).set(1))
    const leave = ({ node }: Member) => cluster.finish(losesWrites(node.leave()))
    /** Returns `true`, the code of the error, or `false` if the wait has not ended. */
    const isPropagatedWithin = async ({ node }: Member, ms: number): Promise<boolean | string> => {
      let outcome: boolean | string = false
      node.kv.whenPropagated('key').then(
        () => (outcome = true),
        ({ code }) => (outcome = code),
      )
      await cluster.wait(ms)
      return outcome
    }
    return { cluster, members: members as [Member, Member, Member], untilDead, write, leave, isPropagatedWithin }
  }

  it.each([0, 120_000])(
    'whenPropagated rejects at once if the only peer has exited after %i idle ms',
    async (idleMs) => {
      const { cluster, members, untilDead, write, isPropagatedWithin } = await start('b')
      const [a, b] = members
      await cluster.wait(idleMs)
      b.process.crash()
      await untilDead(a, 'b')
      await write(a)
      expect(await isPropagatedWithin(a, 300)).toBe('NOT_PROPAGATED')
    },
  )

  it.each(['before', 'after'])('a leave %s the only peer is declared dead rejects', async (order) => {
    const { members, untilDead, write, leave } = await start('b')
    const [a, b] = members
    b.process.crash()
    if (order === 'after') await untilDead(a, 'b')
    await write(a)
    expect(await leave(a)).toBe(true)
  })

  it('whenPropagated rejects within two seconds if the only peer has exited, and is still listed', async () => {
    const { members, write, isPropagatedWithin } = await start('b')
    members[1].process.crash()
    await write(members[0])
    expect(await isPropagatedWithin(members[0], 2000)).toBe('NOT_PROPAGATED')
  })

  it('the sole survivor of a crash leaves quietly if the crashed peer had confirmed its writes', async () => {
    const { cluster, members, untilDead, write, leave } = await start('b')
    const [a, b] = members
    await write(a)
    // Without connections, it takes a push/pull to confirm a write.
    await cluster.wait(replication === 'direct' ? 100 : 65_000)
    b.process.crash()
    await untilDead(a, 'b')
    expect(await leave(a)).toBe(false)
  })

  it.each([0, 100, 5000])('no leave of a full stop rejects after an exit, with %i ms between them', async (gapMs) => {
    const { cluster, members, untilDead, write } = await start('b', 'c')
    const [a, b, c] = members
    c.process.crash()
    for (const member of [a, b]) await untilDead(member, 'c')
    for (const member of [a, b]) await write(member)
    const first = losesWrites(a.node.leave())
    await cluster.wait(gapMs)
    expect(await cluster.finish(Promise.all([first, losesWrites(b.node.leave())]))).toEqual([false, false])
  })

  it('stops waiting for a peer that exits after it was silent', async () => {
    const { cluster, members, untilDead, write, isPropagatedWithin } = await start('b')
    const [a, b] = members
    cluster.isolate(a, [b])
    await untilDead(a, 'b')
    await write(a)
    expect(await isPropagatedWithin(a, 10_000)).toBe(false)
    b.process.crash()
    cluster.network.heal()
    expect(await isPropagatedWithin(a, 6000)).toBe('NOT_PROPAGATED')
  })

  it('a job whose server has exited is told so, although another job has left since', async () => {
    const { members, untilDead, write, leave, isPropagatedWithin } = await start('job', 'idle')
    const [a, job, idle] = members
    a.process.crash()
    await untilDead(job, 'a')
    await leave(idle)
    await write(job)
    expect([await isPropagatedWithin(job, 300), await leave(job)]).toEqual(['NOT_PROPAGATED', true])
  })

  it('a write that another job has confirmed is safe, and the last member to leave warns', async () => {
    const { members, untilDead, write, leave } = await start('job', 'idle')
    const [a, job, idle] = members
    a.process.crash()
    for (const member of [job, idle]) await untilDead(member, 'a')
    await write(job)
    expect([await leave(job), await leave(idle)]).toEqual([false, false])
    expect(idle.warnings).toContain('HEARSAY_STORE_NOT_TRANSFERRED')
  })

  it.each([0, 100])(
    'a seed that restarts within a second gets the writes of two leavers, %i ms apart',
    async (gapMs) => {
      const cluster = new Cluster()
      const a = await cluster.start('a', undefined, { replication })
      const leavers = [await cluster.start('b', a, { replication }), await cluster.start('c', a, { replication })]
      await cluster.finish(a.node.leave({ timeoutMs: 100 }))
      for (const { node } of leavers) await cluster.finish(node.kv.key(defineKey(node.name)).set(1))
      const seed = await cluster.start('a', undefined, { replication })
      const first = leavers[0]!.node.leave()
      await cluster.wait(gapMs)
      await cluster.finish(Promise.all([first, leavers[1]!.node.leave()]))
      expect(seed.node.kv.keys()).toEqual(['b', 'c'])
    },
  )

  it('waits for a peer that has fallen silent, and the leave rejects', async () => {
    const { cluster, members, untilDead, write, leave, isPropagatedWithin } = await start('b')
    const [a, b] = members
    cluster.isolate(a, [b])
    await untilDead(a, 'b')
    await write(a)
    expect([await isPropagatedWithin(a, 60_000), await leave(a)]).toEqual([false, true])
  })

  it('both calls of a job reject if its only peer has exited', async () => {
    const { members, untilDead, write, leave, isPropagatedWithin } = await start('job')
    const [a, job] = members
    a.process.crash()
    await untilDead(job, 'a')
    await write(job)
    expect([await isPropagatedWithin(job, 300), await leave(job)]).toEqual(['NOT_PROPAGATED', true])
  })
})

describe('a job whose seed is stale', () => {
  const edits: Record<string, (kv: Member['node']['kv']) => Promise<unknown>> = {
    'sets a key': (kv) => kv.key(key).set(1),
    'deletes a key': (kv) => kv.delete('key'),
    'deletes a typed key': (kv) => kv.key(key).delete(),
    'removes an entry of a map': (kv) => kv.update('map', lastWriterMap(), (map) => map.delete('x')),
    'clears a register': (kv) => kv.update('key', register, (old) => old.clear()),
  }

  async function startJob(options?: NodeOptions) {
    const cluster = new Cluster()
    const job = await cluster.start('job', undefined, { join: [cluster.hosts.add().address], ...options })
    return { cluster, kv: job.node.kv, leave: () => cluster.finish(losesWrites(job.node.leave())) }
  }

  it.each(Object.keys(edits).flatMap((edit) => [0, 700_000].map((ms) => [edit, ms] as const)))(
    '%s, and its leave rejects %i ms later',
    async (edit, ms) => {
      const { cluster, kv, leave } = await startJob()
      await cluster.finish(edits[edit]!(kv))
      await cluster.wait(ms)
      expect(await leave()).toBe(true)
    },
  )

  it('leaves quietly if it has only read, or its write has expired', async () => {
    const { cluster, kv, leave } = await startJob()
    kv.key(key).get()
    await cluster.finish(kv.key(key).set(1, { ttlMs: 100 }))
    await cluster.wait(200)
    expect(await leave()).toBe(false)
  })
})
