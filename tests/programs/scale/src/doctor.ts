/** Times `hearsay doctor`, as a process from start to exit, in a healthy cluster of dskit processes. */
import { execFile } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { cpus, loadavg } from 'node:os'
import { parseArgs, promisify } from 'node:util'
import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'

const RING = 'collectors/ring'
/** Tokens of an ingester in Mimir's Helm chart. */
const TOKENS = 512
const RUNS = 5
const TARGET_MS = 5000

/** Returns exit status 0 if every run reached all members, had no findings, and met the time target. */
export async function main(argv: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: argv.slice(1), options: { nodes: { type: 'string', default: '100' } } })
  const peers: DskitPeer[] = []
  try {
    await form(peers, Number(values.nodes))
    let isMet = true
    for (let run = 1; run <= RUNS; run++) {
      const startMs = performance.now()
      const { members, findings } = await doctor(peers[0]!.address)
      const ms = performance.now() - startMs
      console.log(
        `run ${run}: ${(ms / 1000).toFixed(2)} s, ${members.length} members answered, ${findings.length} findings`,
      )
      isMet &&= ms < TARGET_MS && members.length === peers.length && findings.length === 0
    }
    console.log(`${cpus().length} processors, load average ${loadavg()[0]!.toFixed(1)}`)
    return isMet ? 0 : 1
  } finally {
    await Promise.all(peers.map((peer) => peer.kill()))
  }
}

/** All members share this machine with doctor, so they gossip rarely, and the cluster forms by explicit joins. */
async function form(peers: DskitPeer[], size: number): Promise<void> {
  const flags = {
    'cluster-label': 'scale',
    'gossip-interval': '30s',
    'pullpush-interval': '0s',
    'compression-enabled': false,
  }
  for (let index = 0; index < size; index++) peers.push(await DskitPeer.start(`ingester-${index}`, flags))
  const first = peers[0]!
  for (const peer of peers.slice(1)) await peer.join(first.address)
  for (let index = 0; index < size; index++) {
    const tokens = Array.from({ length: TOKENS }, () => randomInt(2 ** 32)).sort((left, right) => left - right)
    await first.register(RING, `ingester-${index}`, tokens, {
      addr: `127.0.0.1:${10_000 + index}`,
      zone: `zone-${index % 3}`,
    })
  }
  for (const peer of peers.slice(1)) await peer.join(first.address)
  await waitFor('all know all', async () =>
    (await Promise.all(peers.map((peer) => peer.metric('cluster_members_count')))).every((count) => count === size),
  )
}

async function doctor(
  seed: string,
): Promise<{ readonly members: readonly unknown[]; readonly findings: readonly unknown[] }> {
  // The entries have no lifecyclers, so their heartbeats must last for the whole measurement.
  const config = `${import.meta.dirname}/doctor.yaml`
  const argv = ['apps/daemon/bundle/hearsay.js', 'doctor', '--json', `--config=${config}`, seed]
  const { stdout } = await promisify(execFile)(process.execPath, argv).catch((error: Error & { stdout: string }) => {
    if (error.stdout === '') throw error
    return error
  })
  return JSON.parse(stdout)
}
