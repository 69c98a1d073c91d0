/** Real etcd and Consul servers on loopback, behind one interface. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createEtcdClient } from '@hearsay/etcd'
import { consulRingStore, etcdRingStore, type RemoteRingStore, type RemoteStoreOptions } from '@hearsay/ring-stores'
import { freePort } from '../processes/free-port.mjs'
import { HOST, ServerProcess, temporaryFolder } from '../processes/programs.ts'
import { PATIENCE_MS, waitFor } from '../processes/wait-for.ts'
import { consulProgram } from './consul-program.ts'
import { NO_FSYNC, startEtcd, urlOf } from './etcd.ts'

export interface RingServer extends AsyncDisposable {
  readonly process: ServerProcess
  /** `host:port`. */
  readonly address: string
  /** The flags with which Mimir reaches the server, without the one that selects it. */
  readonly flags: readonly string[]
  open(options?: RemoteStoreOptions & { readonly timeoutMs?: number; readonly address?: string }): RemoteRingStore
  /** Starts the stopped server again. Consul comes back without its data. */
  restart(): Promise<void>
  get(key: string): Promise<Buffer | undefined>
  put(key: string, value: Uint8Array): Promise<void>
  delete(key: string): Promise<void>
}

/** A single server in development mode, which keeps its data in memory. `config` is added to its configuration. */
export async function consulServer(
  config: { readonly ports?: object; readonly [key: string]: unknown } = {},
): Promise<RingServer> {
  const port = await freePort()
  const ports = { http: port, server: await freePort(), serf_lan: await freePort(), serf_wan: -1, dns: -1, grpc: -1 }
  const file = join(temporaryFolder(), 'consul.json')
  const settings = {
    disable_update_check: true,
    bind_addr: HOST,
    client_addr: HOST,
    log_level: 'warn',
    connect: { enabled: false },
    ...config,
    ports: { ...ports, ...config.ports },
  }
  writeFileSync(file, JSON.stringify(settings))
  const process = new ServerProcess({ file: consulProgram(), args: ['agent', '-dev', `-config-file=${file}`], port })
  const address = `${HOST}:${port}`
  const call = (key: string, init?: RequestInit) =>
    fetch(`http://${address}/v1/kv/${key.split('/').map(encodeURIComponent).join('/')}?raw`, init)
  const restart = async (): Promise<void> => {
    await process.start()
    const hasLeader = async () => (await (await fetch(`http://${address}/v1/status/leader`)).text()).includes(HOST)
    await waitFor('Consul has a leader', hasLeader, { timeoutMs: PATIENCE_MS })
  }
  await restart()
  return {
    process,
    address,
    flags: [`-ingester.ring.consul.hostname=${address}`],
    open: (options) => consulRingStore({ address, logger: false, ...options }),
    restart,
    async get(key) {
      const response = await call(key)
      return response.ok ? Buffer.from(await response.arrayBuffer()) : undefined
    },
    put: async (key, value) => void (await call(key, { method: 'PUT', body: Buffer.from(value) })),
    delete: async (key) => void (await call(key, { method: 'DELETE' })),
    [Symbol.asyncDispose]: () => process.stop('SIGKILL'),
  }
}

export async function etcdServer(): Promise<RingServer> {
  const process = await startEtcd('3.4', NO_FSYNC)
  const address = `${HOST}:${process.port}`
  const client = createEtcdClient({ endpoints: [urlOf(process)], timeoutMs: PATIENCE_MS })
  await client.range({ key: 'ready' })
  return {
    process,
    address,
    flags: [`-ingester.ring.etcd.endpoints=${address}`],
    open: ({ address: endpoint = address, ...options } = {}) =>
      etcdRingStore({ endpoints: [endpoint], logger: false, ...options }),
    restart: async () => void (await process.start()),
    async get(key) {
      const [entry] = (await client.range({ key })).entries
      return entry && Buffer.from(entry.value)
    },
    put: async (key, value) => void (await client.put(key, value, { repeatable: true })),
    delete: async (key) => void (await client.delete({ key }, { repeatable: true })),
    [Symbol.asyncDispose]() {
      client.close()
      return process.stop('SIGKILL')
    },
  }
}

export const ringServers = { etcd: etcdServer, consul: consulServer } as const
