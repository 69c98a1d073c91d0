// Goal: a process does not inherit its predecessor's failures. Method: a fixed case of the messaging simulation.
import { expect, it } from 'vitest'
import { messagingTrial } from '../src/messaging/trial.ts'

it('a broadcast waits for a member whose previous process was unresponsive', async () => {
  const broadcast = { kind: 'broadcast', node: 0, count: 1, sizeBytes: 100 } as const
  // In some seeds the sender notices the crash, which clears its state in another way.
  for (let seed = 1; seed <= 10; seed++) {
    const { violations } = await messagingTrial({
      ...{ seed, nodes: 2, others: [], latencyMs: 100, pieceBytes: 65_536, encrypts: false },
      steps: [
        { ...broadcast, atMs: 0 },
        { kind: 'crash', node: 1, downMs: 5000, silent: true, atMs: 8000 },
        { ...broadcast, atMs: 9000 },
        // By now the connection to the new process has closed as idle.
        { ...broadcast, atMs: 240_000 },
      ],
    })
    expect(violations, `seed ${seed}`).toEqual([])
  }
})
