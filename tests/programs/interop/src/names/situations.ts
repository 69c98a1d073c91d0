/** The resolver configurations and name server faults in which dskit and hearsay look for a seed. */
import { delayed, type Question, type Reply, type Zone } from '@hearsay/test-kit/servers/name-server.ts'

/** In seeds, names and files, `@` stands for a label that is unique to one attempt. */
export interface Situation {
  readonly title: string
  readonly seed: string
  /** The text of resolv.conf, or `null` if the file is missing. */
  readonly conf: string | null
  /** Lines of the hosts file, in which `IP` stands for the seed's address. */
  readonly hosts?: string
  /** The full name that has the seed's records. Default {@link SERVICE}. */
  readonly name?: string
  /** Replaces the correct reply, unless it returns false. */
  readonly fault?: (question: Question, correct: Reply) => ReturnType<Zone> | false
  /** Set if only dskit finds the seed. */
  readonly only?: 'dskit'
}

export const SERVICE = '@.ns.svc.cluster.local'
/** The target of the SRV record. */
export const TARGET = '@.pods.test'
export const HOSTNAME = 'pod.svc.cluster.local'
/** Name servers that give one reply to everything, from 127.0.53.1 on. Those at 127.0.0.1 and .2 work. */
export const BROKEN = ['silence', 'SERVFAIL', 'REFUSED', 'referral', 'NXDOMAIN'] as const

const broken = (reply: (typeof BROKEN)[number]): string => `nameserver 127.0.53.${BROKEN.indexOf(reply) + 1}\n`
const SERVER = 'nameserver 127.0.0.2\n'
const POD = `search app.svc.cluster.local svc.cluster.local cluster.local corp.test\n${SERVER}options ndots:5\n`
const ELSEWHERE: Reply = [
  ['A', '127.9.9.9'],
  ['SRV', 'elsewhere.test:1'],
]
const [PLAIN, DNS, SRV, NOA] = ['@.ns:7946', 'dns+@.ns:7946', 'dnssrv+@.ns', 'dnssrvnoa+@.ns']

const each = (title: string, rest: Partial<Situation>, seeds = [DNS, SRV]): Situation[] =>
  seeds.map((seed) => ({ title: `${title}: ${seed.replace('@', 'seed')}`, seed, conf: POD, ...rest }))
const inFirstDomain = ({ name }: Question): boolean => name.endsWith('.app.svc.cluster.local')
const wildcard = ({ name }: Question): Reply | false => name.endsWith('.corp.test') && ELSEWHERE
const slow = (ms: number) => (q: Question, correct: Reply) => q.name === SERVICE && delayed(ms, correct)

export const situations: readonly Situation[] = [
  ...each('a healthy server', {}, [PLAIN, DNS, SRV, NOA]),
  ...(['SERVFAIL', 'REFUSED', 'NODATA', 'silence'] as const).flatMap((reply) => [
    ...each(`${reply} for one search domain`, { fault: (q) => inFirstDomain(q) && reply }, [PLAIN, DNS, SRV, NOA]),
    ...each(`${reply} for AAAA`, { fault: (q) => q.type === 'AAAA' && reply }),
    ...each(`${reply} for A`, { fault: (q) => q.type === 'A' && reply }),
    ...each(
      `${reply} for one SRV target`,
      {
        fault: (q) =>
          q.name === SERVICE
            ? [
                ['SRV', '@.gone.test:7946'],
                ['SRV', `${TARGET}:7946`],
              ]
            : q.name === '@.gone.test' && reply,
      },
      [NOA],
    ),
  ]),
  ...each('silence for all search domains', { fault: (q) => q.name !== SERVICE && 'silence' }, [`${SERVICE}:7946`]),
  ...each('a trailing dot', { fault: wildcard }, [`${SERVICE}.:7946`, `dns+${SERVICE}.:7946`, `dnssrv+${SERVICE}.`]),
  ...each('a wildcard in the last search domain', { fault: wildcard }, [PLAIN, DNS, SRV, NOA]),
  ...each('a wildcard and a name within the search domains', { fault: wildcard }, [`${SERVICE}:7946`]),
  // A stated difference: memberlist ignores ndots at first, and so sends names such as api.prod to public servers.
  ...each('a wildcard and a name outside the search domains', { fault: wildcard, only: 'dskit' }, [`${TARGET}:7946`]),
  ...each('a slow answer before a wildcard', { fault: (q, correct) => wildcard(q) || slow(3000)(q, correct) }),
  ...each('truncation', { fault: (q) => !q.isTcp && 'truncated' }),
  ...each('silence over UDP', { fault: (q) => !q.isTcp && 'silence' }, [`${SERVICE}:7946`]),
  ...each('silence over TCP', { fault: (q) => q.isTcp && 'silence' }, [PLAIN]),
  ...each('CNAMEs', { fault: (_, it) => typeof it !== 'string' && [['CNAME', 'a.test'], ['CNAME', 'b.test'], ...it] }),
  ...each('a dangling CNAME in one search domain', { fault: (q) => inFirstDomain(q) && [['CNAME', 'a.test']] }),
  ...each('an answer after 4 s', { fault: slow(4000) }),
  ...each('every answer after 3 s', { fault: (_, correct) => delayed(3000, correct) }, [`dns+${SERVICE}:7946`, SRV]),
  ...each('a hosts entry', { hosts: 'IP\tother @.NS # note\r', fault: () => 'silence' }, [PLAIN, DNS]),
  ...each('a hosts entry with a trailing dot', { hosts: 'IP @.ns.', fault: () => ELSEWHERE }, [DNS]),
  ...each('an invalid hosts entry', { hosts: '10.0.0 @.ns' }, [DNS]),
  ...each('an SRV target in the hosts file', { hosts: `IP ${TARGET}`, fault: (q) => q.name === TARGET && 'NXDOMAIN' }, [
    SRV,
  ]),
  ...BROKEN.slice(0, -1).flatMap((reply) => each(`${reply} from the first server`, { conf: broken(reply) + POD })),
  ...each('two dead servers', { conf: `nameserver 127.0.53.99\n${broken('silence')}${POD}` }),
  ...each('a closed port on the first server', { conf: `nameserver 127.0.53.99\n${POD}` }),
  ...each('a slow server before one without the name', { conf: POD + broken('NXDOMAIN'), fault: slow(4000) }),
  ...each('timeout:9', { conf: `${POD}options timeout:9\n`, fault: slow(7000) }),
  ...each('use-vc', { conf: `${POD}options use-vc\n`, fault: (q) => !q.isTcp && 'silence' }),
  ...Object.entries({
    CRLF: `${broken('REFUSED')}${SERVER}search a.test\n`.replaceAll('\n', '\r\n'),
    comments: `${broken('REFUSED')}nameserver 127.0.0.2 # ours\nsearch b.test # a.test\n#search c.test\n;domain c.test\n`,
    'domain after search': `${SERVER}search corp.test\ndomain a.test\n`,
    'search after domain': `${SERVER}domain corp.test\n\tsearch\t. a.test.`,
    'an empty domain line': `${SERVER}search a.test\ndomain\n`,
    'invalid options': `${broken('REFUSED')}${SERVER}search a.test\noptions timeout:0 attempts:0 rotate unknown\n`,
  }).flatMap(([title, conf]) => each(title, { conf, name: '@.ns.a.test', fault: wildcard })),
  ...each('a later ndots', { conf: `${POD}options ndots:1\n`, name: '@.ns', fault: wildcard }),
  ...each('the domain of the host name', { conf: SERVER }),
  ...each('no resolv.conf', { conf: null }),
]
