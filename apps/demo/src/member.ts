/** The child process of one demo member: a node on loopback that executes commands from the parent process. */
import { createAdmin } from '@hearsay/admin'
import { serveHttp } from '@hearsay/admin/internal'
import { createNode, type HearsayNode, type RingDesc, register, ringDesc } from '@hearsay/node'
import { udpTcpTransport } from '@hearsay/transport'
import { type CuttableTransport, cuttable } from './cuttable-transport.ts'
import {
  type Command,
  MAX_KEYS,
  type MemberOptions,
  type MemberReport,
  type Notice,
  now,
  type Request,
  type Route,
} from './messages.ts'
import { joinStore, openStore, storeClient } from './store/member-store.ts'

const RING = 'demo/ring'
/** Prefix of the visitor's keys. */
const VALUES = 'demo/values/'
let page: string | undefined
let changeBytes = 0

const send = (notice: Notice): void => {
  // With a callback, a parent that has just exited causes no uncaught error.
  if (process.connected) process.send?.(notice, () => {})
}
const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error))
const sendError = (error: unknown, id?: number): void => send({ type: 'error', id, message: messageOf(error) })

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

async function run({
  name,
  join,
  unreachable = [],
  replication,
  tuning,
  ring: heartbeats,
}: MemberOptions): Promise<void> {
  const transport = cuttable(udpTcpTransport({ bindAddress: '127.0.0.1', bindPort: 0 }))
  transport.cut(unreachable)
  const node = await createNode({ name, join, transport, replication, tuning, logger: false })
  const ring = node.ring(RING, heartbeats)
  node.on('member', ({ type: event, member, evidence: { source, accuser } }) => {
    const status = event === 'reap' ? undefined : member.status
    send({ type: 'member', at: now(), event, name: member.name, status, source, accuser })
  })
  node.kv.on('change', ({ key, change, origin }) => {
    if (key !== RING) return
    if (origin === 'local') sendRing(node, origin)
    changeBytes = ringDesc.encode(change as RingDesc).length
  })
  node.kv.observeArrivals((key, route) => key === RING && sendRing(node, route))
  send({ type: 'up', at: now(), report: reportOf(node) })
  process.on('message', ({ id, command }: Request) => {
    if (command.do === 'call-store')
      return void openStore(node)
        .then((map): unknown => storeClient(map)[command.method](command.argument as never))
        .then(
          (value) => send({ type: 'result', id, value }),
          (error) => send({ type: 'result', id, failure: messageOf(error) }),
        )
    const at = now()
    execute(node, transport, command).then(
      () => send({ type: 'answer', id, at, report: reportOf(node) }),
      (error) => sendError(error, id),
    )
  })
  void sendValues(node)
  for await (const _ of ring.changes()) send({ type: 'ring', at: now(), report: reportOf(node) })
}

function sendRing(node: HearsayNode, route: Route | 'local'): void {
  const at = now()
  const entries = Array.from(node.kv.get(RING, ringDesc) ?? [], ([id, { timestamp, readOnly }]) => [
    id,
    { timestamp: Number(timestamp), readOnly },
  ])
  send({ type: 'ring-stored', at, route, entries: Object.fromEntries(entries) })
}

async function sendValues(node: HearsayNode): Promise<void> {
  const sendAll = (): void => {
    // A client of the member's HTTP API can write any number of keys, of any type.
    const values = node.kv.keys(VALUES).flatMap((key) => {
      const value = node.kv.entry(key)?.codecId === register.codecId && node.kv.get(key, register)?.value
      return typeof value === 'string' ? [[key.slice(VALUES.length), value] as const] : []
    })
    send({ type: 'values', values: values.slice(0, MAX_KEYS) })
  }
  sendAll()
  for await (const _ of node.kv.watch(VALUES)) sendAll()
}

async function execute(node: HearsayNode, transport: CuttableTransport, command: Command): Promise<void> {
  switch (command.do) {
    case 'report':
      return
    case 'register':
      return node.ring(RING).join({ tokens: command.tokens })
    case 'forget':
      // Another member may have been first.
      if (node.ring(RING).view().instance(command.id)) await node.ring(RING).forget(command.id, { evenIfHealthy: true })
      return
    case 'set-read-only':
      return node.ring(RING).setReadOnly(command.readOnly)
    case 'write':
      return void (await node.kv.update(VALUES + command.key, register, (value) => value.set(command.value)))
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
      page = (await serveHttp(command.host, 0, createAdmin(node, { apiToken: command.apiToken }))).url
      return
    case 'join-store':
      return joinStore(node, (state) => send({ type: 'replica', ...state }), sendError)
    case 'leave':
      // If the keys cannot be handed over, the member still has them, and goes on serving.
      await (await openStore(node)).ring.leave()
      // The node closes even if this rejects, so the member must not be reported as still running.
      await node.leave().catch(sendError)
      // Deferred, so that the response is sent before the IPC channel closes.
      setImmediate(() => process.disconnect?.())
  }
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
      statesReceived: kv.statePushes,
      stateBytesReceived: kv.statePushesBytes,
      queuedForGossip: kv.messagesInBroadcastQueue.local + kv.messagesInBroadcastQueue.gossip,
      indirectPings: membership.messagesOut['indirect-ping'] ?? 0,
      suspicions: membership.events.suspect ?? 0,
    },
  }
}
