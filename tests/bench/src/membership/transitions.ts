/** Benchmarks the state transition that one decoded message causes. */
import { equalBytes } from '@hearsay/encoding/internal'
import { improved } from '@hearsay/membership/src/types/policy.ts'
import type { Alive } from '@hearsay/wire'
import { aliveOf } from '../inputs.ts'
import type { Item } from '../item.ts'
import { lazily, machineOf, otherName, selfName, tell, viewOf } from './member.ts'

const OTHERS = 10_000

type Claim = 'alive' | 'suspect' | 'dead' | 'refute'

function itemFor(claim: Claim, name: string): Item {
  const scene = lazily(() => {
    const alives = Array.from({ length: OTHERS }, (_, index) => aliveOf(index))
    // By default, a gossiped dead message only starts a suspicion, which is not the transition that Go performs.
    const machine = machineOf(OTHERS, { ...improved, verifiedDeaths: claim !== 'dead' })
    return { machine, alives, incarnations: alives.map(({ incarnation }) => incarnation) }
  })
  let turn = 0
  // Allocates a new message each time, as a decoder does.
  const newer = (index: number): Alive => {
    const { alives, incarnations } = scene()
    const { node, address, port, meta, versions } = alives[index]!
    incarnations[index]!++
    return { type: 'alive', incarnation: incarnations[index]!, node, address, port, meta, versions }
  }
  const next = (): number => {
    turn = (turn + 1) % OTHERS
    return turn
  }
  const accuse = (type: 'suspect' | 'dead'): number => {
    const { machine, alives, incarnations } = scene()
    const index = next()
    return tell(machine, { type, incarnation: incarnations[index]!, node: alives[index]!.node, from: otherName })
  }
  const works: Readonly<Record<Claim, () => number>> = {
    alive: () => tell(scene().machine, newer(next())),
    suspect: () => accuse('suspect'),
    dead: () => accuse('dead'),
    refute: () => {
      const { machine } = scene()
      // Reads the table directly, as the Go side does, instead of taking a member snapshot.
      const incarnation = machine.table.incarnation(machine.table.selfIndex)
      return tell(machine, { type: 'suspect', incarnation, node: selfName, from: otherName })
    },
  }
  const renew = (): void => {
    for (let index = 0; index < OTHERS; index++) tell(scene().machine, newer(index))
  }
  const changesAll = claim === 'suspect' || claim === 'dead'
  return {
    group: 'claims',
    name,
    target: claim === 'dead' ? undefined : 0.4,
    library: 'memberlist',
    operation: `transition/${claim}/${OTHERS}`,
    subject: 'members',
    agrees: (golden) => {
      if (changesAll) renew()
      works[claim]()
      return equalBytes(viewOf(scene().machine), golden)
    },
    work: works[claim],
    ...(changesAll ? { renewal: { every: OTHERS, renew } } : {}),
  }
}

/** One item for each message type. Every message changes the state of its member. */
export const transitionItems = (): Item[] => [
  itemFor('alive', 'alive with a higher incarnation'),
  itemFor('suspect', 'suspect'),
  itemFor('dead', 'dead, without verifiedDeaths'),
  itemFor('refute', 'suspect oneself, refuted'),
]
