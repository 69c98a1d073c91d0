/** A member that speaks only the memberlist protocol and accepts every gossiped death, as a Go program does. */

import { Memberlist } from '@hearsay/membership'
import type { Host, World } from '@hearsay/simulator'
import { warningLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import type { Proxies } from './proxy.ts'

export class GoMember {
  readonly name: string
  readonly address: string
  readonly state = 'running'
  readonly deaths: { readonly name: string; readonly atMs: number }[] = []
  readonly node: Memberlist

  /** Unless `countsFromOne`, its incarnation is a time, like that of an older release of hearsay. */
  constructor(
    world: World,
    host: Host,
    name: string,
    proxies: Proxies,
    trace: (text: string) => void,
    countsFromOne: boolean,
  ) {
    const process = host.spawn()
    this.name = name
    this.address = host.address
    this.node = new Memberlist({
      name,
      ...(countsFromOne && { initialIncarnation: 1 }),
      policy: { verifiedDeaths: false },
      system: process.options.system,
      transport: proxies.transport(host.address, process, () => {}),
      logger: warningLogger(() => {}),
    })
    this.node.on('member', ({ type, member }) => {
      if (type === 'fail') this.deaths.push({ name: member.name, atMs: world.now })
      trace(`${name} sees ${type} of ${member.name}`)
    })
  }
}
