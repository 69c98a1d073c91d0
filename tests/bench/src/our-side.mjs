// The hearsay side of the benchmarks, run as bundled JavaScript as users receive it.

import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from 'esbuild'
import { startChild } from './processes/child.mjs'

const folder = join(import.meta.dirname, '..', '.build')
const entries = {
  items: 'items.ts',
  node: 'processes/node.ts',
  traffic: 'processes/traffic.ts',
  largeState: 'processes/large-state.ts',
  ringStores: 'processes/ring-stores.ts',
  deletionLog: 'processes/deletion-log.ts',
  handoverMember: 'handover/member.ts',
  handoverSqlite: 'handover/sqlite-member.ts',
  handoverSocket: 'handover/socket.ts',
  mapMember: 'map/member.ts',
}

/** Bundles the benchmarks, and returns the items and the function that times them. */
export async function ourSide() {
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder)
  await build({
    entryPoints: Object.entries(entries).map(([out, source]) => ({ in: join(import.meta.dirname, source), out })),
    outdir: folder,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    logLevel: 'silent',
  })
  return import(pathToFileURL(join(folder, 'items.mjs')).href)
}

/** Starts one of the bundled entry points as a process. Call {@link ourSide} first. */
export const startOurs = (name, { flags = [], ...options } = {}) =>
  startChild(process.execPath, [...flags, join(folder, `${name}.mjs`)], options)
