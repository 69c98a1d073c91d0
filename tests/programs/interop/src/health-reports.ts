/** Collects what each command, page and API route reports about the rings of one cluster, in comparable form. */
import type { Finding, LookupJson, RingJson, RingSummaryJson } from '@hearsay/admin/internal'
import type { OverviewJson } from '@hearsay/admin/src/overview/overview.ts'
import type { FindingJson } from '@hearsay/admin/src/overview/ring-findings.ts'
import { fetchApi } from '@hearsay/test-kit/processes/http-api.ts'
import { hearsay } from './hearsay-command.ts'

/** The IDs of the unhealthy instances, by ring key. */
type Unhealthy = Readonly<Record<string, readonly string[]>>

interface ShownRing {
  readonly key: string
  readonly instances: readonly { readonly id: string; readonly healthy: boolean }[]
}

/** The reports of the commands that need no daemon. */
export interface DirectReports {
  readonly status: number
  readonly findings: readonly Finding[]
  readonly notes: readonly Finding[]
  readonly unhealthy: Unhealthy
}

export interface DaemonReports {
  readonly findings: readonly FindingJson[]
  readonly unhealthy: Readonly<Record<'page' | 'ring' | 'api' | 'dskitPage', Unhealthy>>
  readonly unhealthyCounts: Readonly<Record<'api' | 'metrics', Readonly<Record<string, number>>>>
}

const unhealthyIn = (rings: readonly ShownRing[]): Unhealthy =>
  Object.fromEntries(
    rings.map(({ key, instances }) => [key, instances.flatMap(({ id, healthy }) => (healthy ? [] : [id])).sort()]),
  )

async function command<Json>(...argv: string[]): Promise<Json & { readonly status: number }> {
  const { status, out, err } = await hearsay(...argv, '--json')
  if (out === '') throw new Error(err)
  return { ...JSON.parse(out), status }
}

/** Runs `doctor` and `observe`. */
export async function directReports(...connection: string[]): Promise<DirectReports> {
  const argv = [...connection, '--timeout=30s', '--transport=tcp']
  const { status, findings, notes } = await command<DirectReports>('doctor', ...argv)
  const { rings } = await command<{ rings: RingJson[] }>('observe', ...argv)
  return { status, findings, notes, unhealthy: unhealthyIn(rings) }
}

export async function daemonReports(url: string): Promise<DaemonReports> {
  const get = async <Json>(path: string): Promise<Json> =>
    (await fetchApi(url + path, { headers: { accept: 'application/json' } })).json() as Promise<Json>
  const overview = await get<OverviewJson>('/api/v1/overview')
  const { rings } = await get<{ rings: RingSummaryJson[] }>('/api/v1/rings')
  const ofEachRing = async (read: (key: string) => Promise<ShownRing>): Promise<Unhealthy> =>
    unhealthyIn(await Promise.all(rings.map(({ key }) => read(key))))
  const metrics = await (await fetch(`${url}/metrics`)).text()
  const samples = metrics.matchAll(/^ring_members\{name="(.+)",state="Unhealthy"\} (\d+)$/gm)
  return {
    findings: overview.node.findings ?? [],
    unhealthy: {
      page: unhealthyIn(overview.rings),
      ring: await ofEachRing((key) => command('ring', key, `--http=${url}`)),
      api: await ofEachRing((key) => get(`/api/v1/rings/${encodeURIComponent(key)}`)),
      dskitPage: await ofEachRing(async (key) => {
        const { shards } = await get<{ shards: { id: string; state: string }[] }>(`/rings/${encodeURIComponent(key)}`)
        return { key, instances: shards.map(({ id, state }) => ({ id, healthy: state !== 'UNHEALTHY' })) }
      }),
    },
    unhealthyCounts: {
      api: Object.fromEntries(rings.map(({ key, unhealthy }) => [key, unhealthy])),
      metrics: Object.fromEntries(Array.from(samples, ([, key, count]) => [key, Number(count)])),
    },
  }
}

/** Returns the replicas that `hearsay lookup` finds for a distributor's write, or `undefined` if there are too few. */
export async function replicasOf(url: string, key: string, token: number): Promise<readonly string[] | undefined> {
  const query = [key, `--token=${token}`, '--op=write-no-extend']
  const { out, err } = await hearsay('lookup', ...query, '--json', `--http=${url}`)
  if (out !== '') return (JSON.parse(out) as LookupJson).replicas.map(({ id }) => id)
  if (/replica/.test(err)) return undefined
  throw new Error(err)
}
