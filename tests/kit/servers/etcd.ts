/** etcd servers: a single member, or a cluster. */
import { execFileSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { dirname } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { freePort } from '../processes/free-port.mjs'
import { HOST, programOf, ServerProcess, temporaryFolder } from '../processes/programs.ts'
import { startPeerNetwork } from './etcd-peers.ts'

export type EtcdVersion = '3.4' | '3.7'
/** The newer server takes minutes to compile on a new machine. */
export const etcdVersions: readonly EtcdVersion[] = ['3.4', ...nightlyOnly('3.7')]

type Flags = Readonly<Record<string, string | number | boolean>>

/** Keeps a busy disk from stalling the server. The data still survives a kill of the process. */
export const NO_FSYNC: Flags = { 'unsafe-no-fsync': true }

const ELECTION_TIMEOUT_MS = 30_000

const programs = new Map<EtcdVersion, string>()

/** The path of the server. The first call installs or compiles it, which takes minutes. */
export function etcdProgram(version: EtcdVersion): string {
  const file = programs.get(version) ?? (version === '3.4' ? programOf('etcd', { debian: ['etcd-server'] }) : compile())
  programs.set(version, file)
  return file
}

/** Debian 12 and conda-forge stop at etcd 3.4, so the newer server is compiled from etcd's Go module. */
function compile(): string {
  const file = fileURLToPath(new URL('../node_modules/.built/etcd', import.meta.url))
  mkdirSync(dirname(file), { recursive: true })
  const build = [
    programOf('go', { conda: ['go'] }),
    'build',
    '-buildvcs=false',
    '-o',
    file,
    'go.etcd.io/etcd/server/v3',
  ]
  // One test file compiles, and the others then find the program up to date.
  execFileSync('flock', [`${file}.lock`, ...build], {
    cwd: fileURLToPath(new URL('etcd', import.meta.url)),
    stdio: ['ignore', 'inherit', 'inherit'],
  })
  return file
}

function memberOf(version: EtcdVersion, port: number, flags: Flags): ServerProcess {
  const url = `${'cert-file' in flags ? 'https' : 'http'}://${HOST}:${port}`
  const all = { 'data-dir': temporaryFolder(), 'listen-client-urls': url, 'advertise-client-urls': url, ...flags }
  const args = Object.entries(all).map(([name, value]) => `--${name}=${value}`)
  return new ServerProcess({ file: etcdProgram(version), args, port })
}

/** One member with short elections, since etcd grants no lease that is shorter than one and a half of them. */
export async function startEtcd(version: EtcdVersion = '3.4', flags: Flags = {}): Promise<ServerProcess> {
  const peerUrl = `http://${HOST}:${await freePort()}`
  return memberOf(version, await freePort(), {
    name: 'one',
    'listen-peer-urls': peerUrl,
    'initial-advertise-peer-urls': peerUrl,
    'initial-cluster': `one=${peerUrl}`,
    'heartbeat-interval': 10,
    'election-timeout': 100,
    ...flags,
  }).start()
}

export const urlOf = ({ port }: { readonly port: number }): string => `http://${HOST}:${port}`

/** The value of a metric without labels. */
export async function metricOf(server: ServerProcess, name: string): Promise<number> {
  const metrics = await (await fetch(`${urlOf(server)}/metrics`)).text()
  return Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(metrics)?.[1])
}

export interface EtcdCluster {
  readonly members: readonly ServerProcess[]
  /** Waits for a leader. */
  roles(): Promise<{ leader: ServerProcess; followers: readonly [ServerProcess, ServerProcess] }>
  /** Cuts a member off from its peers. Clients still reach it. Needs `canIsolate`. */
  isolate(member: ServerProcess): void
  stop(): Promise<void>
}

/**
 * Three members. With `canIsolate`, their traffic passes through this process, so that a stall of it causes elections.
 */
export async function startEtcdCluster(version: EtcdVersion, canIsolate: boolean): Promise<EtcdCluster> {
  const peerPorts = [await freePort(), await freePort(), await freePort()]
  const network = canIsolate ? await startPeerNetwork(peerPorts) : undefined
  const peerUrls = network?.urls ?? peerPorts.map((port) => urlOf({ port }))
  const members: ServerProcess[] = []
  for (const [index, port] of peerPorts.entries())
    members.push(
      memberOf(version, await freePort(), {
        name: `m${index}`,
        'listen-peer-urls': urlOf({ port }),
        'initial-advertise-peer-urls': peerUrls[index]!,
        'initial-cluster': peerUrls.map((url, index) => `m${index}=${url}`).join(),
        'heartbeat-interval': 50,
        'election-timeout': 500,
        ...NO_FSYNC,
      }),
    )
  const stop = async (): Promise<void> => {
    await Promise.all(members.map((member) => member.stop('SIGKILL')))
    network?.close()
  }
  try {
    await Promise.all(members.map((member) => member.start()))
  } catch (error) {
    await stop()
    throw error
  }
  return {
    members,
    async roles() {
      for (const deadline = performance.now() + ELECTION_TIMEOUT_MS; performance.now() < deadline;) {
        const isLeader = await Promise.all(members.map((member) => metricOf(member, 'etcd_server_is_leader')))
        const leader = members[isLeader.indexOf(1)]
        const [first, second] = members.filter((member) => member !== leader)
        if (leader) return { leader, followers: [first!, second!] }
        await sleep(250)
      }
      throw new Error(`etcd did not start: no leader within ${ELECTION_TIMEOUT_MS} ms`)
    },
    isolate: (member) => network!.isolate(members.indexOf(member)),
    stop,
  }
}
