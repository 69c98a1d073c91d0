/** Bundles a program with its mutants, and runs cases in it. */
import { type ChildProcess, fork } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { rmSync } from 'node:fs'
import { normalize, resolve } from 'node:path'
import { checkoutRoot } from '@hearsay/test-kit/releases.ts'
import { build, type Plugin } from 'esbuild'
import { dismiss } from '../command-line/dismiss.ts'
import { locate, type MarkedFile, type Mutation, SWITCH_PRELUDE, type Switch, withSwitches } from './mutant.ts'
import type { TrialRequest, TrialResponse } from './serve.ts'

/** Real-time limit for one seed. The slowest take a few seconds. */
const SEED_TIMEOUT_MS = 120_000

export interface ProgramSource {
  /** Path of the entry point, relative to the sources of the experiments. */
  readonly entry: string
  readonly files: readonly MarkedFile[]
  readonly switches: readonly Switch[]
}

export interface Program {
  readonly file: string
  readonly mutations: readonly Mutation[]
}

/** `aborted` is a timeout or a crash of the process. No invariant detected anything, so it is never a catch. */
export type Outcome = TrialResponse | { readonly aborted: string }

/** Builds the program, and deletes it after use. */
export async function withProgram<T>(
  { entry, files, switches }: ProgramSource,
  use: (program: Program) => Promise<T>,
): Promise<T> {
  const root = checkoutRoot()
  const mutations = switches.map((each) => locate(files, each))
  const file = resolve(root, `tests/simulations/random/.build/mutants-${randomUUID()}.mjs`)
  await build({
    entryPoints: [resolve(root, 'tests/simulations/random/src', entry)],
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    banner: { js: SWITCH_PRELUDE },
    outfile: file,
    logLevel: 'warning',
    plugins: [switchesPlugin(mutations)],
  })
  try {
    return await use({ file, mutations })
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

/** Runs cases in a child process, which is reused from one mutant to the next where possible. */
export class Runner {
  readonly #program: Program
  readonly #timeoutMs: number
  #child: ChildProcess | undefined

  constructor(program: Program, timeoutMs: number = SEED_TIMEOUT_MS) {
    this.#program = program
    this.#timeoutMs = timeoutMs
  }

  async run(request: TrialRequest): Promise<Outcome> {
    const { file, mutations } = this.#program
    const isStatic = mutations.some(({ name, isStatic }) => isStatic && name === request.mutant)
    const start = (...args: string[]): ChildProcess =>
      fork(file, args, { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] })
    if (!isStatic && (!this.#child?.connected || this.#child.killed)) this.#child = start()
    const child = isStatic ? start(request.mutant!) : this.#child!
    const outcome = await this.#trial(child, request)
    if (isStatic || 'aborted' in outcome) dismiss(child)
    return outcome
  }

  stop(): void {
    if (this.#child) dismiss(this.#child)
  }

  #trial(child: ChildProcess, request: TrialRequest): Promise<Outcome> {
    return new Promise((resolve) => {
      const settle = (outcome: Outcome): void => {
        clearTimeout(timer)
        child.off('message', settle).off('close', onClose)
        resolve(outcome)
      }
      const abort = (what: string): void => settle({ aborted: what })
      const onClose = (code: number | null, signal: string | null): void =>
        abort(`ended the process with status ${code ?? signal}`)
      const timer = setTimeout(() => abort(`timed out after ${this.#timeoutMs} ms`), this.#timeoutMs)
      child.on('message', settle).on('close', onClose).send(request)
    })
  }
}
