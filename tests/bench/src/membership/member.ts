/** Members without a network, identical to those that `go/memberlist/membership_test.go` creates. */

import { Machine } from '@hearsay/membership/src/machine/machine.ts'
import { nodeSystem } from '@hearsay/membership/src/options/system.ts'
import { improved, type Policy } from '@hearsay/membership/src/types/policy.ts'
import { lan, type Tuning } from '@hearsay/membership/src/types/tuning.ts'
import type { PacketMessage } from '@hearsay/wire'
import { defaultVersions } from '@hearsay/wire/internal'
import { aliveOf } from '../inputs.ts'

export const selfName = 'member-27-bytes-long-name-0'
export const otherName = 'member-27-bytes-long-name-2'
export const label = 'cluster-a'
export const from = '10.0.0.1:7946'
/** The random number generator that production uses. */
export const { random } = nodeSystem()

const forgetting: (() => void)[] = []

/** Registers a callback that releases a fixture once its measurements are finished. */
export const whenDone = (forget: () => void): unknown => forgetting.push(forget)

/** Releases all fixtures, so that one group's members add no garbage collection load to the next group. */
export function forgetMembers(): void {
  for (const forget of forgetting) forget()
}

/** Creates a fixture on first use, so that items that are not measured cost nothing. */
export function lazily<T>(make: () => T): () => T {
  let made: T | undefined
  whenDone(() => {
    made = undefined
  })
  return () => {
    made ??= make()
    return made
  }
}

const utf8 = new TextEncoder()
const nobodysState = new Uint8Array(0)

/** Creates a state machine that knows only itself. */
export function loneMachine(tuning: Tuning = lan, policy: Policy = improved): Machine {
  const machine = new Machine({
    self: {
      name: selfName,
      address: Uint8Array.of(10, 255, 0, 1),
      port: 7946,
      meta: new Uint8Array(0),
      versions: { ...defaultVersions, protocolCurrent: 2 },
    },
    tuning,
    policy,
    packet: { budgetBytes: 1400, overheadBytes: () => 0 },
    initialIncarnation: 1,
    random,
    localState: () => nobodysState,
  })
  machine.handle({ kind: 'start' }, 0)
  return machine
}

/** Creates a state machine that knows `others` other members. */
export function machineOf(others: number, policy?: Policy): Machine {
  const machine = loneMachine(lan, policy)
  for (let index = 0; index < others; index++) tell(machine, aliveOf(index))
  return machine
}

/** Delivers one message. Returns a number derived from the effects and the next deadline, so that both are computed. */
export function tell(machine: Machine, message: PacketMessage): number {
  const effects = machine.handle({ kind: 'packet', from, messages: [message] }, 1)
  return effects.length + (machine.nextDeadline()?.at ?? 0)
}

const stateNumbers = { alive: 0, suspect: 1, dead: 2, left: 3 } as const

/** Serializes the member table with one line per member, in the same format as the Go side. */
export function viewOf(machine: Machine): Uint8Array {
  const lines = machine
    .members()
    .map(
      ({ name, incarnation, status, meta }) =>
        `${name} ${incarnation} ${stateNumbers[status]} ${Buffer.from(meta).toString('hex')}\n`,
    )
  return utf8.encode(lines.sort().join(''))
}
