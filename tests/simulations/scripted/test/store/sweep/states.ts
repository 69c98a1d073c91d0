/** The states in which a member writes, and what happens between its write and its end. */
import type { Member, Scene, Settings } from './scene.ts'

export interface State {
  /**
   * - `kept`: no call fails, and the write outlives its writer.
   * - `quiet`: no call fails, because nobody was meant to have the write, or every holder stops too.
   * - `kept or reported`: a call fails, or the write outlives its writer.
   */
  readonly expects: 'kept' | 'quiet' | 'kept or reported'
  /** Returns the writer. */
  before(scene: Scene): Promise<Member>
  /** Runs after the write. */
  after?(scene: Scene, writer: Member): unknown
  /** Replaces the plain leave. */
  leave?(scene: Scene, writer: Member): Promise<unknown>
  readonly needsParts?: boolean
}

const SAVED = { hasDataDir: true }
/** Lets connections open, and the first comparisons end. */
const SETTLE_MS = 1500

/** Starts a peer, and then a writer that joins it. A writer that is one of its own seeds is no job. */
async function pair(scene: Scene, peer: Settings = {}, writer: Settings = {}): Promise<Member> {
  await scene.found('peer', peer)
  const member = await scene.start('writer', { seeds: ['peer'], ...writer })
  await scene.wait(SETTLE_MS)
  return member
}
const REPLICA = { seeds: ['peer', 'writer'] }

/** Returns a `before` that starts a pair, and then causes a fault. */
const pairWith =
  (fault: (scene: Scene, writer: Member, peer: Member) => unknown, peer?: Settings, writer?: Settings) =>
  async (scene: Scene): Promise<Member> => {
    const member = await pair(scene, peer, writer)
    await fault(scene, member, scene.member('peer'))
    return member
  }

type Fault = Parameters<typeof pairWith>[0]
const leaves: Fault = (scene, _, peer) => scene.finish(peer.leave())
const crashes: Fault = (_scene, _, peer) => peer.process.crash()
const refuses: Fault = (scene, writer, peer) => scene.hosts.breakLink(writer.host, peer.host, { isRejected: true })
const fallsSilent: Fault = (scene, writer, peer) => scene.hosts.breakLink(writer.host, peer.host, {})
const diskFills: Fault = (_, writer) => writer.host.failDisk('full')
const untilDead: Fault = (scene, writer) => scene.untilDead(writer, 'peer')
const inTurn =
  (...faults: Fault[]): Fault =>
  async (...args) => {
    for (const fault of faults) await fault(...args)
  }

const alone = (settings?: Settings, fault?: (writer: Member) => void) => async (scene: Scene) => {
  const writer = await scene.found('writer', settings)
  await scene.wait(settings?.hasDataDir ? 6000 : 0)
  fault?.(writer)
  return writer
}
const unjoined = (settings?: Settings, fault?: (writer: Member) => void) => async (scene: Scene) => {
  await scene.found('peer')
  const writer = await scene.start('writer', { seeds: ['stale'], ...settings })
  fault?.(writer)
  return writer
}
const fillDisk = (writer: Member) => writer.host.failDisk('full')

/** A pair of replicas, whose third has crashed and is not replaced. */
async function afterCrash(scene: Scene): Promise<Member> {
  const writer = await pair(scene, {}, REPLICA)
  const third = await scene.start('third', { seeds: ['peer', 'third'] })
  await scene.wait(SETTLE_MS)
  third.process.crash()
  await scene.untilDead(writer, 'third')
  return writer
}

/** A job, and another job that leaves with it. Their only service has left before. */
async function twoJobs(scene: Scene): Promise<Member> {
  const writer = await pair(scene, SAVED)
  await scene.start('other', { seeds: ['peer'] })
  await scene.wait(SETTLE_MS)
  await scene.finish(scene.member('peer').leave())
  return writer
}

const peerLeaves: State['after'] = async (scene) => {
  await scene.wait(1000)
  await scene.finish(scene.member('peer').leave())
}
const leavesWith =
  (name: string): NonNullable<State['leave']> =>
  (scene, writer) =>
    Promise.all([scene.member(name).leave(), writer.leave()])

const state = (expects: State['expects'], before: State['before'], rest?: Partial<State>): State => ({
  expects,
  before,
  ...rest,
})
const kept = state.bind(undefined, 'kept')
const quiet = state.bind(undefined, 'quiet')
const reported = state.bind(undefined, 'kept or reported')
const closing = (close: (writer: Member) => unknown): Partial<State> => ({
  needsParts: true,
  after: (scene, writer) => scene.finish(Promise.resolve(close(writer))),
})

