/** Runs the application's callbacks, whose exceptions must not close a connection or crash the process. */
import { guarded } from '@hearsay/runtime/internal'
import type { Counters } from '../telemetry/metrics.ts'
import type { CoreOptions } from './options.ts'

type Name = Exclude<keyof CoreOptions, 'system' | 'watchesProcesses'>
type Callback<N extends Name> = NonNullable<CoreOptions[N]>

export class Callbacks {
  readonly #options: CoreOptions
  readonly #failed: (error: unknown) => unknown

  constructor(options: CoreOptions, counters: Pick<Counters, 'drop'>) {
    this.#options = options
    this.#failed = (error) => {
      counters.drop('listener-failed')
      return options.onFault?.(error)
    }
  }

  /** Returns the callback's result, or `undefined` if it is not set or throws. */
  call<N extends Name>(name: N, ...args: Parameters<Callback<N>>): ReturnType<Callback<N>> | undefined {
    const callback = this.#options[name]
    return callback && this.guard(() => Reflect.apply(callback, this.#options, args))
  }

  guard<T>(call: () => T): T | undefined {
    return guarded(call, this.#failed)
  }
}
