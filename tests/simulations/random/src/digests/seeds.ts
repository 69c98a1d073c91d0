/**
 * Nodes that start in any order, with seeds that are names, their own address, missing or late, or on a range of ports.
 * They are then separated or replaced, and leave.
 */
import { register } from '@hearsay/kv'
import type { HearsayNode } from '@hearsay/node'
import type { HostProcess } from '@hearsay/simulator'
import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { Scene } from './scene.ts'

const SIZE = 4
const PORT_RANGE = { first: 7946, last: 7950 }
const OBSERVER_ADDRESS = '10.0.6.1:7946'
const REMOTE_ADDRESS = '10.0.9.9:7946'
/** With one more seed, these fill all the slots of a join. */
const SILENT_ADDRESSES = upTo(7).map((index) => `10.0.7.${index + 1}:7946`)

export async function seedsTrial(seed: number): Promise<unknown> {
  const scene = new Scene(seed)
  const isOneHost = scene.chance(0.3)
  const ipOf = (index: number): string => (isOneHost ? '127.0.0.1' : `10.0.0.${index + 1}`)
  const addressOf = (index: number): string => `${ipOf(index)}:${PORT_RANGE.first + (isOneHost ? index : 0)}`
  const addresses = upTo(SIZE).map(addressOf)
  const publish = (indices: number[]) => scene.world.names.set('all.test', [...new Set(indices.map(ipOf))])
  const seeds = scene.anyOf([
    ['all.test'],
    ['all.test', 'missing.test'],
    [addressOf(0)],
    [addressOf(0), REMOTE_ADDRESS],
    [...addresses, '10.0.8.1'],
    // The last seeds wait for their turn, and are skipped if an earlier one has listed them.
    [addressOf(0), ...SILENT_ADDRESSES, ...addresses.slice(1)],
  ])
  const options = { join: seeds, joinTimeoutMs: 3000, rejoinIntervalMs: scene.anyOf([undefined, undefined, 15_000]) }
  const processes: HostProcess[] = []
  const nodes = new Map<number, HearsayNode>()
  let startCount = 0

  function start(index: number): Promise<void> {
    const process = scene.hosts.at(addressOf(index)).spawn()
    const { transport } = process.options
    const { listen } = transport
    const binding = isOneHost ? { portRange: PORT_RANGE } : { bound: '0.0.0.0:7946' }
    transport.listen = async (handler) => ({ ...(await listen.call(transport, handler)), ...binding })
    // The first host also has a seed's address on its loopback interface, as with a virtual IP address.
    const aliases = index === 0 ? ['10.0.8.1'] : []
    const hostAddresses = () => [ipOf(index), ...aliases]
    const system = { ...process.options.system, hostAddresses, loopbackAliases: () => aliases }
    for (const silent of SILENT_ADDRESSES) scene.network.cut(addressOf(index), silent)
    processes[index] = process
    const name = `m${startCount++}`
    const starting = scene.node(name, process, { ...options, system }).then((node) => {
      nodes.set(index, node)
      return node.kv.update(name, register, (old) => old.set(index)).then(() => node.joined)
    })
    return scene.track(`${name} starts`, starting)
  }

  // A node does not expose what its memberlist knows about each seed.
  const observer =
    !isOneHost && scene.chance(0.4) ? scene.memberlist('observer', scene.hosts.at(OBSERVER_ADDRESS).spawn()) : undefined
  const observedSeeds = [addressOf(0), OBSERVER_ADDRESS]

  function noteSeeds(): void {
    for (const each of observedSeeds) scene.note(observer?.isSeedAlive(each), observer?.hasJoinedSeed(each))
    for (const node of nodes.values())
      scene.note(node.joined, ...node.seeds().map(({ seed, outcome }) => `${seed} ${outcome}`))
  }

  publish(scene.anyOf([upTo(SIZE), [0], [SIZE]]))
  if (observer) await scene.join(observer, observedSeeds)
  const starts = []
  for (const index of scene.anyOf([upTo(SIZE), upTo(SIZE).toReversed()])) {
    starts.push(start(index))
    await scene.wait(scene.anyOf([0, 50, 4000]))
    noteSeeds()
  }
  await scene.finish(Promise.all(starts))
  publish(upTo(SIZE))
  await scene.wait(scene.anyOf([0, 10_000]))

  const fault = scene.anyOf(['none', 'partition', 'seed replaced', 'others replaced'])
  const stopped = fault === 'seed replaced' ? [0] : fault === 'others replaced' ? [0, 1, 2] : []
  for (const index of stopped) processes[index]!.crash()
  if (fault === 'partition') for (const other of addresses.slice(1)) scene.network.cut(addressOf(0), other, 'both')
  if (fault !== 'none') await scene.wait(scene.anyOf([2000, 15_000, 45_000]))
  scene.network.heal()
  for (const index of stopped) await scene.finish(start(index))
  await scene.wait(scene.anyOf([0, 30_000]))
  noteSeeds()
  for (const index of upTo(SIZE).toReversed()) await scene.settle('leave', nodes.get(index)!.leave())
  noteSeeds()
  return scene.log
}
