/** Helpers shared by the quick and the long tests of the same name. */
import { register } from '../src/values/register.ts'
import type { PeerNetwork } from './peer-network.ts'

export const PAIRS = 1
export const pairsMessages = (network: PeerNetwork) => network.passed.filter(({ payload }) => payload[0] === PAIRS)

export const gossiped = (network: PeerNetwork, member: string) =>
  network.members.get(member)!.queue.map(({ key }) => key)
export const lacking = ({ members }: PeerNetwork, key: string) =>
  [...members].filter(([, { store }]) => store.get(key) === undefined).map(([name]) => name)
export const write = (network: PeerNetwork, member: string, key: string) =>
  network.members.get(member)!.store.update(key, register, (state) => state.set(1))
export const packet = { from: '', channel: 'packet' } as const
