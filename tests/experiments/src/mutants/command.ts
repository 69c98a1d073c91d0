/** `npm run simulate -- mutants`: mutation testing. The invariants must catch each deliberately injected bug. */
import { fork } from 'node:child_process'
import { rmSync } from 'node:fs'
import { normalize } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { build, type Plugin } from 'esbuild'
import { clockMutants } from '../clocks/mutants.ts'
import { dismiss } from '../command-line/dismiss.ts'
import { UsageError } from '../command-line/usage-error.ts'
import { oneOf, wholeNumber } from '../command-line/values.ts'
import { deliveryMutants } from '../delivery/mutants.ts'
import { disseminationMutants } from '../dissemination/mutants.ts'
import { storeMutants } from '../kv/mutants.ts'
import { leaseMutants } from '../leases/mutants.ts'
import { messagingMutants } from '../messaging/mutants.ts'
import { nodeMutants } from '../nodes/mutants.ts'
import { relayMutants } from '../relays/mutants.ts'
import { shardingMutants } from '../sharding/mutants.ts'
import { tickMutants } from '../ticks/mutants.ts'
import { type Mutant, type MutatedFile, markedFiles, mutate } from './mutant.ts'
import { mutants } from './mutants.ts'
import type { SearchRequest, SearchResult } from './search.ts'

const usage = `npm run simulate -- mutants [options]
  --of WHAT     machine, store, dissemination, messaging, relays, leases, ticks, nodes, delivery, sharding or clocks (machine)
  --seeds N     runs within which each must be caught (300)
  --from S      the first seed (1)
  --nodes MAX   members at most (8)
  --only TEXT   those whose name contains this
  --workers W   at the same time (2)`

/** Real-time limit for one mutant. A mutant that times out counts as caught. */
const PATIENCE_MS = 600_000

interface Target {
  readonly mutants: readonly Mutant[]
  /** Source folders, relative to the root of the checkout. */
  readonly sources: readonly string[]
  /** Path of the search program, relative to the sources of the experiments. */
  readonly search: string
}

const targets = {
  machine: { mutants, sources: ['packages/membership/src'], search: 'mutants/member-search.ts' },
  store: { mutants: storeMutants, sources: ['packages/kv/src'], search: 'kv/mutant-search.ts' },
  dissemination: {
    mutants: disseminationMutants,
    sources: ['packages/kv/src'],
    search: 'dissemination/mutant-search.ts',
  },
  messaging: {
    mutants: messagingMutants,
    sources: ['packages/messaging/src'],
    search: 'messaging/mutant-search.ts',
  },
  relays: { mutants: relayMutants, sources: ['packages/messaging/src'], search: 'relays/mutant-search.ts' },
  leases: { mutants: leaseMutants, sources: ['packages/lease/src'], search: 'leases/mutant-search.ts' },
  ticks: { mutants: tickMutants, sources: ['packages/lease/src'], search: 'ticks/mutant-search.ts' },
  nodes: {
    mutants: nodeMutants,
    sources: ['packages/kv/src', 'packages/ring/src', 'packages/discovery/src'],
    search: 'nodes/mutant-search.ts',
  },
  delivery: { mutants: deliveryMutants, sources: ['packages/messaging/src'], search: 'delivery/mutant-search.ts' },
  sharding: { mutants: shardingMutants, sources: ['packages/sharding/src'], search: 'sharding/mutant-search.ts' },
  clocks: { mutants: clockMutants, sources: ['packages/kv/src'], search: 'clocks/mutant-search.ts' },
} as const satisfies Readonly<Record<string, Target>>

/** Number of programs built so far. */
let built = 0

interface Row {
  readonly name: string
  readonly result: SearchResult
}

