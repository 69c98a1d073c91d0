// Goal: neither the application nor the client can tell a forwarded request from a direct one.
// Method: the same conversation with a plain server and through a member that owns no key. What the application has
// seen and every byte that the client has received must be equal.
import { execFile, spawnSync } from 'node:child_process'
import { promisify } from 'node:util'
import { isFull } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { conversation, converse } from './conversations.ts'
import { listen, Members, RawClient, roomKey, soon } from './members.ts'
import { ObservedApp, replies, type Sight } from './observed-app.ts'

const hasCurl = spawnSync('curl', ['--version'], { encoding: 'utf8' }).stdout?.includes('HTTP2') === true

describe.each([
  { upgrade: false, checkContinue: true },
  { upgrade: true, checkContinue: false },
])('a server with the listeners %o', (listeners) => {
  const [plain, owner, entry] = [new ObservedApp(listeners), new ObservedApp(listeners), new ObservedApp(listeners)]
  const members = new Members((name) => (name === 'owner' ? owner : entry).server)
  const ports = { plain: 0, entry: 0 }

  beforeAll(async () => {
    const key: typeof roomKey = (request, url) => (request.method === 'CONNECT' ? 'tunnel' : roomKey(request, url))
    ports.plain = await listen(plain.server)
    await members.add('owner', { key })
    ports.entry = (await members.add('entry', { key, joins: false })).port
  })
  afterAll(async () => {
    plain.server.close()
    await members[Symbol.asyncDispose]()
  })

  /** Waits until every request has an outcome, and returns them in the order in which they were sent. */
  async function sightsOf(...apps: ObservedApp[]): Promise<Sight[]> {
    const sights = apps.flatMap((app) => app.sights.splice(0))
    await soon(() => expect(sights.filter(({ outcome }) => !outcome)).toEqual([]))
    return sights.sort((one, other) => one.id.localeCompare(other.id))
  }

  it('responds to generated conversations as if it were reached directly', { timeout: 300_000 }, async () => {
    const property = fc.asyncProperty(conversation, async (each) => {
      const direct = new RawClient(ports.plain)
      await converse(direct, plain, listeners, each)
      const forwarded = new RawClient(ports.entry)
      await converse(forwarded, each.last.path === '/local' ? entry : owner, listeners, each)

      expect(entry.sights.filter(({ line }) => !line.includes(' /local'))).toEqual([])
      expect(await sightsOf(owner, entry)).toEqual(await sightsOf(plain))
      expect(forwarded.received).toBe(direct.received)
      expect(await forwarded.closed).toBe(await direct.closed)
    })
    await fc.assert(property, { numRuns: isFull ? 2000 : 100, endOnFailure: true })
    expect(members.warnings).toEqual([])
  })

  it.runIf(hasCurl).each([
    ['an offer of HTTP/2', ['--http2']],
    ['an offer of HTTP/2 and a body', ['--http2', '--data', 'a=1']],
    ['an expectation', ['--header', 'Expect: 100-continue', '--data', 'a=1']],
    ['a chunked body', ['--header', 'Transfer-Encoding: chunked', '--data', 'a=1']],
    ['HTTP/1.0', ['--http1.0']],
    ['HEAD', ['--head']],
  ])('responds to curl with %s as if it were reached directly', async (_, flags) => {
    const names = listeners.upgrade && flags.includes('--http2') ? ['refuse'] : Object.keys(replies)
    async function curl(port: number): Promise<string> {
      const urls = names.map((name, id) => `http://127.0.0.1:${port}/rooms/a?id=${id}&reply=${name}`)
      const args = ['-q', '--noproxy', '*', '--silent', '--include', '--header', 'Host: test', ...flags, ...urls]
      return (await promisify(execFile)('curl', args, { encoding: 'latin1' })).stdout
    }
    expect(await curl(ports.entry)).toBe(await curl(ports.plain))
    const sights = await sightsOf(owner)
    expect(sights).toEqual(await sightsOf(plain))
    expect(sights).toHaveLength(names.length)
  })
})
