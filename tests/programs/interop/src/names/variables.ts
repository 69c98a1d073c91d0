/** The values of `LOCALDOMAIN` and `RES_OPTIONS` with which glibc and hearsay look up a name. */

export interface VariablesCase {
  readonly name: string
  readonly env: { readonly LOCALDOMAIN?: string; readonly RES_OPTIONS?: string }
  /** The lines of resolv.conf after its name server. */
  readonly conf: string
}

const SEARCH = 'search file.test\n'
const withDots = (count: number): string => `${'x.'.repeat(count)}seed`

const domains = ['a.test', 'a.test b.test', 'a.test\t \tb.test.', ' a.test', 'a.test ', 'a.test\nb.test', '', ' ', '.']
const moreDomains = ['. a.test', '.a.test', 'a.test a.test', 'a b c d e f g h']
const options = [
  ...['0', '1', '2', '5', '', 'x', '2x', '+2', ' 2', '1 ndots:2', '2\tndots:1', '1\nndots:2'].map(
    (value) => `ndots:${value}`,
  ),
  ...['', ' ', '\tndots:1 ', 'NDOTS:1', '# ndots:1', 'unknown ndots:1', 'timeout:0 attempts:1 rotate edns0 ndots:1'],
]

export const variablesCases: readonly VariablesCase[] = [
  ...[...domains, ...moreDomains].map((LOCALDOMAIN) => ({ name: 'seed', env: { LOCALDOMAIN }, conf: SEARCH })),
  ...['', 'domain file.test\n'].flatMap((conf) =>
    ['', 'a.test'].map((LOCALDOMAIN) => ({ name: 'seed', env: { LOCALDOMAIN }, conf })),
  ),
  ...options.map((RES_OPTIONS) => ({ name: withDots(1), env: { RES_OPTIONS }, conf: `${SEARCH}options ndots:3\n` })),
  ...[14, 15].map((dots) => ({ name: withDots(dots), env: { RES_OPTIONS: 'ndots:99' }, conf: SEARCH })),
  { name: 'seed', env: { RES_OPTIONS: 'ndots:0' }, conf: SEARCH },
  { name: withDots(1), env: { LOCALDOMAIN: 'a.test', RES_OPTIONS: 'ndots:2' }, conf: SEARCH },
  { name: 'seed.', env: { LOCALDOMAIN: 'a.test', RES_OPTIONS: 'ndots:2' }, conf: SEARCH },
]