export const STATES: Readonly<Record<string, State>> = {
  'in a healthy cluster': kept((scene) => pair(scene)),
  'alone without seeds': quiet(alone()),
  'alone as one of its seeds': quiet(alone({ seeds: ['writer', 'spare'] })),
  'alone with a dataDir': kept(alone(SAVED)),
  'alone with a full disk': reported(alone(SAVED, fillDisk)),

  'with stale seeds': reported(unjoined()),
  'with stale seeds and a dataDir': reported(unjoined(SAVED)),
  'with stale seeds and a full disk': reported(unjoined(SAVED, fillDisk)),
  'while it is joining': reported(
    async (scene) => {
      await scene.found('peer')
      const writer = scene.compose('writer')
      void writer.parts!.memberlist.start({ join: scene.addressesOf(['peer']) })
      return writer
    },
    { needsParts: true, after: (scene) => scene.wait(SETTLE_MS) },
  ),

  'after its only peer has left': quiet(pairWith(leaves)),
  'after its only peer, which has a dataDir, has left': reported(pairWith(leaves, SAVED)),
  'as a replica whose only peer, which has a dataDir, has left': reported(pairWith(leaves, SAVED, REPLICA)),
  'with a dataDir, after its only peer, which has one too, has left': kept(pairWith(leaves, SAVED, SAVED)),
  'with another job, after their service has left': reported(twoJobs, { leave: leavesWith('other') }),
  'before its only peer, which has a dataDir, leaves': kept((scene) => pair(scene, SAVED), { after: peerLeaves }),

  'just after its only peer has crashed': reported(pairWith(crashes, {}, REPLICA)),
  'after its only peer was declared dead': reported(pairWith(inTurn(crashes, untilDead), {}, REPLICA)),
  'with a dataDir, after its only peer was declared dead': kept(pairWith(inTurn(crashes, untilDead), {}, SAVED)),
  'while its connections are refused': reported(pairWith(refuses, {}, REPLICA)),
  'after refusals have made it declare its peer dead': reported(pairWith(inTurn(refuses, untilDead), {}, REPLICA)),
  'while its peer is silent': reported(pairWith(fallsSilent, {}, REPLICA)),
  'while its peer is silent, with no time to leave': reported(pairWith(fallsSilent, {}, REPLICA), {
    leave: (_, writer) => writer.leave({ timeoutMs: 0 }),
  }),
  'with a peer that stops too, while both are cut off from a third': reported(
    async (scene) => {
      const writer = await pair(scene, {}, REPLICA)
      const third = await scene.start('third', { seeds: ['peer', 'third'] })
      await scene.wait(SETTLE_MS)
      for (const { host } of [writer, scene.member('peer')]) scene.hosts.breakLink(host, third.host, {})
      await scene.untilDead(writer, 'third')
      return writer
    },
    { after: peerLeaves },
  ),
  'after a crash, beside a healthy peer': kept(afterCrash),

  'with a full disk and a healthy peer': kept(pairWith(diskFills, {}, SAVED)),
  'with a full disk, after its only peer has left': reported(pairWith(inTurn(leaves, diskFills), {}, SAVED)),
  'with a full disk, before its only peer leaves': reported(pairWith(diskFills, {}, SAVED), { after: peerLeaves }),

  'before a full stop': quiet((scene) => pair(scene, {}, REPLICA), { leave: leavesWith('peer') }),
  'before a full stop of members with a dataDir': kept((scene) => pair(scene, SAVED, SAVED), {
    leave: leavesWith('peer'),
  }),
  'before a full stop in which only its peer has a dataDir': kept((scene) => pair(scene, SAVED), {
    leave: leavesWith('peer'),
  }),
  'before a full stop that follows a crash': quiet(afterCrash, { leave: leavesWith('peer') }),
  'as the last of a full stop that follows a crash': quiet(afterCrash, { after: peerLeaves }),

  'before its store is closed': reported(
    (scene) => pair(scene),
    closing(({ kv }) => kv.close()),
  ),
  'before its messaging is closed': reported(
    (scene) => pair(scene),
    closing(({ parts }) => parts!.messaging?.close()),
  ),
  'alone, before its store is closed': quiet(
    alone(),
    closing(({ kv }) => kv.close()),
  ),
  'with a dataDir, before its store is closed': kept(
    alone(SAVED),
    closing(({ kv }) => kv.close()),
  ),
  'with a full disk, before its store is closed': reported(
    alone(SAVED, fillDisk),
    closing(({ kv }) => kv.close()),
  ),
  'after its DataDir was closed': reported(
    async (scene) => {
      const writer = await alone(SAVED)(scene)
      await scene.finish(writer.parts!.dataDir!.close())
      return writer
    },
    { needsParts: true },
  ),
  'before it is closed, and then leaves': reported(pairWith(fallsSilent), {
    leave: (_, writer) => writer.close().then(() => writer.leave()),
  }),
  'before a close interrupts its leave': reported(pairWith(fallsSilent), {
    leave: (_, writer) => Promise.all([writer.leave(), writer.close()]),
  }),
}
