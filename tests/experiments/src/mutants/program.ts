/** Bundles the search program of a target with its mutants, and runs seeds in it. */
import { type ChildProcess, fork } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { rmSync } from 'node:fs'
import { normalize, resolve } from 'node:path'
import { build, type Plugin } from 'esbuild'
import { checkoutRoot } from '../../../released/sources.ts'
import { dismiss } from '../command-line/dismiss.ts'
import { locate, type Mutant, type Mutation, markedFiles, SWITCH_PRELUDE, withSwitches } from './mutant.ts'
import type { TrialRequest, TrialResponse } from './search.ts'
import type { Target } from './targets.ts'

/** Real-time limit for one seed. The slowest take a few seconds. */
const SEED_TIMEOUT_MS = 120_000

export interface Program {
  readonly target: Target
  readonly file: string
  readonly mutations: readonly Mutation[]
}

/** `aborted` is a timeout or a crash of the process. No invariant detected anything, so it is never a catch. */
export type Outcome =
  | { readonly kind: 'passed' }
  | { readonly kind: 'violated'; readonly seed: number; readonly checker: string; readonly what: string }
  | { readonly kind: 'aborted'; readonly seed: number; readonly what: string }

/** Builds the program, and deletes it after use. */
export async function withProgram<T>(target: Target, use: (program: Program) => Promise<T>): Promise<T> {
  const root = checkoutRoot()
  const files = target.sources.flatMap((folder) => markedFiles(resolve(root, folder)))
  const mutations = target.mutants
    .flatMap((mutant) => (mutant.fallback ? [mutant, { ...mutant, ...mutant.fallback }] : [mutant]))
    .map((mutant) => locate(files, mutant))
  const file = resolve(root, `tests/experiments/.build/mutants-${randomUUID()}.mjs`)
  await build({
    entryPoints: [resolve(root, 'tests/experiments/src', target.search)],
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node20',
    conditions: ['@hearsay/source'],
    banner: { js: SWITCH_PRELUDE },
    outfile: file,
    logLevel: 'warning',
    plugins: [switchesPlugin(mutations)],
  })
  try {
    return await use({ target, file, mutations })
  } finally {
    rmSync(file, { force: true })
  }
}

const switchesPlugin = (mutations: readonly Mutation[]): Plugin => ({
  name: 'mutations',
  setup(build) {
    build.onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const own = mutations.filter(({ file }) => file.path === normalize(path))
      return own[0] && { contents: withSwitches(own[0].file.source, own), loader: 'ts' }
    })
  },
})

/** Runs seeds in a child process, which is reused from one mutant to the next where possible. */
export class Runner {
  readonly #program: Program
  readonly #timeoutMs: number
  #child: ChildProcess | undefined

  constructor(program: Program, timeoutMs: number = SEED_TIMEOUT_MS) {
    this.#program = program
    this.#timeoutMs = timeoutMs
  }

  /** Runs a mutant, or else the unmodified code, until the first seed that does not pass. */
  async run(mutant: Mutant | undefined, seeds: Iterable<number>): Promise<Outcome> {
    const { file, mutations, target } = this.#program
    const isStatic = mutations.some(({ name, isStatic }) => isStatic && name === mutant?.name)
    const start = (...args: string[]): ChildProcess =>
      fork(file, args, { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] })
    if (!isStatic && (!this.#child?.connected || this.#child.killed)) this.#child = start()
    const child = isStatic ? start(mutant!.name) : this.#child!
    const request = { maxNodes: target.maxNodes, mutant: mutant?.name, invariant: mutant?.invariant }
    let outcome: Outcome = { kind: 'passed' }
    for (const seed of seeds) {
      outcome = await this.#trial(child, { ...request, seed })
      if (outcome.kind !== 'passed') break
    }
    if (isStatic || outcome.kind === 'aborted') dismiss(child)
    return outcome
  }

  stop(): void {
    if (this.#child) dismiss(this.#child)
  }

  #trial(child: ChildProcess, request: TrialRequest): Promise<Outcome> {
    const { seed } = request
    return new Promise((resolve) => {
      const settle = (outcome: Outcome): void => {
        clearTimeout(timer)
        child.off('message', onMessage).off('close', onClose)
        resolve(outcome)
      }
      const abort = (what: string): void => settle({ kind: 'aborted', seed, what })
      const onMessage = ({ violation }: TrialResponse): void =>
        settle(violation ? { kind: 'violated', seed, ...violation } : { kind: 'passed' })
      const onClose = (code: number | null, signal: string | null): void =>
        abort(`ended the process with status ${code ?? signal}`)
      const timer = setTimeout(() => abort(`timed out after ${this.#timeoutMs} ms`), this.#timeoutMs)
      child.on('message', onMessage).on('close', onClose).send(request)
    })
  }
}
