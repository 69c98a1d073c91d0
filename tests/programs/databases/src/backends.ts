/** The four lease stores and their servers, for tests that run against each of them. */
import { get } from 'node:https'
import { setTimeout as sleep } from 'node:timers/promises'
import { etcdLeases, kubernetesLeases, type LeaseStore, postgresLeases, redisLeases } from '@hearsay/lease'
import { HOST } from '@hearsay/test-kit/processes/programs.ts'
import { startEtcd } from '@hearsay/test-kit/servers/etcd.ts'
import { answers, poolOf, startPostgres } from '@hearsay/test-kit/servers/postgres.ts'
import { startRedis, untilItGivesLeases } from '@hearsay/test-kit/servers/redis.ts'
import { Etcd3 } from 'etcd3'
import { Redis } from 'ioredis'
import type { Target } from './holder-log.ts'
import { startKubernetes } from './servers/kubernetes.ts'

export interface Backend {
  readonly port: number
  /** Returns the extra settings that a process needs to reach the server through another port. */
  targetOf(port: number): Pick<Target, 'kubeConfig'>
  /** A store with a client of its own. */
  open(): LeaseStore
  /** Like `open`, but the store removes unused names as soon as its options allow. */
  openForgetful(): LeaseStore
  /** The names of the leases that the server has a row, a key or an object for. */
  names(): Promise<readonly string[]>
  /** Requests that the server has counted. */
  count(): Promise<number>
  restart(): Promise<void>
  /** Waits until the server grants free leases again after a restart. */
  settled?(): Promise<void>
  stop(): Promise<void>
}

/** `durationMs`: how long leases last. */
export const backends: Readonly<Record<Target['kind'], (durationMs: number) => Promise<Backend>>> = {
  async PostgreSQL() {
    const server = await startPostgres()
    const pools = [poolOf(server.port, { max: 1 })]
    const open = (): LeaseStore => {
      const pool = poolOf(server.port, { max: 3 })
      pools.push(pool)
      return postgresLeases(pool)
    }
    return {
      port: server.port,
      targetOf: () => ({}),
      open,
      openForgetful: open,
      names: async () => (await pools[0]!.query('SELECT name FROM hearsay_leases')).rows.map(({ name }) => name),
      async count() {
        // An idle connection reports its transactions after ten seconds.
        await sleep(11_000)
        const sql = 'SELECT sum(xact_commit + xact_rollback)::int AS count FROM pg_stat_database'
        return (await pools[0]!.query(sql)).rows[0].count
      },
      async restart() {
        await server.stop('SIGINT')
        await server.start()
        await answers(server.port)
      },
      async stop() {
        await Promise.all(pools.map((pool) => pool.end()))
        await server.stop('SIGINT')
      },
    }
  },

  async etcd() {
    const server = await startEtcd()
    const hosts = `http://${HOST}:${server.port}`
    return {
      port: server.port,
      targetOf: () => ({}),
      open: () => etcdLeases({ endpoints: [hosts] }),
      openForgetful: () => etcdLeases({ endpoints: [hosts] }),
      async names() {
        const client = new Etcd3({ hosts })
        return client
          .namespace('hearsay/leases/')
          .getAll()
          .keys()
          .finally(() => client.close())
      },
      async count() {
        const metrics = await (await fetch(`${hosts}/metrics`)).text()
        return sumOf(metrics, /^grpc_server_msg_received_total\{.*\} (\S+)$/gm)
      },
      async restart() {
        await server.stop()
        await server.start()
      },
      stop: () => server.stop(),
    }
  },

  async Kubernetes() {
    const server = await startKubernetes()
    return {
      port: server.api.port,
      targetOf: (port) => ({ kubeConfig: server.configOf('app', `https://${HOST}:${port}`).exportConfig() }),
      open: () => kubernetesLeases(server.configOf('app')),
      openForgetful: () => kubernetesLeases(server.configOf('app'), { keepUnusedMs: 1000 }),
      names: async () =>
        (await server.leases.listNamespacedLease({ namespace: 'default' })).items.map(
          ({ metadata }) => metadata!.name!,
        ),
      async count() {
        const options = {}
        await server.configOf('admin').applyToHTTPSOptions(options)
        const metrics = await new Promise<string>((resolve, reject) => {
          get(`${server.url}/metrics`, options, async (response) => {
            resolve((await response.setEncoding('utf8').toArray()).join(''))
          }).on('error', reject)
        })
        return sumOf(metrics, /^apiserver_request_total\{.*resource="leases".*\} (\S+)$/gm)
      },
      async restart() {
        // A graceful shutdown takes a minute while watches are open.
        await server.api.stop('SIGKILL')
        await server.start()
      },
      stop: () => server.stop(),
    }
  },

  async Redis(durationMs) {
    const server = await startRedis('--save', '1 1', '--appendonly', 'yes')
    const connect = (): Redis => new Redis(server.port, HOST).on('error', () => {})
    const clients = [connect()]
    return {
      port: server.port,
      targetOf: () => ({}),
      open() {
        const client = connect()
        clients.push(client)
        return redisLeases(client)
      },
      openForgetful: () => redisLeases(clients[0]!, { keepUnusedMs: 1000 }),
      names: async () => (await clients[0]!.keys('*')).map((key) => key.replace('hearsay:lease:', '')),
      async count() {
        return sumOf(await clients[0]!.info('stats'), /^total_commands_processed:(\d+)/gm)
      },
      async restart() {
        await server.stop()
        await server.start()
      },
      settled: () => untilItGivesLeases(durationMs),
      async stop() {
        for (const client of clients) client.disconnect()
        await server.stop()
      },
    }
  },
}

const sumOf = (text: string, pattern: RegExp): number =>
  Array.from(text.matchAll(pattern), ([, value]) => Number(value)).reduce((sum, value) => sum + value, 0)
