/** New processes that claim the name or the address of a member, which may have left, crashed, or still be running. */
import { lan, type MemberlistOptions } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'
import type { Host } from '@hearsay/simulator'
import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import type { TransportHandler } from '@hearsay/transport'
import { encodePacket, Keyring, Part, sealPacket } from '@hearsay/wire'
import { likeGo, likeTcp, Scene } from './scene.ts'

/** New traffic to this address goes to the process that listened last, and open connections stay where they are. */
const FORWARDED_ADDRESS = '10.9.0.1:7946'

export async function takeoversTrial(seed: number): Promise<unknown> {
  const scene = new Scene(seed)
  const [isEncrypted, isTcp, hasMessaging, isForwarded] = [0.3, 0.4, 0.6, 0.25].map((share) => scene.chance(share))
  const tuning = { ...lan, deadNodeReclaimMs: scene.anyOf([0, 0, 2000]) }
  const encryption = { keyring: new Keyring(isEncrypted ? [new Uint8Array(16).fill(7)] : []) }
  let target: TransportHandler
  await scene.finish(
    scene.network.transport(FORWARDED_ADDRESS).listen({
      onPacket: (from, bytes) => target.onPacket(from, bytes),
      onStream: (stream) => target.onStream(stream),
      onDrop() {},
    }),
  )
  const peers: Awaited<ReturnType<typeof start>>[] = []

  async function start(name: string, host: Host, options: Partial<MemberlistOptions>, hasForwardedAddress = false) {
    const process = host.spawn()
    const { system, transport } = process.options
    const { listen } = transport
    if (isTcp) Object.assign(transport, likeTcp)
    if (hasForwardedAddress)
      transport.listen = async (handler) => {
        target = handler
        return { ...(await listen.call(transport, handler)), advertised: FORWARDED_ADDRESS }
      }
    const memberlist = scene.memberlist(name, process, { tuning, encryption, ...options })
    const messaging = hasMessaging && options !== likeGo ? new Messaging(memberlist, { system }) : undefined
    const seeds: string[] = peers.length > 0 ? [peers[0]!.host.address] : []
    // A leave during the check of the old address supersedes the claim.
    if (name.startsWith('x') && scene.chance(0.1))
      system.arm(scene.random() * 1000, () => scene.track('early leave', memberlist.leave()))
    await scene.join(memberlist, seeds)
    for (const peer of peers) void messaging?.send(peer.name, 0)
    return { name, host, process, memberlist }
  }

  for (const index of upTo(3))
    peers.push(await start(`m${index}`, scene.hosts.add(), index === 2 && scene.chance(0.3) ? likeGo : {}))
  let holder = await start('x', scene.hosts.add(), {}, isForwarded)
  for (const round of upTo(3)) {
    await scene.wait(scene.anyOf([1500, 4000]))
    const fate = scene.anyOf(['runs', 'pauses', 'crashes', 'crashes', 'vanishes', 'leaves', 'leaves and returns'])
    const hasStopped = fate === 'crashes' || fate === 'vanishes' || fate === 'leaves'
    if (fate.startsWith('leaves')) await scene.settle('leave', holder.memberlist.leave())
    if (fate === 'vanishes') holder.process.dropConnections()
    if (hasStopped) holder.process.crash()
    // The claim finds the holder alive, suspect, or dead.
    await scene.wait(scene.anyOf([0, 0, 2500, 12_000]))
    if (fate === 'pauses') holder.process.pause(scene.anyOf([300, 700, 1500]))
    if (fate === 'leaves and returns') {
      const { memberlist, process } = holder
      process.options.system.arm(scene.random() * 600, () => scene.track('rejoin', memberlist.rejoin()))
    }

    const keepsAddress = (hasStopped || isForwarded) && scene.chance(isForwarded ? 0.8 : 0.3)
    const name = keepsAddress ? `x${round}` : holder.name
    const host = keepsAddress && hasStopped ? holder.host : scene.hosts.add()
    const options = scene.anyOf([{}, {}, {}, { initialIncarnation: 200_000_000 }, likeGo])
    // This peer learns of the takeover late, or only after it has declared the holder dead.
    const latecomer = peers[1]!
    const delay = scene.anyOf(['none', 'none', 'pause', 'cut'])
    if (delay === 'pause') latecomer.process.pause(scene.anyOf([400, 2000]))
    if (delay === 'cut')
      for (const { address } of scene.hosts.all) scene.network.cut(latecomer.host.address, address, 'both')
    const claimant = await start(name, host, options, keepsAddress && isForwarded)
    await scene.wait(delay === 'cut' ? 25_000 : scene.anyOf([500, 8000]))
    scene.network.heal()
    const joining = claimant.memberlist.join([latecomer.host.address]).then(() => claimant.memberlist.hasMerged)
    await scene.settle('joins again', joining)
    await scene.wait(1000)
    scene.note(holder.memberlist.problems(), claimant.memberlist.problems(), claimant.memberlist.seeds.isNameInUse)
    const loser = claimant.memberlist.hasMerged || hasStopped ? holder : claimant
    if (loser.process.state !== 'crashed') loser.process.crash()
    if (loser === holder) holder = claimant
  }

  // No member of ours starts with incarnation 0, so this claim is sent as a packet.
  await scene.settle('leave', holder.memberlist.leave())
  const address = Uint8Array.of(10, 9, 0, 2)
  const versions = {
    protocolMin: 1,
    protocolMax: 5,
    protocolCurrent: 2,
    delegateMin: 0,
    delegateMax: 0,
    delegateCurrent: 0,
  }
  const claim = { type: 'alive', node: holder.name, incarnation: 0, address, port: 7946, meta: null, versions } as const
  const packet = sealPacket(encodePacket([new Part(claim)]), { encryption })
  for (const { host } of peers) peers[0]!.process.options.transport.send(host.address, packet, 'gossip')
  await scene.wait(3000)
  return [scene.log, peers.map(({ memberlist }) => memberlist.metrics().ignoredMessages)]
}
