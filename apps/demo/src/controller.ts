/** Performs the actions of the terminal and of the page, and plays a script of its own until the visitor acts. */
import { isDeepStrictEqual } from 'node:util'
import { type Action, Refusal } from './actions.ts'
import { Cluster, type Launcher, type PageAccess } from './cluster.ts'
import { EventLog } from './event-log.ts'
import { MemberProcess } from './member-process.ts'
import { hasEnded } from './member-state.ts'
import { now } from './messages.ts'
import { describeSettings } from './output.ts'
import type { Settings } from './settings.ts'

/** Interval between automatic actions. */
const ACTION_INTERVAL_MS = 8000
/** Number of earlier ring changes that are kept for comparison. */
const MAX_EARLIER_SPREADS = 4

/** The key that the terminal and the script write. */
export const COLOUR_KEY = 'colour'
/** The values of {@link COLOUR_KEY}. The terminal displays each in its own colour. */
const colours = ['blue', 'green', 'yellow', 'red', 'magenta', 'cyan']

const script = [
  'write',
  'kill',
  'restart',
  'change-ring',
  'stall',
  'split',
  'write',
  'heal',
  'stop',
  'restart',
] as const

/** A ring change that has reached all members. */
export interface EarlierSpread {
  /** The settings, and any faults during the measurement. */
  readonly conditions: string
  readonly lastAfterMs: number
}

export class Controller {
  readonly log: EventLog = new EventLog(now, () => this.onChange())
  /** Replaced when the settings change. */
  cluster: Cluster
  /** Whether the demo plays its script. */
  isAutomatic = true
  /** The script's next action, while it plays and the cluster is up. */
  upcoming: { readonly action: Action; readonly at: number; readonly timer: NodeJS.Timeout } | undefined
  /** The newest is first. */
  earlierSpreads: readonly EarlierSpread[] = []
  onChange: () => void = () => {}
  readonly #access: PageAccess
  readonly #launcher: Launcher
  #stepCount = 0
  #colourCount = 0

  constructor(
    settings: Settings,
    access: PageAccess,
    launcher: Launcher = (options) => new MemberProcess(options, 'ignore'),
  ) {
    this.#launcher = launcher
    this.#access = access
    this.cluster = this.#newCluster(settings)
  }

  /** Starts the members. Unless the visitor has acted by then, changes the ring, so that the page has a picture. */
  async start(count: number): Promise<void> {
    await this.cluster.start(count)
    if (this.isAutomatic) await this.#play({ do: 'change-ring', member: this.cluster.members[0]!.name })
  }

  /** Performs a visitor's action, which stops the script. Rejects with a {@link Refusal} if it is impossible. */
  perform(action: Action): Promise<void> {
    this.isAutomatic = action.do === 'play'
    this.#schedule()
    return this.#execute(action)
  }

  /** Returns the action that writes the next colour. */
  nextColour(member: string): Action {
    return { do: 'write', member, key: COLOUR_KEY, value: colours[this.#colourCount++ % colours.length]! }
  }

  close(): Promise<void> {
    this.isAutomatic = false
    this.#schedule()
    return this.cluster.close()
  }

  async #execute(action: Action): Promise<void> {
    const { cluster } = this
    switch (action.do) {
      case 'kill':
        return cluster.kill(action.member)
      case 'stop':
        return cluster.stop(action.member)
      case 'accept-loss':
        return cluster.store.acceptLoss()
      case 'restart':
        return void cluster.restart(action.member)
      case 'stall':
        return cluster.stall(action.member)
      case 'add':
        return void cluster.add()
      case 'split':
        return cluster.split()
      case 'heal':
        return cluster.heal()
      case 'write':
        return cluster.write(action.member, action.key, action.value)
      case 'change-ring':
        return this.#changeRing(action.member, action.settings ?? cluster.settings)
      case 'play':
      case 'stop-playing':
        return this.onChange()
    }
  }

  async #changeRing(member: string, settings: Settings): Promise<void> {
    const { spread, settings: previous, isComplete } = this.cluster
    if (!isComplete) throw new Refusal('the members are still starting: try again in a moment')
    if (!this.cluster.members.some(({ name }) => name === member))
      throw new Refusal(`there is no member named ${member}`)
    if (!isDeepStrictEqual(settings, previous)) await this.#replaceCluster(settings)
    await this.cluster.changeRing(member)
    if (spread?.lastAfterMs === undefined) return
    const faults = spread.faults.size > 0 ? ` (during ${[...spread.faults].join(' and ')})` : ''
    const earlier = { conditions: describeSettings(previous) + faults, lastAfterMs: spread.lastAfterMs }
    this.earlierSpreads = [earlier, ...this.earlierSpreads].slice(0, MAX_EARLIER_SPREADS)
  }

  /** Starts as many new members as there are, because a member reads its settings only when it starts. */
  async #replaceCluster(settings: Settings): Promise<void> {
    const count = this.cluster.members.length
    void this.cluster.close()
    this.cluster = this.#newCluster(settings)
    this.log.add(`a new cluster starts, with ${describeSettings(settings)}`)
    await this.cluster.start(count)
    // The visitor may have started the script in the meantime.
    this.#schedule()
  }

  async #play(action: Action): Promise<void> {
    await this.#execute(action).catch((error: unknown) => {
      // The visitor may have left the cluster in a state that does not allow this step.
      if (!(error instanceof Refusal)) throw error
    })
    this.#schedule()
  }

  /** Replaces the upcoming action with `repeated` or the script's next one, or with none if the script is stopped. */
  #schedule(repeated?: Action): void {
    clearTimeout(this.upcoming?.timer)
    this.upcoming = undefined
    if (!this.isAutomatic || !this.cluster.isComplete) return
    const action = repeated ?? this.#nextStep()
    // A fault on top of a member that is starting or stopping could take a second replica away.
    const isBusy = (): boolean =>
      this.cluster.members.some(({ condition }) => ['starting', 'stopping'].includes(condition))
    const timer = setTimeout(() => (isBusy() ? this.#schedule(action) : void this.#play(action)), ACTION_INTERVAL_MS)
    this.upcoming = { action, at: now() + ACTION_INTERVAL_MS, timer }
  }

  #nextStep(): Action {
    const { members } = this.cluster
    const step = script[this.#stepCount % script.length]!
    // The offset grows with each pass, so that the same step affects another member next time.
    const turn = this.#stepCount + Math.floor(this.#stepCount++ / script.length)
    const ended = members.find((member) => hasEnded(member) || member.condition === 'stopping')
    if (ended) return { do: 'restart', member: ended.name }
    const member = members[turn % members.length]!.name
    if (step === 'write') return this.nextColour(member)
    return step === 'split' || step === 'heal' ? { do: step } : { do: step, member }
  }

  #newCluster(settings: Settings): Cluster {
    return new Cluster(settings, this.#access, this.#launcher, this.log, () => this.onChange())
  }
}
