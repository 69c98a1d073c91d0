import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { TOKEN_FILE } from '@hearsay/test-kit/processes/http-api.ts'

/** A running `hearsayd` process. */
export interface Daemon {
  /** The gossip address, as `ip:port`. */
  readonly memberlist: string
  readonly http: string
  readonly process: ChildProcess
  /** Returns the number of the daemon's probes that timed out. */
  lostProbes(): Promise<number>
  /** Returns the CPU time used so far, in whole seconds. */
  cpuSeconds(): number
}

/** Starts the bundle of this checkout on loopback. */
export async function startDaemon(script: string): Promise<Daemon> {
  const flags = ['-memberlist.bind-addr=127.0.0.1', '-memberlist.bind-port=0', '-server.http-listen-port=0']
  const child = spawn(
    process.execPath,
    [script, '-memberlist.nodename=daemon', `-server.api-token-file=${TOKEN_FILE}`, ...flags],
    {
      stdio: ['ignore', 'pipe', 'ignore'],
    },
  )
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  const { value, done } = await lines.next()
  if (done) throw new Error(`hearsayd ended with ${child.exitCode}`)
  const { memberlist, http } = JSON.parse(value) as { readonly memberlist: string; readonly http: string }
  const lostProbes = async (): Promise<number> => {
    const text = await (await fetch(`${http}/metrics`)).text()
    return Number(/^hearsay_messages_sent_total\{type="indirect-ping"\} (\d+)/m.exec(text)?.[1] ?? 0)
  }
  const cpuSeconds = (): number =>
    execFileSync('ps', ['-o', 'time=', '-p', String(child.pid)], { encoding: 'utf8' })
      .trim()
      .split(/[-:]/)
      .reduce((total, part) => total * 60 + Number(part), 0)
  return { memberlist, http, process: child, lostProbes, cpuSeconds }
}
