// Goal: freeing temporary buffers never empties one that is still in use, whether by the application or for a
// retransmission. Method: members on loopback, behind a TCP proxy that can cut their connections.
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { freeRange } from '@hearsay/test-kit/processes/ports.ts'
import { authority } from '@hearsay/transport/test/certificates.ts'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { NodeOptions } from '../src/index.ts'
import { soon, start } from './nodes.ts'

const KEY = { encryptionKeys: randomBytes(32).toString('base64') }
// The default timing, so that no member is declared dead on a busy machine.
const LOOPBACK = { bindAddress: '127.0.0.1', bindPort: 0, tuning: {} }
/** One batch, two chunks, and more than a connection has in flight. */
const SIZES = [40_000, 70_000, 1_500_000]
const CUT_AFTER_BYTES = 1_700_000

const ca = await authority('members')
const tls = { ...(await ca.issue({ name: 'member' })), ca: ca.cert }

const bytesOf = (body: unknown): Uint8Array => (body instanceof Uint8Array ? body : Object(body).bytes)

describe.each<[string, NodeOptions]>([
  ['without a key', LOOPBACK],
  ['with a key', { ...LOOPBACK, ...KEY }],
  ['over TLS', { ...LOOPBACK, transport: 'tcp', tls }],
])('large bodies %s', (_, options) => {
  it('stay intact in the sender, the handler, the caller and the receiver of a notification', async () => {
    const a = await start({ name: 'a', ...options })
    const b = await start({ name: 'b', ...options, join: [a.address] })
    const handled: unknown[] = []
    const heard: unknown[] = []
    a.handle('echo', (body) => {
      handled.push(body)
      return body
    })
    a.handle('note', (body) => void heard.push(body))
    const originals = SIZES.map((size) => randomBytes(size)).flatMap((bytes) => [bytes, bytes])
    const sent = originals.map((bytes, at) => (at % 2 ? { bytes: new Uint8Array(bytes) } : new Uint8Array(bytes)))
    const answers: unknown[] = []
    for (const body of sent) {
      answers.push(await b.request('a', 'echo', body))
      await b.notify('a', 'note', body)
    }
    await soon(() => expect(heard).toHaveLength(sent.length))
    for (const bodies of [sent, handled, answers, heard])
      expect(bodies.map((body, at) => originals[at]!.equals(bytesOf(body)))).toEqual(originals.map(() => true))
  })
})

it.each([
  ['without a key', {}],
  ['with a key', KEY],
])('a large request and its response survive connections that break in the middle, %s', async (_, key) => {
  const { first } = await freeRange(2)
  let [passedBytes, cutCount] = [0, 0]
  /** Returns the options of a member behind a proxy. Either member may dial. */
  async function proxied(bindPort: number): Promise<NodeOptions> {
    const proxy = createServer((near) => {
      const far = connect(bindPort, '127.0.0.1')
      for (const [from, to] of [[near, far] as const, [far, near] as const]) {
        from.on('error', () => {}).on('close', () => to.destroy())
        from.on('end', () => to.end())
        from.on('data', (chunk) => {
          passedBytes += chunk.length
          if (passedBytes < CUT_AFTER_BYTES) return void to.write(chunk)
          passedBytes = 0
          cutCount++
          from.destroy()
        })
      }
    })
    await once(proxy.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void proxy.close())
    const advertisePort = (proxy.address() as AddressInfo).port
    return { ...LOOPBACK, ...key, bindPort, advertiseAddress: '127.0.0.1', advertisePort }
  }
  const a = await start({ name: 'a', ...(await proxied(first)) })
  const b = await start({ name: 'b', ...(await proxied(first + 1)), join: [a.address] })
  a.handle('echo', (body) => body)
  const bytes = randomBytes(3_000_000)
  expect(bytes.equals(bytesOf(await b.request('a', 'echo', { bytes })))).toBe(true)
  expect(cutCount).toBeGreaterThanOrEqual(3)
})
