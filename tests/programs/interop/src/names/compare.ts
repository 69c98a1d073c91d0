/**
 * Starts a dskit member and a hearsay node in each situation, and prints as JSON after how many milliseconds each
 * dialled its seed. The argument is the dskit peer's path. Needs new network, mount and UTS namespaces.
 */
import assert from 'node:assert'
import { execFileSync, spawn } from 'node:child_process'
import { EventEmitter, once } from 'node:events'
import { rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { networkInterfaces } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { createNode } from '@hearsay/node'
import { type Reply, startNameServer, type Zone } from '@hearsay/test-kit/servers/name-server.ts'
import { BROKEN, HOSTNAME, SERVICE, situations, TARGET } from './situations.ts'

const DSKIT_TIMEOUT_MS = 60_000
/** Members that start at once would spend their timeouts waiting for the CPU. */
const START_INTERVAL_MS = 75
const EMPTY_ETC = 'mount -t tmpfs none /etc && echo "hosts: files dns" > /etc/nsswitch.conf'

assert.deepEqual(networkInterfaces(), {}, 'run this program with unshare --net --mount --uts')
execFileSync('sh', [
  '-ec',
  `ip link set lo up; ip route add local fd00::/64 dev lo; hostname ${HOSTNAME}; ${EMPTY_ETC}`,
])

const attempts = (['dskit', 'hearsay'] as const).flatMap((side, sideIndex) =>
  situations.map((situation, index) => {
    const label = `${side}${index}`
    const [group, host] = [sideIndex + 1, index + 1]
    const ip = `127.0.${group}.${host}`
    const fill = (text: string): string => text.replaceAll('@', label).replace('IP', ip)
    return { ...situation, side, label, ip, suffix: `${group}:${host}`, fill }
  }),
)
type Attempt = (typeof attempts)[number]
const hosts = attempts.flatMap(({ hosts, fill }) => (hosts ? `${fill(hosts)}\n` : [])).join('')
writeFileSync('/etc/hosts', hosts)

for (const [index, reply] of BROKEN.entries()) await startNameServer(() => reply, `127.0.53.${index + 1}`, 53)
const zone: Zone = async (question) => {
  const it = attempts.find(({ label }) => question.name.startsWith(`${label}.`))
  if (!it) return 'NXDOMAIN'
  const name = question.name.replace(it.label, '@')
  const records: Reply = [
    ['A', it.ip],
    ['AAAA', `fd00:0:0:0:0:0:${it.suffix}`],
    ['SRV', `${TARGET}:7946`],
  ]
  const correct = name === (it.name ?? SERVICE) || name === TARGET ? records : 'NXDOMAIN'
  const reply = (await it.fault?.({ ...question, name }, correct)) || correct
  return typeof reply === 'string' ? reply : reply.map(([type, value]) => [type, it.fill(value)] as const)
}
for (const host of ['127.0.0.1', '127.0.0.2']) await startNameServer(zone, host, 53)

// One listener stands in for all seeds. The dialled address identifies the attempt.
const dials = new EventEmitter().setMaxListeners(0)
createServer((socket) => {
  const it = attempts.find(({ ip, suffix }) => [`::ffff:${ip}`, `fd00::${suffix}`].includes(socket.localAddress!))
  if (it) dials.emit(it.label)
  socket.destroy()
}).listen(7946, '::')

const results: Record<string, Record<string, number>> = Object.fromEntries(situations.map(({ title }) => [title, {}]))

async function recordDial({ title, side, label }: Attempt, gaveUp: Promise<unknown>): Promise<void> {
  const since = performance.now()
  if (await Promise.race([once(dials, label), gaveUp.then(() => false)]))
    results[title]![side] = Math.round(performance.now() - since)
}

async function runDskit(it: Attempt): Promise<void> {
  const conf = it.conf === null ? '' : 'printf %s "$CONF" > /etc/resolv.conf;'
  const script = `${EMPTY_ETC}; printf %s "$HOSTS" > /etc/hosts; ${conf} exec "$0" "$@"`
  const flags = ['-memberlist.bind-port=0', `-memberlist.join=${it.fill(it.seed)}`]
  const child = spawn('unshare', ['--mount', 'sh', '-ec', script, process.argv[2]!, ...flags], {
    // Selects Go's own resolver, as in a binary that is built without cgo.
    env: { ...process.env, GODEBUG: 'netdns=go', CONF: it.conf ?? '', HOSTS: hosts },
    stdio: ['pipe', 'ignore', 'inherit'],
  })
  await recordDial(it, sleep(DSKIT_TIMEOUT_MS))
  child.kill('SIGKILL')
}

/** The node has only its first join, with the default timeout. */
async function runHearsay(it: Attempt): Promise<void> {
  const stop = new AbortController()
  const options = {
    // A node that advertises a loopback address would not dial the IPv6 seeds.
    advertiseAddress: '192.0.2.1',
    allowedCidrs: ['0.0.0.0/0', '::/0'],
    label: '',
    bindPort: 0,
    logger: false as const,
    join: [it.fill(it.seed)],
    requireJoin: true,
    signal: stop.signal,
  }
  const gaveUp = createNode(options).catch((error) =>
    assert(stop.signal.aborted || error.code === 'JOIN_FAILED', error),
  )
  await recordDial(it, gaveUp)
  stop.abort()
  await gaveUp
}

const running: Promise<void>[] = []
for (const it of attempts.filter(({ side }) => side === 'dskit')) {
  running.push(runDskit(it))
  await sleep(START_INTERVAL_MS)
}
// The nodes share this process, so they also show that a changed resolv.conf takes effect.
for (const conf of new Set(situations.map((it) => it.conf))) {
  if (conf === null) rmSync('/etc/resolv.conf')
  else writeFileSync('/etc/resolv.conf', conf)
  const group = attempts.filter((it) => it.side === 'hearsay' && it.conf === conf)
  await Promise.all(group.map((it, index) => sleep(index * START_INTERVAL_MS, it).then(runHearsay)))
}
await Promise.all(running)
process.stdout.write(JSON.stringify(results), () => process.exit())
