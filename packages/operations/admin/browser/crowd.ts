/** A fake node that reports 500 simulated members. */
import { FakeNode, member } from '../test/fake-node.ts'

/** Number of simulated members. */
export const CROWD = 500

/** A fake node whose members have varying round-trip times. A third of them are in a ring. */
export class CrowdedNode extends FakeNode {
  #round = 0

  constructor() {
    super()
    this.memberList = Array.from({ length: CROWD }, (_, index) =>
      member(index === 0 ? this.name : `worker-${String(index).padStart(3, '0')}`, {
        address: `10.0.${index >> 8}.${index & 255}:7946`,
        isSelf: index === 0,
        rttMs: index === 0 ? undefined : 0.3 + (index % 17) / 10,
      }),
    )
  }

  override metrics() {
    const metrics = super.metrics()
    return { ...metrics, membership: { ...metrics.membership, healthScore: 0 } }
  }

  /** Simulates one second by changing some round-trip times. */
  tick(): void {
    this.#round++
    this.memberList = this.memberList.map((each, index) =>
      index % 20 === this.#round % 20 && each.rttMs !== undefined ? { ...each, rttMs: 0.3 + Math.random() } : each,
    )
  }

  /** Marks a member as suspect or dead. */
  change(name: string, status: 'suspect' | 'dead', accuser: string): void {
    const changed = { ...this.memberList.find((each) => each.name === name)!, status }
    this.memberList = this.memberList.map((each) => (each.name === name ? changed : each))
    this.emit({
      type: status === 'dead' ? 'fail' : 'suspect',
      member: changed,
      evidence: { accuser, source: 'gossip' },
    })
  }

  /** Fills the ring `ingesters`. */
  async register(): Promise<void> {
    const timestamp = Math.floor(Date.now() / 1000)
    const entries = this.memberList.slice(1, 151).map(({ name }, index) => [
      name,
      {
        addr: `10.0.0.${index}:9095`,
        timestamp,
        state: 'ACTIVE',
        zone: `zone-${'abc'[index % 3]}`,
        tokens: Array.from({ length: 32 }, (_, token) => Math.imul(index * 32 + token + 1, 2654435761) >>> 0).sort(
          (a, b) => a - b,
        ),
      },
    ])
    const type = this.kv.type('ringDesc')!
    await this.kv.mergeIn('ingesters', type, type.fromJson({ ingesters: Object.fromEntries(entries) }))
  }
}
