/** The state of the demo as the JSON that its page displays. */
import type { MemberStatus } from '@hearsay/node'
import type { Action } from '../actions.ts'
import type { Controller, EarlierSpread } from '../controller.ts'
import type { LogLine } from '../event-log.ts'
import { hasEnded, type ShownMember } from '../member-state.ts'
import { now } from '../messages.ts'
import { describeSettings } from '../output.ts'
import type { Settings } from '../settings.ts'
import type { Arrival, Spread } from '../spread.ts'
import { type StoreJson, storeJson } from './store-state.ts'

export interface MemberJson extends Pick<ShownMember, 'name' | 'condition' | 'side'> {
  /** The status of each member in this member's view. */
  readonly statuses: Readonly<Record<string, MemberStatus>>
  readonly values: readonly (readonly [key: string, value: string])[]
  /** The port of the member's live page. */
  readonly pagePort: string | undefined
}

export interface SpreadJson {
  readonly writer: string
  readonly readOnly: boolean
  readonly isLost: boolean
  readonly elapsedMs: number
  readonly lastAfterMs: number | undefined
  readonly arrivals: readonly Arrival[]
}

export interface DemoJson {
  readonly isStarting: boolean
  readonly isAutomatic: boolean
  readonly upcoming: { readonly action: Action; readonly inMs: number } | undefined
  readonly settings: Settings
  readonly settingsText: string
  readonly members: readonly MemberJson[]
  readonly store: StoreJson
  readonly spread: SpreadJson | undefined
  readonly earlierSpreads: readonly EarlierSpread[]
  readonly lines: readonly LogLine[]
}

export function demoJson({ cluster, isAutomatic, upcoming, earlierSpreads, log }: Controller): DemoJson {
  return {
    isStarting: !cluster.isComplete,
    isAutomatic,
    upcoming: upcoming && { action: upcoming.action, inMs: upcoming.at - now() },
    settings: cluster.settings,
    settingsText: describeSettings(cluster.settings),
    members: cluster.members.map(memberJson),
    store: storeJson(cluster.store),
    spread: cluster.spread && spreadJson(cluster.spread),
    earlierSpreads,
    lines: log.lines,
  }
}

function memberJson({ name, condition, side, statuses, values, page }: ShownMember): MemberJson {
  const pagePort = page === undefined || hasEnded({ condition }) ? undefined : new URL(page).port
  return { name, condition, side, statuses: Object.fromEntries(statuses), values: [...values], pagePort }
}

function spreadJson({ writer, readOnly, isLost, writtenAt = now(), lastAfterMs, arrivals }: Spread): SpreadJson {
  return { writer, readOnly, isLost, elapsedMs: Math.max(0, now() - writtenAt), lastAfterMs, arrivals }
}
