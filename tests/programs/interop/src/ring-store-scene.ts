/** What the tests of rings in etcd and Consul share. */

import { parseConfig, problemLines } from '@hearsay/config'
import { type Daemon, runDaemon } from '@hearsay/daemon'
import { InstanceDesc, InstanceState, Ring, type RingOptions, type RingStore, ringDesc } from '@hearsay/ring'
import { fetchApi } from '@hearsay/test-kit/processes/http-api.ts'
import runFolder from '@hearsay/test-kit/processes/run-folder.ts'
import { afterAll, beforeAll, onTestFinished } from 'vitest'

export const KEY = 'collectors/ring'

/** Removes the folders of the servers after the tests of a file. */
export function useServerFolders(): void {
  let remove: (() => void) | undefined
  beforeAll(() => {
    remove = runFolder()
  })
  afterAll(() => remove?.())
}

export function closedAfterTest<T extends { close(): unknown }>(resource: T): T {
  onTestFinished(async () => void (await resource.close()))
  return resource
}

export const ringOn = (store: RingStore, id: string, options: Partial<RingOptions> = {}): Ring =>
  closedAfterTest(
    new Ring({
      key: KEY,
      store,
      instance: { id, address: '127.0.0.1:9095' },
      heartbeatPeriodMs: 1000,
      logger: false,
      ...options,
    }),
  )

export const idsIn = (ring: Pick<Ring, 'instances'>): string[] => ring.instances().map(({ id }) => id)

/** Writes an entry without a lifecycler. */
export function addInstance(store: RingStore, id: string, key = KEY): Promise<unknown> {
  const entry = new InstanceDesc({
    id,
    addr: '127.0.0.1:9095',
    state: InstanceState.ACTIVE,
    timestamp: Math.floor(Date.now() / 1000),
  })
  return store.update(key, ringDesc, (ring) => ring.with([[id, entry]]))
}

/** hearsayd under the profile `mimir` on free ports of loopback, with what it has logged. */
export async function startDaemon(
  ...flags: readonly string[]
): Promise<Daemon & { log(): string; get(path: string): Promise<string> }> {
  const loopback = ['-memberlist.bind-addr=127.0.0.1', '-memberlist.bind-port=0', '-server.http-listen-port=0']
  const request = parseConfig(['-profile=mimir', '-log.level=debug', ...loopback, ...flags])
  if (request.kind !== 'run')
    throw new Error(request.kind === 'invalid' ? problemLines(request.problems) : request.kind)
  let log = ''
  const write = (text: string): void => {
    log += text
  }
  const daemon = await runDaemon(request.config, { stdout: write, stderr: write })
  onTestFinished(() => daemon.stop())
  return { ...daemon, log: () => log, get: async (path) => (await fetchApi(daemon.ready.http + path)).text() }
}
