/** The methods with which a member shares values that last as long as it does, and their link to its life cycle. */
import type { Memberlist } from '@hearsay/membership'
import { argumentChecks, isIteration } from '@hearsay/runtime/internal'
import { PUBLISHED_PREFIX } from '../replica/reserves.ts'
import type { KvStore } from '../store/kv-store.ts'
import { KvError } from '../types/errors.ts'
import type { PlainArgument, PlainValue } from '../values/msgpack.ts'
import { PublishedState } from './published-state.ts'

/** Values that describe a member, and that others can read while it is in the cluster. */
export interface Publishing {
  /**
   * Shares a value that describes this member, such as its load, and replaces its previous value under `key`. The value
   * must be plain data (see `encodeValue`) and can be of any size.
   *
   * This is not publish/subscribe: readers get the latest value, and may skip earlier ones. To deliver every message to
   * subscribers, use `topic(definition).publish(body)`.
   *
   * Other members can read the value until this member leaves or is declared dead. It reappears if the member turns out
   * to be alive.
   */
  publish<Value = PlainValue>(key: string, value: PlainValue | PlainArgument<Value>): Promise<void>
  /** Removes the value that this member published under `key`. */
  unpublish(key: string): Promise<void>
  /** Returns the values that members have published under `key`, by member name. */
  published<T = PlainValue>(key: string): ReadonlyMap<string, T>
  /**
   * Yields the current result of `published(key)`, and again after each change, until the member closes or `signal`
   * aborts.
   */
  watchPublished<T = PlainValue>(
    key: string,
    options?: { readonly signal?: AbortSignal | undefined },
  ): AsyncIterableIterator<ReadonlyMap<string, T>>
}

const { invalidCall, assertKnownOptions } = argumentChecks((message) => new KvError('OPTION_INVALID', message))

/** @internal */
export function publishedState(kv: KvStore, memberlist: Memberlist): PublishedState {
  const { name, bootId } = memberlist
  const publisher = {
    name,
    bootId,
    kv,
    members: () => memberlist.members(),
    member: (other: string) => memberlist.member(other),
  }
  const state = new PublishedState(publisher, memberlist.storeSupport().system)
  memberlist.on('member', () => state.memberChanged())
  kv.on(
    'change',
    (change) => state.storeChanged(change),
    ({ key }) => key.startsWith(PUBLISHED_PREFIX),
  )
  kv.closing.addEventListener('abort', () => state.close())
  return state
}

/** @internal `receiver` is the name of the object that the application calls, for error messages. */
export function publishingOf(state: PublishedState, receiver: 'node' | 'replication'): Publishing {
  return {
    publish(key: string, value: unknown, extra?: unknown) {
      if (extra === undefined) return state.publish(key, value as PlainValue)
      const problem = 'takes no options: the value lasts until unpublish(), or until this member is gone'
      return Promise.reject(invalidCall(`${receiver}.publish()`, problem))
    },
    unpublish(key: string, extra?: unknown, collection?: unknown) {
      if (extra === undefined || isIteration(key, extra, collection)) return state.unpublish(key)
      const problem = 'removes the whole value of one key: to remove a part, publish() the rest'
      return Promise.reject(invalidCall(`${receiver}.unpublish()`, problem))
    },
    published(key: string, extra?: unknown) {
      // `keys.map(published)` passes an index.
      if (extra === undefined || typeof extra === 'number') return state.published(key)
      throw invalidCall(`${receiver}.published()`, 'takes only a key: use published(key).get(member)')
    },
    watchPublished(key, options) {
      const usage = `\`for await (const values of ${receiver}.watchPublished(key))\``
      assertKnownOptions(`${receiver}.watchPublished()`, options, ['signal'], usage)
      return state.watch(key, options?.signal)
    },
  }
}