/** Returns 0 if every mutant was caught and the unmodified code passed. */
export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      of: { type: 'string', default: 'machine' },
      seeds: { type: 'string', default: '300' },
      from: { type: 'string', default: '1' },
      nodes: { type: 'string', default: '8' },
      only: { type: 'string', default: '' },
      workers: { type: 'string', default: '2' },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help) {
    console.log(usage)
    return 0
  }
  const request: SearchRequest = {
    from: wholeNumber('from', values.from, 0),
    seeds: wholeNumber('seeds', values.seeds, 1),
    maxNodes: wholeNumber('nodes', values.nodes, 2),
  }
  const workers = wholeNumber('workers', values.workers, 1)
  const target: Target = targets[oneOf('of', values.of, Object.keys(targets) as (keyof typeof targets)[])]
  const wanted = target.mutants.filter(({ name }) => name.includes(values.only))
  if (wanted.length === 0) throw new UsageError(`--only: no mutant of the ${values.of} is called so`)
  // The unmodified code must pass the same search that catches the mutants.
  const queue: (Mutant | undefined)[] = [undefined, ...wanted]
  // This file runs from a bundle in a subfolder of the experiments.
  const files = target.sources.flatMap((folder) =>
    markedFiles(fileURLToPath(new URL(`../../../${folder}`, import.meta.url))),
  )
  const broken = new Map(wanted.map((mutant) => [mutant, mutate(files, mutant)]))
  const rows: Row[] = []
  const work = async (): Promise<void> => {
    while (queue.length > 0) {
      const mutant = queue.shift()
      const row = {
        name: mutant?.name ?? `none (the ${values.of} as it is)`,
        result: await searchFor(target, mutant && broken.get(mutant), { ...request, invariant: mutant?.invariant }),
      }
      rows.push(row)
      console.log(rowText(row))
    }
  }
  await Promise.all(Array.from({ length: workers }, work))
  const survivors = rows.filter(({ name, result }) => !result.caught && !name.startsWith('none'))
  const falseAlarms = rows.filter(({ name, result }) => result.caught && name.startsWith('none'))
  console.log(`\n${wanted.length - survivors.length} of ${wanted.length} mutants were caught`)
  for (const { name } of survivors) console.log(`survived: ${name}`)
  for (const { result } of falseAlarms)
    console.log(`the ${values.of} as it is broke ${result.caught?.checker}: ${result.caught?.what}`)
  return survivors.length + falseAlarms.length > 0 ? 1 : 0
}

function rowText({ name, result: { seeds, caught } }: Row): string {
  const outcome = caught ? `caught by ${caught.checker}` : 'not caught'
  return `${name.padEnd(48)} ${outcome.padEnd(34)} after ${seeds} seeds`
}

async function searchFor(target: Target, file: MutatedFile | undefined, request: SearchRequest): Promise<SearchResult> {
  const outfile = fileURLToPath(new URL(`mutant-${process.pid}-${++built}.mjs`, import.meta.url))
  await build({
    entryPoints: [fileURLToPath(new URL(`../src/${target.search}`, import.meta.url))],
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node20',
    conditions: ['@hearsay/source'],
    outfile,
    logLevel: 'warning',
    plugins: file ? [inPlaceOf(file)] : [],
  })
  try {
    return await ask(outfile, request)
  } finally {
    rmSync(outfile, { force: true })
  }
}

/** An esbuild plugin that substitutes the mutated source for the file on disk. */
const inPlaceOf = ({ path: changed, source }: MutatedFile): Plugin => ({
  name: 'mutation',
  setup(build) {
    build.onLoad({ filter: /\.ts$/ }, ({ path }) =>
      normalize(path) === normalize(changed) ? { contents: source, loader: 'ts' } : undefined,
    )
  },
})

function ask(file: string, request: SearchRequest): Promise<SearchResult> {
  const child = fork(file, [], { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] })
  return new Promise((resolve, reject) => {
    let result: SearchResult | undefined
    const timer = setTimeout(() => {
      result = { seeds: request.seeds, caught: { seed: request.from, checker: 'patience', what: 'it never ends' } }
      child.kill('SIGKILL')
    }, PATIENCE_MS)
    child.on('message', (message: SearchResult) => {
      result = message
      dismiss(child)
    })
    child.on('exit', (code) => {
      clearTimeout(timer)
      if (result) resolve(result)
      else reject(new Error(`a search ended with status ${code}`))
    })
    child.send(request)
  })
}
