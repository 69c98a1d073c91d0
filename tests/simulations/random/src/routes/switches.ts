/** The routes of a store change, each as a mutant that switches it off. */
import { code, condition, drop, type Switch } from '../mutants/mutant.ts'

const off = (name: string, at: string, change: Switch['change']): Switch => ({ name, at, change })

export const routeSwitches: readonly Switch[] = [
  off('broadcast tree', 'broadcast-local', code(`source === 'local' && gossip(change) && false`)),
  off('detour', 'detour', condition(false)),
  off('packets', 'fallback-packet', code('[]')),
  off('gossip', 'queue-gossip', condition(true)),
  off('successor forwarding', 'forward-to-successor', drop),
  off('successor catch-up', 'catch-up', drop),
  off('full state after a burst', 'burst-exchange', drop),
  off('anti-entropy', 'start-comparison', condition(false)),
  off('push/pull', 'push-pull-state', code('() => new Uint8Array(0)')),
]
