/** Benchmarks generating the tokens of instance 1,000, which depend on those of all earlier instances. */
import { SpreadTable } from '@hearsay/ring/src/tokens/tokens.ts'
import type { Item } from '../item.ts'
import { bigEndian } from '../parts.ts'

const INSTANCE = 1000

/** Spread-minimizing tokens. */
export const tokenItems = (): Item[] => [
  {
    group: 'tokens',
    name: '512 spread-minimizing tokens of instance 1,000',
    target: 0.8,
    library: 'dskit',
    operation: 'spread-tokens',
    subject: `instance-${INSTANCE}`,
    inputs: () => ({ [`instance-${INSTANCE}`]: bigEndian([INSTANCE]) }),
    agrees: (golden) => Buffer.compare(golden, bigEndian(new SpreadTable(0).tokensOf(INSTANCE))) === 0,
    work: () => new SpreadTable(0).tokensOf(INSTANCE).length,
    isLarge: true,
  },
]
