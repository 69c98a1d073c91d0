/**
 * A node process, built from the working tree or from a release. It reads commands from standard input, one JSON object
 * per line, and exits when the input closes. It imports only what the release exports, and looks up newer APIs by name.
 */
import { createInterface } from 'node:readline'
import { setImmediate } from 'node:timers/promises'
import { createNode, lastWriterMap, type NodeOptions } from '@hearsay/node'

interface Request {
  readonly id: number
  readonly command: string
  readonly addrs: readonly string[]
  readonly to: string
  readonly payload: string
  readonly key: string
  readonly name: string
  readonly text: string
  readonly count: number
  readonly tokens: number
  readonly change: 'add' | 'use' | 'remove'
}

const say = (line: Readonly<Record<string, unknown>>): void => void process.stdout.write(`${JSON.stringify(line)}\n`)

const { encryptionKeys, ...options } = JSON.parse(process.argv[2]!) as Omit<NodeOptions, 'encryptionKeys'> & {
  readonly encryptionKeys?: readonly string[]
}
const logAt = (level: string) => (message: string, fields?: object) =>
  say({ event: 'log', line: `[${level}] ${message} ${JSON.stringify(fields ?? {})}` })
const node = await createNode({
  ...options,
  ...(encryptionKeys && { encryptionKeys: encryptionKeys.map((key) => Buffer.from(key, 'hex')) }),
  logger: { debug: () => {}, info: logAt('INFO'), warn: logAt('WARN'), error: logAt('ERROR') },
})
node.on('member', ({ type, member }) => say({ event: type, name: member.name, address: member.address }))
node.on('message', ({ payload }) => say({ event: 'message', payload: Buffer.from(payload).toString('base64') }))
// The oldest release has no request API.
node.handle?.('echo', (body) => body)
const texts = lastWriterMap<string>()
say({ event: 'ready', address: node.address })

const lines = createInterface({ input: process.stdin })
lines.on('line', (line) => {
  const request = JSON.parse(line) as Request
  answer(request).then(
    (result) => say({ id: request.id, result: result ?? null }),
    (error: Error & { code?: string }) =>
      say({ id: request.id, result: null, error: `${error.code}: ${error.message}` }),
  )
})
lines.on('close', () => process.exit())

async function answer({ command, ...request }: Request): Promise<unknown> {
  const { to, key, name, text } = request
  switch (command) {
    case 'join':
      return (await node.join(request.addrs)).joinedCount
    case 'states':
      return node.members().map(({ name, address, status, incarnation }) => ({ name, address, status, incarnation }))
    case 'metrics':
      return node.metrics()
    case 'send':
      return node.send(to, Buffer.from(request.payload, 'base64'))
    case 'sendData':
      return node.send(to, { text })
    case 'broadcast':
      return (await node.broadcast({ text }, { to: 'all' })).missed
    case 'request':
      return node.request(to, 'echo', text)
    case 'keyring':
      return node.keyring[request.change](Buffer.from(key, 'hex'))
    case 'write':
      // Each write is a separate change. They run concurrently, because sequential writes are slow on a busy machine.
      for (let from = 0; from < request.count; from += 100) {
        // Without a turn of the event loop, this loop itself would keep the node from answering probes.
        await setImmediate()
        await Promise.all(
          Array.from({ length: Math.min(100, request.count - from) }, (_, at) =>
            node.kv.update(key + (from + at), texts, (map) => map.set(name, text)),
          ),
        )
      }
      return undefined
    case 'written':
      return node.kv.keys().filter((each) => each.startsWith(key) && node.kv.get(each, texts)?.get(name) === text)
        .length
    case 'takePart':
      return void (await node.ring(key, { instanceId: name }).join({ tokens: request.tokens }))
    case 'ring':
      return Object.fromEntries(
        node
          .ring(key)
          .instances()
          .map(({ id, state, tokens }) => [id, { state, tokens: Array.from(tokens) }]),
      )
    case 'owners':
      return Array.from({ length: request.count }, (_, job) => node.ring(key).owner(`${job}`)?.instance.id)
    case 'leave':
      return node.leave()
  }
  throw new Error(`unknown command ${command}`)
}
