/** The demo's page. It displays what the members have reported, and keeps no state of its own but the forms. */
import { showAutoplay } from './autoplay.ts'
import { poll } from './client.ts'
import { byId, say } from './dom.ts'
import { showEvents } from './events.ts'
import { headlineOf } from './headline.ts'
import { showKeys } from './keys.ts'
import { showMembers } from './members.ts'
import { showNetwork } from './network.ts'
import { showRing } from './ring.ts'
import { showSettings } from './settings.ts'
import { showSpread } from './spread.ts'
import { showStore } from './store.ts'

const views = [
  showAutoplay,
  showNetwork,
  showMembers,
  showRing,
  showStore,
  showSettings,
  showSpread,
  showKeys,
  showEvents,
]

void poll((state) => {
  say(byId('headline'), state ? headlineOf(state) : 'Contact lost. Is the demo still running?')
  for (const id of ['cards', 'autoplay']) byId(id).inert = state === undefined
  if (state === undefined) return
  for (const show of views) show(state)
})
