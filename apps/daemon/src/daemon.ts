/** The daemon: a node, its HTTP API, and its own instance in a hash ring. */

import { isIPv6 } from 'node:net'
import { type Config, nodeOptions, problemLines } from '@hearsay/config'
import {
  effectiveConfig,
  flagProblem,
  hostName,
  type KeySource,
  profileHint,
  warnIgnored,
  watchKeys,
  withOwnIdentity,
} from '@hearsay/config/internal'
import {
  createNode,
  type HearsayNode,
  type Logger,
  type NodeError,
  Readiness,
  type Ring,
  spreadMinimizingTokens,
} from '@hearsay/node'
import { droppable, isAccessDenied, nodeClock } from '@hearsay/runtime/internal'
import { type ApiServer, serveApi } from './api-server.ts'
import { isLoss, StartError } from './errors.ts'
import type { DaemonIo } from './io.ts'
import { createLogger } from './log.ts'
import { type RingStores, ringStoresOf } from './ring-stores.ts'

/** The JSON line that the daemon prints on stdout when it is ready. */
export interface ReadyLine {
  readonly ready: true
  readonly name: string
  readonly pid: number
  /** The advertised address, as `ip:port`. */
  readonly memberlist: string
  /** The bound HTTP address, as `http://ip:port`. */
  readonly http: string
  /** The file that holds the token of the HTTP API. Omitted if a generated token could not be saved. */
  readonly tokenFile?: string | undefined
  /** The address of the live page. With a generated token and a private `stdout`, it signs one browser in. */
  readonly page: string
}

/** A running daemon. */
export interface Daemon {
  readonly ready: ReadyLine
  readonly node: HearsayNode
  /** Rejects with a `StartError` if joining fails fatally. Otherwise it never settles. */
  readonly failed: Promise<never>
  /** Reloads the files of the encryption keys and of the API token. Problems are logged. */
  reload(): void
  /** Flushes pending changes, leaves the cluster and closes the servers. Idempotent. Rejects if writes are lost. */
  stop(): Promise<void>
}

/**
 * Starts the HTTP server and the node, and prints the ready line once the node is listening and has tried each seed
 * once. `/live` responds immediately; the other routes respond once the node has started. On failure, closes everything
 * and rejects with a `StartError`. So it does if `signal` aborts while it waits for the seeds.
 */
export async function runDaemon(requested: Config, io: DaemonIo, signal?: AbortSignal): Promise<Daemon> {
  let config = requested
  const { values } = config
  const log = loggerOf(config, io)
  let node: HearsayNode | undefined
  let instance: RingInstance | undefined
  let keySource: KeySource | undefined
  const { failed, onJoinFailed } = joinFailure(values['memberlist.abort-if-join-fails'])
  const http = await serveApi(() => node, config, log, {
    whyNotReady: () => instance?.whyNotReady(),
    config: () => effectiveConfig(config),
    editKeys: (change) => (keySource ? keySource.edit(change) : 'the daemon is still starting; repeat the command'),
  })
  const stores = ringStoresOf(config, log)
  try {
    config = await withOwnIdentity(config, log, signal)
    node = await (io.createNode ?? createNode)({
      ...nodeOptions(config, log),
      ...stores.nodeOptions,
      onJoinFailed,
      signal,
    })
    // The API calls `node.ring(key)` without options, which reuses the options that are set here.
    for (const { key, ...options } of config.rings) node.ring(key, options)
    instance = joinRing(node, stores, config, isNamedAfterHost(requested, config), log)
  } catch (error) {
    http.drain()
    await node?.close()
    stores.close()
    await http.close()
    throw error instanceof StartError ? error : startError(error)
  }
  const started = node
  const { name, address: memberlist } = started
  const ready: ReadyLine = {
    ready: true,
    name,
    pid: process.pid,
    memberlist,
    http: http.url,
    tokenFile: http.tokenFile,
    page: http.page(io.stdoutReader),
  }
  const members = node.members().length
  log.info('ready', { name, memberlist, http: http.url, profile: config.profile, members, joined: node.joined })
  io.stdout(`${JSON.stringify(ready)}\n`)
  io.notify?.('READY=1', `STATUS=${name} at ${memberlist}, ${http.url}`)
  keySource = watchKeys(config.keys, node, log)
  let stopping: Promise<void> | undefined
  return {
    ready,
    node,
    failed: instance ? droppable(Promise.race([failed, instance.failed])) : failed,
    reload() {
      keySource.reload()
      http.reloadToken()
    },
    stop() {
      if (!stopping) {
        keySource.stop()
        stores.beginShutdown()
        io.notify?.('STOPPING=1', 'STATUS=leaving the cluster')
      }
      stopping ??= stop(started, http, log).finally(stores.close)
      return stopping
    },
  }
}

