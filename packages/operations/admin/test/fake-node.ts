// An in-memory node with a real store and real rings, whose members and events the test controls.
import { type KvMetrics, KvStore, lastWriterMap, register } from '@hearsay/kv'
import type { Member, MemberEvent, MemberProblem } from '@hearsay/membership'
import { PartitionRing, partitionRingDesc, Ring, ringDesc } from '@hearsay/ring'
import { Keyring } from '@hearsay/wire'
import { type Admin, createAdmin } from '../src/admin.ts'
import type { AdminNode, SeedStatus } from '../src/admin-node.ts'
import type { AdminOptions } from '../src/options.ts'
import { expectDescribed } from './described.ts'

export const member = (name: string, fields: Partial<Member> = {}): Member => ({
  name,
  address: '10.0.0.1:7946',
  meta: new Uint8Array(0),
  status: 'alive',
  incarnation: 7,
  versions: {
    protocolMin: 1,
    protocolMax: 5,
    protocolCurrent: 2,
    delegateMin: 0,
    delegateMax: 0,
    delegateCurrent: 0,
  },
  statusSinceMs: 0,
  rttMs: undefined,
  isSelf: false,
  ...fields,
})

export class FakeNode implements AdminNode {
  readonly name = 'node-1'
  readonly address = '10.0.0.1:7946'
  readonly bootId = 'boot-a'
  joined = true
  seedList: SeedStatus[] = []
  problemList: MemberProblem[] = []
  memberList: Member[] = [member('node-1', { isSelf: true })]
  readonly kv = new KvStore({ types: [ringDesc, partitionRingDesc], messageHistoryBytes: 100_000, versionBase: 0 })
  readonly keyring = new Keyring()
  encryption = { verifyIncoming: true, verifyOutgoing: true }
  readonly #rings = new Map<string, Ring>()
  readonly #listeners = new Set<(event: MemberEvent) => void>()
  readonly #partitionRings = new Map<string, PartitionRing>()

  members() {
    return this.memberList
  }

  problems() {
    return this.problemList
  }

  sends(): boolean {
    return true
  }

  seeds() {
    return this.seedList
  }

  rings() {
    return this.kv.ringKeys()
  }

  partitionRingKeys() {
    return this.kv.ringKeys('partitionRingDesc')
  }

  ring(key: string): Ring {
    let ring = this.#rings.get(key)
    if (!ring) {
      ring = new Ring({ key, store: this.kv, instance: { id: this.name, address: this.address, zone: '' } })
      this.#rings.set(key, ring)
    }
    return ring
  }

  partitionRing(key: string): PartitionRing {
    const ring = this.#partitionRings.get(key) ?? new PartitionRing({ key, store: this.kv })
    this.#partitionRings.set(key, ring)
    return ring
  }

  async *events({ signal }: { readonly signal: AbortSignal }): AsyncGenerator<MemberEvent> {
    const waiting: MemberEvent[] = []
    let wake = () => {}
    const listener = (event: MemberEvent) => {
      waiting.push(event)
      wake()
    }
    this.#listeners.add(listener)
    signal.addEventListener('abort', () => wake())
    while (!signal.aborted) {
      const event = waiting.shift()
      if (event) yield event
      else
        await new Promise<void>((resolve) => {
          wake = resolve
        })
    }
    this.#listeners.delete(listener)
  }

