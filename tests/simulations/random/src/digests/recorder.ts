/** Hashes what simulated processes do, with its virtual time: packets, dials, stream bytes, and events. */
import crypto, { createHash, type Hash } from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import { Subscribers } from '@hearsay/kv/src/store/subscribers.ts'
import { EventListeners } from '@hearsay/membership/src/io/events.ts'
import { Host } from '@hearsay/simulator'
import type { Transport, TransportStream } from '@hearsay/transport'
import { freshNonce } from '@hearsay/wire/src/system.ts'
import { Journal } from '../messaging/journal.ts'
import { Network } from '../messaging/network.ts'

let hash: Hash | undefined
let now = (): number => 0
let drawCount = 0
let isInstalled = false

/** Runs a trial, and returns the digest of what its processes did and of its result. Trials must not overlap. */
export async function digestOf(trial: () => Promise<unknown>): Promise<string> {
  if (!isInstalled) install()
  const own = createHash('sha256')
  hash = own
  resetSecureRandom()
  const result = await trial().finally(() => (hash = undefined))
  return own.update(JSON.stringify(result)).digest('hex').slice(0, 16)
}

function record(what: readonly unknown[], bytes?: Uint8Array): void {
  hash?.update(`${now()} ${what.join(' ')} ${bytes?.length ?? ''}\n`)
  if (bytes) hash?.update(bytes)
}

/** Calls `observe` with the arguments of each call of a method, before the method runs. */
function tap<Target extends Record<Name, (...args: never[]) => unknown>, Name extends string>(
  target: Target,
  name: Name,
  observe: (...args: Parameters<Target[Name]>) => void,
): void {
  const method = target[name]
  const tapped = function (this: unknown, ...args: Parameters<Target[Name]>): unknown {
    observe(...args)
    return method.apply(this, args)
  }
  Object.assign(target, { [name]: tapped })
}

function install(): void {
  isInstalled = true
  replaceSecureRandom()
  const { spawn } = Host.prototype
  Host.prototype.spawn = function (this: Host) {
    const process = spawn.call(this)
    now = process.options.system.now
    tapTransport(process.options.transport, this.address)
    return process
  }
  tap(EventListeners.prototype, 'event', ({ type, member }) =>
    record([type, member.name, member.address, member.status, member.incarnation]),
  )
  tap(Subscribers.prototype, 'note', (effect) => {
    if (effect.kind === 'notify')
      record([effect.note.key, effect.note.version, effect.note.deleted, effect.note.origin])
  })
  tapMessagingSimulation()
}

/** The messaging simulation has a network of its own, and its journal sees the outcome of each call. */
function tapMessagingSimulation(): void {
  const { host } = Network.prototype
  Network.prototype.host = function (this: Network, process, encryption) {
    const own = host.call(this, process, encryption)
    const { member } = process
    now = process.system.now
    tap(own, 'dialMember', (to) => record(['dial', member, to]))
    // Each end of a stream adds itself to its process.
    tap(process.ends, 'add', (stream) => tapStream(stream, member))
    return own
  }
  tap(Journal.prototype, 'settled', ({ number }, code) => record(['settled', number, code]))
  tap(Journal.prototype, 'delivered', (number) => record(['delivered', number]))
  tap(Journal.prototype, 'gap', (from, to) => record(['gap', from.member, to.member]))
}

/** Handshakes and row versions do not use the simulated random source, because they must be unpredictable. */
function replaceSecureRandom(): void {
  const draw = (outputLength: number): Buffer =>
    createHash('shake256', { outputLength }).update(`${drawCount++}`).digest()
  const fill = <View extends ArrayBufferView>(view: View): View => {
    new Uint8Array(view.buffer, view.byteOffset, view.byteLength).set(draw(view.byteLength))
    return view
  }
  Object.assign(crypto, { randomFillSync: fill, randomUUID: () => draw(18).toString('hex') })
  Object.assign(globalThis.crypto, { getRandomValues: fill })
  syncBuiltinESMExports()
}

/** Nonces come from a pool that outlives a trial, so this uses it up until it is refilled with known bytes. */
function resetSecureRandom(): void {
  drawCount = -1
  while (drawCount < 0) freshNonce()
}

function tapStream(stream: TransportStream, from: string): void {
  tap(stream, 'write', (bytes) => record(['write', from, stream.remote], bytes))
  for (const name of ['end', 'destroy'] as const) tap(stream, name, () => record([name, from, stream.remote]))
}

function tapTransport(transport: Transport, from: string): void {
  const onStream = (stream: TransportStream): void => tapStream(stream, from)
  tap(transport, 'send', (to, bytes, lane) => record([lane, from, to], bytes))
  const { dial, listen } = transport
  transport.listen = (handler) => {
    tap(handler, 'onStream', onStream)
    return listen.call(transport, handler)
  }
  transport.dial = (to, options) => {
    record(['dial', from, to])
    const dialing = dial.call(transport, to, options)
    // Returning the original promise keeps the order of the caller's microtasks.
    dialing.then(onStream, () => {})
    return dialing
  }
}
