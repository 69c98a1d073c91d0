/** A real Alertmanager: Debian's package `prometheus-alertmanager`. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { requirePrograms } from '@hearsay/test-kit/processes/debian-packages.mjs'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { PATIENCE_MS, waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { Agent } from './agent.ts'

/** Cluster status from `/api/v2/status`. */
export interface ClusterStatus {
  readonly name: string
  readonly status: string
  readonly peers: readonly { readonly name: string; readonly address: string }[]
}

export interface AlertmanagerOptions {
  readonly join?: string
  /** Webhook URL that is notified immediately for each alert name. Default: no notifications. */
  readonly webhook?: string
  readonly flags?: readonly string[]
}

export class Alertmanager extends Agent {
  readonly #url: string
  readonly #folder: string

  private constructor(address: string, web: string, folder: string, args: readonly string[]) {
    // Alertmanager logs all memberlist output at debug level, with memberlist's own level inside the message.
    super('prometheus-alertmanager', args, address, /level=(warn|error)|\[(WARN|ERR|ERROR)\]|panic/)
    this.#url = `http://${web}/api/v2`
    this.#folder = folder
  }

  /** Starts an Alertmanager on free loopback ports, and waits until it responds. */
  static async start({ join: peer, webhook, flags = [] }: AlertmanagerOptions = {}): Promise<Alertmanager> {
    requirePrograms({ 'prometheus-alertmanager': 'prometheus-alertmanager' })
    const address = `127.0.0.1:${await freePort()}`
    const web = `127.0.0.1:${await freePort()}`
    const folder = mkdtempSync(join(tmpdir(), 'hearsay-alertmanager-'))
    const route = { receiver: 'only', group_by: ['alertname'], group_wait: '0s' }
    const receivers = [{ name: 'only', webhook_configs: webhook === undefined ? [] : [{ url: webhook }] }]
    writeFileSync(join(folder, 'config.yml'), JSON.stringify({ route, receivers }))
    const alertmanager = new Alertmanager(address, web, folder, [
      `--config.file=${folder}/config.yml`,
      `--storage.path=${folder}`,
      `--web.listen-address=${web}`,
      `--cluster.listen-address=${address}`,
      // Debug level includes memberlist's messages in the log.
      '--log.level=debug',
      '--cluster.probe-interval=5s',
      '--cluster.probe-timeout=4s',
      ...flags,
      ...(peer === undefined ? [] : [`--cluster.peer=${peer}`]),
    ])
    await waitFor('the Alertmanager answers', () => alertmanager.status().catch(() => undefined), {
      timeoutMs: PATIENCE_MS,
      view: () => alertmanager.lines,
    })
    return alertmanager
  }

  async status(): Promise<ClusterStatus> {
    return (await this.#ask<{ cluster: ClusterStatus }>('status')).cluster
  }

  /** Comments of all silences. */
  async silences(): Promise<readonly string[]> {
    return (await this.#ask<readonly { comment: string }[]>('silences')).map(({ comment }) => comment)
  }

  async silence(comment: string): Promise<void> {
    const [startsAt, endsAt] = [0, 3_600_000].map((later) => new Date(Date.now() + later).toISOString())
    const matchers = [{ name: 'alertname', value: 'x', isRegex: false }]
    const body = JSON.stringify({ matchers, startsAt, endsAt, createdBy: 'interop', comment })
    await this.#ask('silences', { method: 'POST', body, headers: { 'content-type': 'application/json' } })
  }

  async alert(alertname: string): Promise<void> {
    const body = JSON.stringify([{ labels: { alertname } }])
    const response = await fetch(`${this.#url}/alerts`, {
      method: 'POST',
      body,
      headers: { 'content-type': 'application/json' },
    })
    if (!response.ok) throw new Error(`alerts: ${response.status} ${await response.text()}`)
  }

  /** The value of a metric. `name` includes the labels, if there are any. */
  async metric(name: string): Promise<number> {
    const text = await (await fetch(new URL('/metrics', this.#url))).text()
    return Number(new RegExp(`^${name} (.*)$`, 'm').exec(text)?.[1])
  }

  override async kill(): Promise<void> {
    await super.kill()
    rmSync(this.#folder, { recursive: true, force: true })
  }

  async #ask<T>(path: string, init?: RequestInit): Promise<T> {
    const response = await fetch(`${this.#url}/${path}`, init)
    if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`)
    return (await response.json()) as T
  }
}
