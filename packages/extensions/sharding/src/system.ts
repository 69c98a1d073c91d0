import type { System } from '@hearsay/runtime'

/** The clocks, timers and random numbers that sharded state uses. A simulator can substitute its own. */
export interface ShardingSystem extends Pick<System, 'now' | 'arm' | 'random'> {
  /** Returns Unix time in milliseconds, which reveals that the machine was suspended. Default: `now`. */
  wallNow?(): number
}
