/**
 * Injects packet loss per link with nftables rules in the bridge's namespace, and counts the packets seen and dropped
 * on each link. As on a real network, the sender gets no error.
 */
import { run } from './tools.ts'

/** The protocol that a fault affects. ARP is never dropped. */
export type Protocol = 'udp' | 'tcp'

/** A directed link, between two ports of the bridge. */
export interface Link {
  readonly from: number
  readonly to: number
}

/** Random loss of a percentage of a link's packets. 100 cuts the link. */
export interface Fault extends Link {
  readonly percent: number
  readonly protocols: readonly Protocol[]
}

/** What the filters counted on a link since the faults were set. */
export interface LinkCount extends Link {
  readonly protocol: Protocol
  readonly seen: number
  readonly dropped: number
}

/** The filters of one bridge. */
export class Faults {
  readonly #namespace: string

  constructor(namespace: string) {
    this.#namespace = namespace
  }

  /** Replaces all faults at once; counting begins at 0. */
  async set(faults: readonly Fault[]): Promise<void> {
    await run('ip', ['netns', 'exec', this.#namespace, 'nft', '-f', '-'], ruleset(faults))
  }

  /** Removes all faults and their counters, and returns the final counts. */
  async heal(): Promise<LinkCount[]> {
    const counts = await this.counts()
    await run('ip', ['netns', 'exec', this.#namespace, 'nft', '-f', '-'], emptied)
    return counts
  }

  /** Returns the current packet counts. */
  async counts(): Promise<LinkCount[]> {
    const listed = await run('ip', ['netns', 'exec', this.#namespace, 'nft', '-j', 'list', 'counters'])
    const packets = new Map<string, number>()
    for (const { counter } of (JSON.parse(listed) as { nftables: readonly Listed[] }).nftables)
      if (counter) packets.set(counter.name, counter.packets)
    return [...packets].flatMap(([name, seen]) => {
      const [, protocol, from, to] = /^(udp|tcp)_seen_(\d+)_(\d+)$/.exec(name) ?? []
      if (protocol === undefined) return []
      const dropped = packets.get(name.replace('seen', 'lost')) ?? 0
      return [{ protocol: protocol as Protocol, from: Number(from), to: Number(to), seen, dropped }]
    })
  }
}

interface Listed {
  readonly counter?: { readonly name: string; readonly packets: number }
}

/** Creates the table first, so that deleting it cannot fail. */
const emptied = 'table bridge faults {\n}\ndelete table bridge faults\n'

function ruleset(faults: readonly Fault[]): string {
  const lines = faults.flatMap(({ from, to, percent, protocols }) => [
    ...protocols.flatMap((protocol) => [
      `counter ${protocol}_seen_${from}_${to} {`,
      '}',
      `counter ${protocol}_lost_${from}_${to} {`,
      '}',
    ]),
    `chain link_${from}_${to} {`,
    ...protocols.map((protocol) => {
      const chance = percent >= 100 ? '' : `numgen random mod 100 < ${percent} `
      return `ip protocol ${protocol} counter name ${protocol}_seen_${from}_${to} ${chance}counter name ${protocol}_lost_${from}_${to} drop`
    }),
    '}',
  ])
  const jumps = faults.map(({ from, to }) => `"p${from}" . "p${to}" : jump link_${from}_${to}`)
  const chain = ['chain forward {', 'type filter hook forward priority 0', 'policy accept']
  if (jumps.length > 0) chain.push(`iifname . oifname vmap { ${jumps.join(', ')} }`)
  return [emptied, 'table bridge faults {', ...lines, ...chain, '}', '}', ''].join('\n')
}

/** The same fault on many links. */
export function onLinks(
  links: readonly Link[],
  percent: number,
  protocols: readonly Protocol[] = ['udp', 'tcp'],
): Fault[] {
  return links.map(({ from, to }) => ({ from, to, percent, protocols }))
}

/** Every directed link between ports of one set and of another, or of the same. */
export function links(from: readonly number[], to: readonly number[] = from): Link[] {
  return from.flatMap((source) =>
    to.filter((target) => target !== source).map((target) => ({ from: source, to: target })),
  )
}
