// Goal: in a small cluster, gossip reaches every member, however many departed names are still listed. Method: whole
// nodes on virtual time, without loss or periodic push/pulls.
import { type NodeOptions, register } from '@hearsay/node'
import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { varied } from '@hearsay/test-kit/simulation/seeds.ts'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'

const options: NodeOptions = { replication: 'gossip', tuning: { pushPull: { intervalMs: 0 } } }
const SENDS = 60
/** A round every 200 ms has three targets, so three rounds reach eight peers. */
const ARRIVAL_MS = 610

interface Scene {
  readonly cluster: Cluster
  readonly members: readonly Member[]
  /** Runs before each send. */
  readonly step?: (index: number) => Promise<void>
}

async function start(count: number): Promise<Scene> {
  const cluster = new Cluster(varied(1))
  const members: Member[] = []
  for (const index of upTo(count)) members.push(await cluster.start(`m${index}`, members[0], options))
  await cluster.wait(5000)
  return { cluster, members }
}

async function afterDeploy(count: number): Promise<Scene> {
  const { cluster, members: old } = await start(count)
  const members: Member[] = []
  for (const [index, { node }] of old.entries()) {
    members.push(await cluster.start(`new${index}`, old.at(-1), options))
    await cluster.finish(node.leave())
  }
  await cluster.wait(1000)
  return { cluster, members }
}

/** A further replica crashes before every fourth send, and starts on the same host under a new name. */
async function besideCrashLoop(count: number): Promise<Scene> {
  const { cluster, members } = await start(count)
  let restarts = 0
  async function restart(): Promise<void> {
    if (restarts > 0) cluster.crash('looping')
    await cluster.start('looping', members[0], { ...options, name: `looping${restarts++}` })
  }
  for (const _ of upTo(10)) {
    await restart()
    await cluster.wait(2000)
  }
  return { cluster, members, step: async (index) => (index % 4 === 0 ? restart() : undefined) }
}

async function duringCrash(count: number): Promise<Scene> {
  const { cluster, members } = await start(count + 1)
  cluster.crash(`m${count}`)
  return { cluster, members: members.slice(0, -1) }
}

/** Each kind returns a function that sends a text, and one that tells whether a member has received it. */
const kinds = {
  broadcast: broadcasts(0),
  'broadcast larger than a packet': broadcasts(5000),
  write: () => ({
    send: ({ node }: Member, text: string) => node.kv.update(text, register, (value) => value.set(1)),
    has: ({ node }: Member, text: string) => node.kv.get(text, register) !== undefined,
  }),
}

function broadcasts(sizeBytes: number) {
  return (members: readonly Member[]) => {
    const received = new Set<string>()
    for (const { node } of members)
      node.on('message', ({ payload }) => received.add(`${node.name} ${Buffer.from(payload).toString().trim()}`))
    return {
      send: async ({ node }: Member, text: string) =>
        node.broadcast(Buffer.from(text.padEnd(sizeBytes)), { reliable: false }),
      has: ({ node }: Member, text: string) => received.has(`${node.name} ${text}`),
    }
  }
}

describe.each<[string, () => Promise<Scene>]>([
  ['five replicas after a deploy', () => afterDeploy(5)],
  ['three replicas beside a crash loop', () => besideCrashLoop(3)],
  ...nightlyOnly<[string, () => Promise<Scene>]>(
    ['nine replicas after a deploy', () => afterDeploy(9)],
    ['seven replicas beside a crash loop', () => besideCrashLoop(7)],
  ),
  ['eight replicas while a ninth is found dead', () => duringCrash(8)],
])('among %s', (_, prepare) => {
  it.each(Object.entries(kinds))('every %s reaches every member within three rounds', async (_, kind) => {
    const { cluster, members, step } = await prepare()
    const { send, has } = kind(members)
    const missed: string[] = []
    for (const index of upTo(SENDS)) {
      await step?.(index)
      const [sender, text] = [members[index % members.length]!, `text-${index}`]
      await cluster.finish<unknown>(send(sender, text))
      await cluster.wait(ARRIVAL_MS)
      if (members.some((member) => member !== sender && !has(member, text))) missed.push(text)
    }
    expect(missed).toEqual([])
  })
})