/** Creates the logger for a configuration and logs the configuration's warnings. */
export function loggerOf(config: Config, { stderr, colour = false }: DaemonIo): Logger {
  const { values, lacksProfile } = config
  const { 'log.format': format, 'log.level': level, 'config.file': file } = values
  const log = createLogger({ format, level, write: stderr, colour })
  if (lacksProfile) log.warn(profileHint, { file, code: 'HEARSAY_PROFILE_MISSING' })
  for (const { message, code } of config.warnings ?? []) log.warn(message, { code })
  warnIgnored(config, log)
  return log
}

/**
 * Returns an `onJoinFailed` callback for the node, and a promise that rejects when the callback reports a fatal
 * failure.
 */
export function joinFailure(isFatal: boolean): {
  readonly failed: Promise<never>
  readonly onJoinFailed: (error: NodeError) => void
} {
  let fail = (_error: NodeError) => {}
  const failed = new Promise<never>((_, reject) => {
    if (isFatal) fail = (error) => reject(startError(error))
  })
  return { failed: droppable(failed), onJoinFailed: (error) => fail(error) }
}

async function stop(node: HearsayNode, http: ApiServer, log: Logger): Promise<void> {
  log.info('leaving', { name: node.name })
  http.drain()
  let loss: Error | undefined
  try {
    await node.leave()
  } catch (error) {
    if (isLoss(error)) loss = error
    else log.warn('could not leave the cluster gracefully', { error, code: 'HEARSAY_LEAVE_FAILED' })
    await node.close()
  }
  await http.close()
  log.info('stopped', { name: node.name })
  if (loss) throw loss
}

/** The daemon's instance in a ring. */
interface RingInstance {
  /** Returns the reason why the instance is not ready, or `undefined` if it is ready. */
  whyNotReady(): string | undefined
  /** Rejects with a `StartError` when the instance could not join the ring; otherwise stays pending. */
  readonly failed: Promise<never>
}

/**
 * Joins the ring named by `-ring.key` as an ingester does, or returns `undefined` if it is unset. `node.leave()` leaves
 * the ring.
 */
function joinRing(
  node: HearsayNode,
  stores: RingStores,
  config: Config,
  hasHostId: boolean,
  log: Logger,
): RingInstance | undefined {
  const { values } = config
  const key = values['ring.key']
  if (key === '') return undefined
  const ring = ownRing(node, key, config, hasHostId)
  const { id } = ring.instance
  const joining = stores.join(ring, {
    lifecycler: 'classic',
    tokens: values['ring.num-tokens'],
    joinAfterMs: values['ring.join-after'],
    observePeriodMs: values['ring.observe-period'],
    finalSleepMs: values['ring.final-sleep'],
    keepOnLeave: !values['ring.unregister-on-shutdown'],
    ...tokenGenerator(id, values),
  })
  const readiness = new Readiness({
    minReadyMs: values['ring.min-ready-duration'],
    checksRingHealth: values['ring.readiness-check-ring-health'],
  })
  const failed = new Promise<never>((_, reject) => {
    joining.then(
      () => log.info('joined the ring', { ring: key, instance: id }),
      (error: Error & { readonly code?: unknown }) => {
        // These errors only mean that the daemon was stopped before the instance had joined.
        if (error.code === 'NOT_JOINED' || error.code === 'CLOSED') return
        reject(new StartError('NODE_FAILED', `cannot join the ring ${key}: ${error.message}`, { cause: error }))
      },
    )
  })
  return {
    failed: droppable(failed),
    whyNotReady: () => readiness.whyNot(ring.view({ followsMembership: true }), id, nodeClock.now()),
  }
}

/**
 * Whether the instance id comes from the host name, as does a name that replaced the requested one. Spread-minimizing
 * tokens are computed from the id, so they cannot pass to another one.
 */
const isNamedAfterHost = (requested: Config, { values }: Config): boolean =>
  values['ring.instance-id'] === '' &&
  values['ring.token-generation-strategy'] === 'random' &&
  (values['memberlist.nodename'] === '' || values['memberlist.nodename'] !== requested.values['memberlist.nodename'])

