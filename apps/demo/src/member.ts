/** The child process of one demo member: a node on loopback that executes commands from the parent process. */
import { createAdmin } from '@hearsay/admin'
import { serveHttp } from '@hearsay/admin/internal'
import { createNode, type HearsayNode, type RingDesc, register, ringDesc } from '@hearsay/node'
import { udpTcpTransport } from '@hearsay/transport'
import { type CuttableTransport, cuttable } from './cuttable-transport.ts'
import { type Command, type MemberOptions, type MemberReport, type Notice, now, type Request } from './messages.ts'

const RING = 'demo/ring'
const VALUE = 'demo/value'
let page: string | undefined
let changeBytes = 0

const send = (notice: Notice): void => {
  // With a callback, a parent that has just exited causes no uncaught error.
  if (process.connected) process.send?.(notice, () => {})
}
const sendError = (error: unknown): void =>
  send({ type: 'error', message: error instanceof Error ? error.message : String(error) })

// Exit with the parent. SIGINT is ignored, because Ctrl-C reaches the whole process group and the parent controls
// shutdown.
process.on('disconnect', () => process.exit())
// The parent may have exited while this module was loading.
if (!process.connected) process.exit()
process.on('SIGTERM', () => process.exit())
process.on('SIGINT', () => {})

try {
  await run(JSON.parse(process.argv[2] ?? '{}') as MemberOptions)
} catch (error) {
  sendError(error)
  process.exitCode = 1
}

async function run({ name, join, replication, tuning, ring: heartbeats }: MemberOptions): Promise<void> {
  const transport = cuttable(udpTcpTransport({ bindAddress: '127.0.0.1', bindPort: 0 }))
  const node = await createNode({ name, join, transport, replication, tuning, logger: false })
  const ring = node.ring(RING, heartbeats)
  node.on('member', ({ type: event, member, evidence: { source, accuser } }) => {
    const status = event === 'reap' ? undefined : member.status
    send({ type: 'member', at: now(), event, name: member.name, status, source, accuser })
  })
  node.kv.on('change', ({ key, change }) => {
    if (key === RING) changeBytes = ringDesc.encode(change as RingDesc).length
  })
  send({ type: 'up', at: now(), report: reportOf(node) })
  process.on('message', ({ id, command }: Request) => {
    const at = now()
    execute(node, transport, command).then(() => send({ type: 'answer', id, at, report: reportOf(node) }), sendError)
  })
  void sendValues(node)
  for await (const _ of ring.changes()) send({ type: 'ring', at: now(), report: reportOf(node) })
}

async function sendValues(node: HearsayNode): Promise<void> {
  const sendValue = (): void => {
    const value = node.kv.get(VALUE, register)?.value
    if (typeof value === 'string') send({ type: 'value', value })
  }
  sendValue()
  for await (const _ of node.kv.watch(VALUE)) sendValue()
}

async function execute(node: HearsayNode, transport: CuttableTransport, command: Command): Promise<void> {
  switch (command.do) {
    case 'report':
      return
    case 'register':
      return node.ring(RING).join({ tokens: command.tokens })
    case 'set-read-only':
      return void (await node.kv.update(RING, ringDesc, (ring) => withReadOnly(ring, node.name)))
    case 'set-value':
      return void (await node.kv.update(VALUE, register, (value) => value.set(command.value)))
    case 'join':
      return void (await node.join(command.addresses))
    case 'cut':
      return transport.cut(command.addresses)
    case 'drop-packets':
      return transport.cut(command.addresses, 'packets')
    case 'propagate':
      return void (await node.kv.whenPropagated(RING))
    case 'stall':
      // Blocks the event loop, so that the process handles no I/O.
      return void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, command.forMs)
    case 'serve-page':
      page = `${(await serveHttp('127.0.0.1', command.port, createAdmin(node, { apiToken: command.apiToken }))).url}/?token=${command.apiToken}`
      return
    case 'leave':
      await node.leave()
      // Deferred, so that the response is sent before the IPC channel closes.
      setImmediate(() => process.disconnect?.())
  }
}

/** Marks an instance as read-only. The entry's timestamp is its version, so it must increase. */
function withReadOnly(ring: RingDesc, id: string): RingDesc {
  const entry = ring.get(id)
  if (!entry) return ring
  const seconds = Math.max(Math.floor(Date.now() / 1000), Number(entry.timestamp) + 1)
  return ring.with([[id, entry.with({ readOnly: true, readOnlyUpdatedTimestamp: seconds, timestamp: seconds })]])
}

function reportOf(node: HearsayNode): MemberReport {
  const view = node.ring(RING).view({ followsMembership: true })
  const { kv, membership } = node.metrics()
  return {
    name: node.name,
    address: node.address,
    page,
    members: node.members().map(({ name, status }) => ({ name, status })),
    instances: view.instances.map(({ id, state, tokens, isHeartbeatHealthy, isReadOnly }) => ({
      id,
      state,
      tokens: tokens.length,
      healthy: isHeartbeatHealthy,
      readOnly: isReadOnly,
    })),
    hash: view.hash(),
    ringBytes: ringDesc.encode(node.kv.get(RING, ringDesc) ?? ringDesc.empty()).length,
    changeBytes,
    counters: {
      mergedChanges: kv.broadcastOutcomes.stored ?? 0,
      statesReceived: kv.statePushes,
      stateBytesReceived: kv.statePushesBytes,
      directMessages: kv.peerMessagesReceived,
      queuedForGossip: kv.messagesInBroadcastQueue.local + kv.messagesInBroadcastQueue.gossip,
      indirectPings: membership.messagesOut['indirect-ping'] ?? 0,
      suspicions: membership.events.suspect ?? 0,
    },
  }
}