  emit(event: MemberEvent): void {
    for (const listener of this.#listeners) listener(event)
  }

  metrics() {
    return {
      membership: {
        packetsIn: 1,
        packetsOut: 2,
        packetBytesIn: 3,
        packetBytesOut: 4,
        messagesIn: { ping: 5 },
        messagesOut: { ack: 6 },
        drops: { 'label-mismatch': 7 },
        dropsByPeer: { '10.0.0.7': { 'label-mismatch': 4 }, 'fd00::7': { 'label-mismatch': 2, 'decrypt-failed': 1 } },
        faults: 0,
        ignoredMessages: { 'stale-alive': 8, 'ack-unknown': 1 },
        pushPullsInitiated: 9,
        pushPullsServed: 10,
        pushPullsFailed: 11,
        events: { join: 12 },
        delegateErrors: 1,
        mergeVetoes: 14,
        mergeTimeouts: 15,
        eventsLost: 16,
        noticesHurried: 17,
        lag: { count: 2, totalMs: 1500, maxMs: 900 },
        seedLookups: 18,
        seedLookupFailures: 19,
        incarnationSaveErrors: 30,
        refutations: 31,
        relays: 32,
        rejoins: { attempts: 33, successes: 34 },
        members: 13,
        healthScore: 2,
        queued: { control: { items: 35, bytes: 36 } },
      },
      transport: {
        packetsSent: 21,
        packetsReceived: 22,
        packetBytesSent: 23,
        packetBytesReceived: 24,
        streamsOpened: 25,
        streamsAccepted: 26,
        drops: { 'dial-failed': 27, 'digest-mismatch': 28, 'frame-malformed': 1, 'no-writer': 29 },
      },
      kv: this.kv.metrics() as KvMetrics,
      messaging: {
        openConnections: 50,
        messagesSent: 51,
        messagesReceived: 52,
        topicMessagesPublished: 71,
        topicMessagesDelivered: 72,
        topicGaps: 73,
        subscriptions: 74,
        clockSkewsMs: new Map([['b', -7500]]),
        brokenLinks: [{ member: 'c' }],
        relayedConnections: 75,
        bytesRelayed: 76,
        requestsSent: 53,
        requestsReceived: 54,
        bytesSent: 55,
        bytesReceived: 56,
        drops: new Map([['decrypt-failed', 57]]),
        failures: new Map([['TIMEOUT', 58]]),
        sentByName: new Map([['get', { count: 61, errors: 59, sumSeconds: 1.5, bucketsS: [0.1], buckets: [60] }]]),
        handledByName: new Map([['a"\\\né', { count: 63, errors: 62, sumSeconds: 2, bucketsS: [], buckets: [] }]]),
      },
      nameLookups: { lookups: 40, failures: 41, results: new Map([['dns+members:7946', 42]]) },
    }
  }
}

/** Returns the current time in Unix seconds, for use as a heartbeat. */
export const nowSeconds = () => Math.floor(Date.now() / 1000)

/** Returns the JSON form of a ring with two healthy instances that each own half of the key space. */
export const halves = (timestamp = nowSeconds()) => ({
  ingesters: {
    'i-1': {
      addr: '10.0.0.1:9095',
      timestamp,
      state: 'ACTIVE',
      tokens: [0],
      zone: 'a',
      registered_timestamp: 5,
    },
    'i-2': {
      addr: '10.0.0.2:9095',
      timestamp,
      state: 0,
      tokens: [2 ** 31],
      zone: 'b',
      registered_timestamp: 6,
    },
  },
})

/** A ring whose instances stopped an hour ago, so that it may be deleted. */
export const abandoned = () => halves(nowSeconds() - 3600)

export interface Call {
  readonly method?: string
  readonly body?: unknown
  readonly headers?: Record<string, string>
}

export const apiToken = 's3cret'

/** The header that carries {@link apiToken}. */
export const authorized = { authorization: `Bearer ${apiToken}` }

/** Creates a handler for a fake node, and a function that sends it requests with the token. */
export function setUp(options: AdminOptions = {}) {
  const node = new FakeNode()
  const admin = createAdmin(node, { apiToken, ...options })
  return { node, admin, call: caller(admin) }
}

/** Returns a request function that validates each response against the OpenAPI document. */
export const caller =
  (admin: Admin) =>
  async (path: string, { method = 'GET', body, headers = {} }: Call = {}): Promise<Response> => {
    const response = await admin.fetch(
      new Request(`http://127.0.0.1:8080${path}`, {
        method,
        headers: { ...authorized, ...headers },
        ...(body === undefined ? {} : { body: typeof body === 'string' ? body : JSON.stringify(body) }),
      }),
    )
    await expectDescribed(method, path, response)
    return response
  }

export const problemType = async (response: Response): Promise<string> => {
  const problem = (await response.json()) as { type: string; status: number; detail: string }
  if (response.headers.get('content-type') !== 'application/problem+json') throw new Error('not a problem')
  if (problem.status !== response.status || !problem.detail) throw new Error(JSON.stringify(problem))
  return problem.type.replace('urn:hearsay:problem:', '')
}

export { lastWriterMap, register }
