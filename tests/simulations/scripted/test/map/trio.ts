/** Three members with a map on disk, whose requests a test can refuse or hold back. */
import { type ReplicatedMap, replicatedMap } from '@hearsay/map'
import type { Entry } from '@hearsay/map/src/entry.ts'
import { protocolOf } from '@hearsay/map/src/protocol.ts'
import { createNode, type HearsayNode } from '@hearsay/node'
import type { Host, HostProcess } from '@hearsay/simulator'
import { warningLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { MapFile } from '@hearsay/test-kit/simulation/map-file.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'

type Verb = 'read' | 'prepare' | 'merge' | 'inspect' | 'list'

const NAME = 'sessions'
const protocol = protocolOf(NAME)

export class Member {
  file = new MapFile()
  /** The requests whose handlers throw. */
  refused: readonly Verb[] = []
  /** Returns what the merge of an entry waits for. */
  holdBack: (entry: Entry) => Promise<void> | false = () => false
  /** Time that has passed for this process without a turn of its event loop. */
  frozenMs = 0
  process!: HostProcess
  node!: HearsayNode
  map!: ReplicatedMap<string>
  readonly host: Host
  readonly #name: string
  readonly #seeds: string[]

  constructor({ hosts }: Simulation, name: string) {
    this.#name = name
    this.#seeds = ['a', 'b', 'c'].map((each) => hosts.named(each).address)
    this.host = hosts.named(name)
  }

  async start(holdsData = true): Promise<void> {
    const logger = warningLogger(() => {})
    const name = this.#name
    this.process = this.host.spawn()
    const { system: own, transport } = this.process.options
    const system = { ...own, now: () => own.now() + this.frozenMs }
    this.node = await createNode({ system, transport, name, join: this.#seeds, dataDir: '/data', logger })
    this.#intercept()
    const options = holdsData ? { storage: this.file.storage, mayFound: name === 'a' } : { holdsData }
    this.map = await replicatedMap<string>(this.node, NAME, options)
  }

  crash(): void {
    this.process.crash()
    this.file.release()
  }

  /** Unlike a refused request, this also stops the repairs. */
  failCommits(): void {
    this.file.beforeCommit = () => {
      throw new Error('database or disk is full')
    }
  }

  #intercept(): void {
    for (const verb of ['read', 'prepare', 'merge', 'inspect', 'list'] as const) {
      const rpc = this.node.rpc.bind(this.node) as unknown as (definition: { name: string }) => {
        handle(handler: (body: never) => unknown): unknown
      }
      const handle = (handler: (body: never) => unknown): unknown =>
        rpc(protocol[verb]).handle((body) => {
          if (this.refused.includes(verb)) throw new Error(`${verb} is refused`)
          const held = verb === 'merge' && this.holdBack((body as Entry[])[0]!)
          return held ? held.then(() => handler(body)) : handler(body)
        })
      this.node.rpc = ((definition: { name: string }) =>
        definition.name === protocol[verb].name ? { handle } : rpc(definition)) as never
    }
  }
}

export async function startTrio() {
  const simulation = new Simulation()
  const [a, b, c] = ['a', 'b', 'c'].map((name) => new Member(simulation, name)) as [Member, Member, Member]
  const finish = <T>(promise: Promise<T>): Promise<T> => simulation.finish(promise, 120_000)
  await finish(Promise.all([a.start(), b.start(), c.start()]))
  await simulation.wait(5000)

  /** Makes a call while some members refuse its requests, so that the others are its quorum. */
  async function without<T>(members: readonly Member[], call: () => Promise<T>, verbs?: readonly Verb[]): Promise<T> {
    for (const member of members) member.refused = verbs ?? ['read', 'prepare', 'merge', 'inspect', 'list']
    try {
      return await finish(call())
    } finally {
      await simulation.wait(50)
      for (const member of members) member.refused = []
    }
  }
  return { simulation, a, b, c, finish, without, wait: (ms: number) => simulation.wait(ms) }
}
