/** The presets and the form that choose how changes spread, and change the ring. */
import type { DemoJson } from '../src/page/state.ts'
import type { Settings } from '../src/settings.ts'
import { perform } from './client.ts'
import { byId, enable, field, mark, offerMembers, onPress, onSubmit, submitButton } from './dom.ts'

/** Gossip is slower than by default, so that its rounds can be followed. */
const presets: Readonly<Record<string, Settings>> = {
  direct: { replication: 'direct', gossipIntervalMs: 200, gossipNodes: 3, pushPullIntervalMs: 10_000 },
  gossip: { replication: 'gossip', gossipIntervalMs: 1000, gossipNodes: 1, pushPullIntervalMs: 30_000 },
  'push-pull': { replication: 'gossip', gossipIntervalMs: 0, gossipNodes: 1, pushPullIntervalMs: 3000 },
}

const form = byId('ring-form') as HTMLFormElement
const buttons = [...document.querySelectorAll<HTMLElement>('[data-preset]')]
/** The cluster's settings when they were last copied to the form. The visitor's edits stay until they change. */
let shown: string | undefined

onSubmit(form, changeRing)
// As with the flags: under direct replication, these settings would have no visible effect.
for (const input of form.querySelectorAll('input'))
  input.addEventListener('input', () => {
    field(form, 'replication').value = 'gossip'
  })
for (const button of buttons)
  onPress(button, () => {
    fill(presets[button.dataset.preset!]!)
    changeRing()
  })

export function showSettings({ settings, members, isStarting }: DemoJson): void {
  if (shown !== JSON.stringify(settings)) fill(settings)
  shown = JSON.stringify(settings)
  offerMembers(form, members)
  for (const button of [...buttons, submitButton(form)]) enable(button, !isStarting)
  for (const button of buttons) mark(button, 'aria-current', String(button.dataset.preset === techniqueOf(settings)))
}

/** Returns the fastest technique that is on. */
export function techniqueOf({
  replication,
  gossipIntervalMs,
  gossipNodes,
  pushPullIntervalMs,
}: Settings): string | undefined {
  if (replication === 'direct') return 'direct'
  if (gossipIntervalMs > 0 && gossipNodes > 0) return 'gossip'
  return pushPullIntervalMs > 0 ? 'push-pull' : undefined
}

function fill(settings: Settings): void {
  for (const [name, value] of Object.entries(settings)) field(form, name).value = String(value)
}

function changeRing(): void {
  const settings: Settings = {
    replication: field(form, 'replication').value as Settings['replication'],
    gossipIntervalMs: field(form, 'gossipIntervalMs').valueAsNumber,
    gossipNodes: field(form, 'gossipNodes').valueAsNumber,
    pushPullIntervalMs: field(form, 'pushPullIntervalMs').valueAsNumber,
  }
  void perform({ do: 'change-ring', member: field(form, 'member').value, settings })
}
