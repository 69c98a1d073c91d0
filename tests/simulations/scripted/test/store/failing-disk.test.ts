// Goal: a leave rejects exactly if a write is neither saved nor confirmed, and `problems()` lists a failing save.
// Method: nodes and composed members on virtual time, whose disk fails every write with a given code.
import { createNode, defineKey, type KvStore, lastWriterMap, type NodeOptions } from '@hearsay/node'
import { DataDir } from '@hearsay/persistence'
import type { HostProcess } from '@hearsay/simulator'
import { Cluster, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { composed } from '@hearsay/test-kit/simulation/composed.ts'
import { describe, expect, it } from 'vitest'

const PATH = '/data'
const SAVED_MS = 6000
const key = (index: number) => defineKey<string>(`key-${index}`)
const map = lastWriterMap<number>()
const loss = (cause: string) => ({ code: 'WRITES_UNCONFIRMED', message: expect.stringContaining(cause) })

/** While `code` is set, the files whose path matches cannot be opened for writing. */
interface Fault {
  code?: string | undefined
  files?: RegExp
}

function faultySystem({ options: { system } }: HostProcess, fault: Fault): typeof system {
  const open: typeof system.disk.open = (path, flags) =>
    fault.code !== undefined && flags !== 'r' && (fault.files?.test(path) ?? true)
      ? Promise.reject(Object.assign(new Error(`${fault.code}: cannot open ${path}`), { code: fault.code }))
      : system.disk.open(path, flags)
  return { ...system, disk: { ...system.disk, open } }
}

async function startNode(cluster: Cluster, options: NodeOptions = {}, name = 'a') {
  const fault: Fault = {}
  const process = cluster.hosts.named(name).spawn()
  const system = faultySystem(process, fault)
  const node = await cluster.finish(
    createNode({ name, logger: false, dataDir: PATH, ...process.options, system, ...options }),
  )
  return { fault, system, kv: node.kv, member: node, problems: () => node.problems() }
}

async function startComposed(cluster: Cluster, { join = [] }: { readonly join?: string[] } = {}) {
  const fault: Fault = {}
  const { memberlist, store, process } = composed(cluster, 'a')
  const system = faultySystem(process, fault)
  const dataDir = new DataDir({ path: PATH, name: 'a', store, system, logger: false })
  await cluster.finish(memberlist.start({ join }))
  const problems = () => {
    // The admin API reads this view.
    expect(memberlist.asNode.problems()).toEqual(expect.arrayContaining([...dataDir.problems()]))
    return dataDir.problems()
  }
  return { fault, system, kv: store, member: memberlist, problems, dataDir }
}

const write = (cluster: Cluster, kv: KvStore, index = 0, value = 'value') =>
  cluster.finish(kv.key(key(index)).set(value))

describe.each([
  ['a node', startNode],
  ['a composed member', startComposed],
])('%s with a dataDir', (_, start) => {
  it.each(['ENOSPC', 'EROFS', 'EIO'])('rejects a lone leave after %s, and then closes quietly', async (code) => {
    const cluster = new Cluster()
    const { fault, kv, member } = await start(cluster)
    fault.code = code
    await write(cluster, kv)
    await expect(cluster.finish<unknown>(member.leave())).rejects.toMatchObject({ ...loss(code), cause: { code } })
    await expect(cluster.finish(member.close())).resolves.toBeUndefined()
  })

  it.each<[string, RegExp, (kv: KvStore) => Promise<unknown>]>([
    ['a deleted key', /store\.snapshot/, (kv) => kv.delete('key-0')],
    ['the record of a deleted key', /deletions/, (kv) => kv.delete('key-0')],
    ['the record of a deleted entry', /deletions/, (kv) => kv.update('map', map, (held) => held.delete('x'))],
    ['one key of a large store', /store\.snapshot/, (kv) => kv.key(key(0)).set('changed')],
  ])('rejects its leave if only %s is unsaved', async (_, files, edit) => {
    const cluster = new Cluster()
    const { fault, kv, member } = await start(cluster)
    for (const index of upTo(10)) await write(cluster, kv, index, 'x'.repeat(10_000))
    await cluster.finish(kv.update('map', map, (held) => held.set('x', 1)))
    await cluster.wait(SAVED_MS)
    Object.assign(fault, { code: 'ENOSPC', files })
    await cluster.finish(edit(kv))
    await cluster.wait(SAVED_MS)
    await expect(cluster.finish<unknown>(member.leave())).rejects.toMatchObject(loss('ENOSPC'))
  })

  it('lists a failing save until a save succeeds, and then leaves with its writes saved', async () => {
    const cluster = new Cluster()
    const { fault, kv, member, problems } = await start(cluster)
    fault.code = 'ENOSPC'
    await write(cluster, kv)
    await cluster.wait(SAVED_MS)
    expect(problems()).toEqual([{ code: 'HEARSAY_STORE_UNSAVED', message: expect.stringContaining('ENOSPC') }])
    fault.code = undefined
    await cluster.wait(SAVED_MS)
    expect(problems()).toEqual([])
    fault.code = 'EROFS'
    await cluster.finish<unknown>(member.leave())
    expect((await start(cluster)).kv.keys()).toEqual(['key-0'])
  })

  it('leaves quietly if a peer confirms the unsaved writes', async () => {
    const cluster = new Cluster()
    const peer = await cluster.start('b')
    const { fault, kv, member } = await start(cluster, { join: [peer.node.address] })
    fault.code = 'ENOSPC'
    await write(cluster, kv)
    await cluster.finish<unknown>(member.leave())
    expect(peer.node.kv.keys()).toEqual(['key-0'])
  })

  it.each([true, false])('leaves quietly if a leaving peer has saved the writes; awaited: %s', async (isAwaited) => {
    const cluster = new Cluster()
    const peer = await cluster.start('b', undefined, { dataDir: PATH })
    const { fault, kv, member } = await start(cluster, { join: [peer.node.address] })
    await cluster.wait(1000)
    fault.code = 'ENOSPC'
    await write(cluster, kv)
    await cluster.wait(SAVED_MS)
    const leaving = peer.node.leave()
    if (isAwaited) await cluster.finish(leaving)
    await cluster.finish(Promise.all([leaving, member.leave()]))
    expect((await cluster.start('b', undefined, { dataDir: PATH })).node.kv.keys()).toEqual(['key-0'])
  })

  it("leaves quietly as the last member if only a peer's writes are unsaved", async () => {
    const cluster = new Cluster()
    const peer = await cluster.start('b')
    const { fault, kv, member, problems } = await start(cluster, { join: [peer.node.address] })
    await write(cluster, kv)
    await cluster.wait(SAVED_MS)
    fault.code = 'ENOSPC'
    await write(cluster, peer.node.kv, 1)
    await cluster.finish(peer.node.leave())
    await cluster.wait(SAVED_MS)
    expect(problems()).toHaveLength(1)
    await cluster.finish<unknown>(member.leave())
  })

  it.each(['is cut off', 'has left'])('rejects its leave if its peer %s before the write', async (how) => {
    const cluster = new Cluster()
    const peer = await cluster.start('b')
    const { fault, kv, member } = await start(cluster, { join: [peer.node.address] })
    if (how === 'has left') await cluster.finish(peer.node.leave())
    else cluster.network.cut(member.address, peer.node.address, 'both')
    fault.code = 'EROFS'
    await write(cluster, kv)
    await expect(cluster.finish<unknown>(member.leave())).rejects.toMatchObject(loss('EROFS'))
  })

  it('rejects its leave if it has never reached its seed', async () => {
    const cluster = new Cluster()
    const { fault, kv, member } = await start(cluster, { join: ['10.9.9.9:7946'] })
    fault.code = 'ENOSPC'
    await write(cluster, kv)
    await expect(cluster.finish<unknown>(member.leave())).rejects.toMatchObject(loss('ENOSPC'))
  })

  it('rejects its leave if the saved file was removed, and cannot be written again', async () => {
    const cluster = new Cluster()
    const { fault, system, kv, member } = await start(cluster)
    await write(cluster, kv)
    await cluster.wait(SAVED_MS)
    fault.code = 'ENOSPC'
    await cluster.finish(system.disk.rm(`${PATH}/store.snapshot`, { force: true }))
    await expect(cluster.finish<unknown>(member.leave())).rejects.toMatchObject(loss('ENOSPC'))
  })

  it('lists a directory that another process has taken, and rejects its leave after a write', async () => {
    const cluster = new Cluster()
    const { system, kv, member, problems } = await start(cluster)
    const lock = await cluster.finish(system.disk.open(`${PATH}/in-use.json`, 'w'))
    await cluster.finish(lock.writeFile(JSON.stringify({ pid: 1, place: 'elsewhere', id: 'other' })))
    await cluster.wait(SAVED_MS)
    expect(problems()).toMatchObject([{ code: 'HEARSAY_DATA_DIR_TAKEN' }])
    await write(cluster, kv)
    await expect(cluster.finish<unknown>(member.leave())).rejects.toMatchObject(loss('taken over'))
  })
})

it('a node that replicates nothing rejects its leave with unsaved writes, although it has a peer', async () => {
  const cluster = new Cluster()
  const peer = await cluster.start('b')
  const { fault, kv, member } = await startNode(cluster, { join: [peer.node.address], kvTraffic: false })
  fault.code = 'ENOSPC'
  await write(cluster, kv)
  await expect(cluster.finish<unknown>(member.leave())).rejects.toMatchObject(loss('ENOSPC'))
})

it('a lone node leaves quietly if only its published state is unsaved', async () => {
  const cluster = new Cluster()
  const { fault, member } = await startNode(cluster)
  fault.code = 'ENOSPC'
  await cluster.finish(member.publish('load', 1))
  await expect(cluster.finish<unknown>(member.leave())).resolves.toBeUndefined()
})

it('a full stop of nodes whose disks are all full is reported by at least one', async () => {
  const cluster = new Cluster()
  const a = await startNode(cluster)
  const b = await startNode(cluster, { join: [a.member.address] }, 'b')
  for (const [index, { fault, kv }] of [a, b].entries()) {
    fault.code = 'ENOSPC'
    await write(cluster, kv, index)
  }
  const outcomes = await cluster.finish(Promise.allSettled([a.member.leave(), b.member.leave()]))
  expect(outcomes).toContainEqual({ status: 'rejected', reason: expect.objectContaining(loss('ENOSPC')) })
})

it('a composed member rejects its leave if it has written after closing its DataDir', async () => {
  const cluster = new Cluster()
  const { kv, member, dataDir } = await startComposed(cluster)
  await cluster.finish(dataDir.close())
  await write(cluster, kv)
  await expect(cluster.finish<unknown>(member.leave())).rejects.toMatchObject(loss('was not open'))
})
