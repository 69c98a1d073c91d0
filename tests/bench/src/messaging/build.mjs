// Bundles the benchmark processes to JavaScript, as users would run them, with the installed third-party libraries.

import { rmSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { build } from 'esbuild'
import { startChild, startInOwnNetwork } from '../processes/child.mjs'

const folder = join(import.meta.dirname, '..', '..', '.build', 'messaging')

/** Bundles all processes; {@link startProcess} starts them. */
export function buildProcesses() {
  const names = ['messenger', 'objects', 'members', 'socket-io', 'prober', 'crowd']
  const entryPoints = names.map((name) => join(import.meta.dirname, 'processes', `${name}.ts`))
  // With splitting, a process loads only the libraries of the system that it runs.
  return bundle({ entryPoints, outdir: folder, splitting: true })
}

/** Replaces `outdir` with one unminified bundle for each entry point. `options` are esbuild's. */
export async function bundle(options) {
  rmSync(options.outdir, { recursive: true, force: true })
  await build({
    ...options,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    external: [
      'connect-redis',
      'express',
      'express-session',
      'redis',
      'nats',
      'moleculer',
      'undici',
      'ioredis',
      'pg',
      'socket.io',
      '@socket.io/redis-adapter',
      'ws',
      'yjs',
    ],
    banner: { js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" },
    logLevel: 'silent',
  })
}

/**
 * Starts a bundled process by name. With `ownNetwork` it runs in a network namespace that has only a loopback device.
 * With `profile` it writes a CPU profile to that path, plus `.cpuprofile`, when it exits.
 */
export function startProcess(name, { ownNetwork = false, profile, env } = {}) {
  const args = [...profileFlags(profile), join(folder, `${name}.mjs`)]
  return (ownNetwork ? startInOwnNetwork : startChild)(process.execPath, args, { env })
}

/** Node's flags for writing a CPU profile to `path`, plus `.cpuprofile`. Without a path there are none. */
export const profileFlags = (path) =>
  path ? ['--cpu-prof', `--cpu-prof-dir=${dirname(path)}`, `--cpu-prof-name=${basename(path)}.cpuprofile`] : []
