/** Runs the application's callbacks, whose exceptions must not close a connection or crash the process. */
import { guarded } from '@hearsay/runtime/internal'
import type { Counters } from '../telemetry/metrics.ts'
import type { MessagingOptions } from './options.ts'

type Name = Exclude<keyof MessagingOptions, 'system' | 'isPartOfNode'>
type Callback<N extends Name> = NonNullable<MessagingOptions[N]>

export class Callbacks {
  /** The callbacks of `replicate`, which stand in for those that the application has not set. */
  defaults: MessagingOptions | undefined
  readonly #options: MessagingOptions
  readonly #failed: (error: unknown) => unknown

  constructor(options: MessagingOptions, counters: Pick<Counters, 'drop'>) {
    this.#options = options
    this.#failed = (error) => {
      counters.drop('listener-failed')
      return options.onFault?.(error)
    }
  }

  /** Returns the callback's result, or `undefined` if it is not set or throws. */
  call<N extends Name>(name: N, ...args: Parameters<Callback<N>>): ReturnType<Callback<N>> | undefined {
    const owner = this.#options[name] ? this.#options : this.defaults
    const callback = owner?.[name]
    return callback && this.guard(() => Reflect.apply(callback, owner, args))
  }

  guard<T>(call: () => T): T | undefined {
    return guarded(call, this.#failed)
  }
}