function ownRing(node: HearsayNode, key: string, { values, given }: Config, hasHostId: boolean): Ring {
  const cut = node.address.lastIndexOf(':')
  const host = values['ring.instance-addr'] || node.address.slice(0, cut).replace(/^\[|\]$/g, '')
  const port = values['ring.instance-port'] || node.address.slice(cut + 1)
  // Daemons that share a port range share a host. Spread-minimizing tokens would take the port for the instance's
  // number.
  const sharesHost = given.has('memberlist.bind-port-range') && values['ring.token-generation-strategy'] === 'random'
  const hostId = sharesHost ? `${hostName()}-${node.address.slice(cut + 1)}` : hostName()
  const forgetAfter = values['ring.auto-forget-unhealthy-periods'] * values['ring.heartbeat-timeout']
  // Leave the factor unset by default, so that the live page infers it as `doctor` does. The ring's own default equals
  // the flag's.
  const replicationFactor = given.has('ring.replication-factor') ? values['ring.replication-factor'] : undefined
  const zone = values['ring.instance-availability-zone']
  if (zone !== '' && (replicationFactor ?? 1) > 1 && !given.has('ring.zone-awareness-enabled'))
    throw new StartError(
      'CONFIG_INVALID',
      "-ring.zone-awareness-enabled: is required with a zone and a replication factor above 1. Set it to true to place a key's replicas in different zones, or to false to ignore the zones",
    )
  return node.ring(key, {
    // Avoid `node.name` as the default: with a random suffix, a restarted daemon would not find its previous ring
    // entry.
    instanceId: values['ring.instance-id'] || values['memberlist.nodename'] || hostId,
    hasDefaultId: values['ring.instance-id'] === '',
    hasHostId,
    address: `${isIPv6(host) ? `[${host}]` : host}:${port}`,
    zone,
    isZoneOptional: true,
    replicationFactor,
    zoneAwareness: values['ring.zone-awareness-enabled'],
    excludedZones: values['ring.excluded-zones'],
    heartbeatPeriodMs: values['ring.heartbeat-period'],
    // Leave the timeout unset by default, because the API extends it for slow heartbeats only if none is configured.
    heartbeatTimeoutMs: given.has('ring.heartbeat-timeout') ? values['ring.heartbeat-timeout'] : undefined,
    // Override auto-forget only if the flag is set. The node's default has the same period, but spares instances of
    // other programs.
    ...(given.has('ring.auto-forget-unhealthy-periods') && {
      autoForgetAfterMs: forgetAfter || Number.POSITIVE_INFINITY,
    }),
    ...(values['ring.tokens-file-path'] === '' ? {} : { tokensFile: values['ring.tokens-file-path'] }),
  })
}

function tokenGenerator(id: string, values: Config['values']) {
  if (values['ring.token-generation-strategy'] === 'random') return {}
  const [zone, zones] = [values['ring.instance-availability-zone'], values['ring.spread-minimizing-zones']]
  const joinInOrder = values['ring.spread-minimizing-join-ring-in-order']
  try {
    return { generator: spreadMinimizingTokens(id, zone, zones, { joinInOrder }) }
  } catch (error) {
    throw new StartError('CONFIG_INVALID', `-ring.instance-id: ${(error as Error).message}`, { cause: error })
  }
}

/** Messages for transport errors, by error code. Each names the flag to change. */
const transportErrors: Readonly<Record<string, string>> = {
  ADDRESS_IN_USE: 'the port is in use; choose another one with -memberlist.bind-port (0 picks a free one)',
  ADDRESS_NOT_AVAILABLE: 'this machine has no such address; choose another one with -memberlist.bind-addr',
  PERMISSION_DENIED:
    'permission denied: the port is below 1024, or the system has reserved it; choose another one with -memberlist.bind-port',
  NO_ADVERTISABLE_ADDRESS:
    'this machine has no address in this IP family that other members could reach; listen on IPv4 and IPv6 with -memberlist.bind-addr=::',
}

/** Converts an error from `createNode` to a `StartError` whose message names the flag to change. */
export function startError(cause: unknown): StartError {
  const {
    code = '',
    message,
    address,
    problems,
  } = cause as Error & {
    readonly code?: string
    readonly address?: string
    readonly problems?: readonly { readonly path: string; readonly message: string }[]
  }
  if (code === 'CONFIG_INVALID' && problems)
    return new StartError('CONFIG_INVALID', problemLines(problems.map(flagProblem)).trimEnd(), { cause })
  // A permission model error already names the Node.js flag that fixes it, so keep its message.
  if (isAccessDenied((cause as Error).cause)) return new StartError('NODE_FAILED', message, { cause })
  let sentence = message ?? String(cause)
  if (code === 'DATA_DIR_UNUSABLE' || code === 'DATA_DIR_IN_USE')
    sentence = `-data-dir: ${message.replace(/^dataDir /, '')}; choose another directory`
  else if (code === 'DATA_DIR_FOREIGN') sentence = `-data-dir: ${message.replace(/^dataDir /, '')}`
  else if (code === 'NAME_IN_USE') sentence = `${message} with -memberlist.nodename`
  else if (transportErrors[code])
    sentence = `cannot listen for members${address === undefined ? '' : ` on ${address}`}: ${transportErrors[code]}`
  return new StartError('NODE_FAILED', sentence, { cause })
}
