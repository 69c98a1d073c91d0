import type { Profile } from '@hearsay/node'

/** The selectable profiles, in the order in which the help lists them. */
export const profileNames = [
  'lan',
  'wan',
  'local',
  'mimir',
  'serf',
  'alertmanager',
] as const satisfies readonly Profile[]
