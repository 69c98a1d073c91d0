// Goal: each ```ts sample of the release runs with the current packages, and one that an intended break affects fails
// with that break's error until its upgrade step is applied. A ```js sample is a fragment, needs a server or runs until
// it is stopped, so it is only type-checked, by types.sim.test.ts.
import { execFile } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { bundling } from '@hearsay/docs/test/bundling.ts'
import { build } from 'esbuild'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { BREAKS } from '../breaks.ts'
import { FOLDER } from './extract.ts'
import { releasedSamples, SAMPLES } from './samples.ts'

// One sample sends a packet to the default gossip port, where a real member may be listening. It goes to this socket
// instead.
const sink = createSocket('udp4')
beforeAll(async () => {
  await once(sink.bind(0, '127.0.0.1'), 'listening')
})
afterAll(() => void sink.close())
const sendingToSink = (code: string): string =>
  code.replace(", 7946, '127.0.0.1')", `, ${sink.address().port}, '127.0.0.1')`)

const folder = join(FOLDER, 'programs')
const programs = SAMPLES.filter(({ file }) => file.endsWith('.ts'))
const outdated = BREAKS.flatMap(({ changeset, error, edits = [] }) =>
  [...new Set(edits.map(({ file }) => file))]
    .flatMap(releasedSamples)
    .filter(
      ({ page, file, code }) =>
        file.endsWith('.ts') && edits.some((edit) => edit.file === page && code.includes(edit.before)),
    )
    .map((sample) => ({ ...sample, file: `${changeset}-${sample.file}`, changeset, error })),
)

// The programs share their chunks, so that the packages are compiled only once.
beforeAll(async () => {
  const all = [...programs, ...outdated]
  mkdirSync(folder, { recursive: true })
  for (const { file, code } of all) writeFileSync(join(folder, file), sendingToSink(code))
  await bundle(programs)
})

function bundle(samples: readonly { readonly file: string }[]): Promise<unknown> {
  const entryPoints = samples.map(({ file }) => ({ in: join(folder, file), out: file }))
  return build({
    ...bundling,
    entryPoints,
    splitting: true,
    outdir: join(folder, 'bundle'),
    chunkNames: `${samples[0]!.file}-[hash]`,
    logLevel: 'silent',
  })
}

function run(file: string): Promise<string> {
  const options = { cwd: folder, timeout: 250_000, killSignal: 'SIGKILL' } as const
  return promisify(execFile)(process.execPath, [`bundle/${file}.js`], options).then(() => 'status 0', String)
}

it.concurrent.each(programs)('$title runs', async ({ file }) => {
  expect(await run(file)).toBe('status 0')
})

it.concurrent.each(outdated)('$title fails without the upgrade step of $changeset', async ({ file, error }) => {
  // A sample that imports a removed name already fails to bundle.
  expect(await bundle([{ file }]).then(() => run(file), String)).toMatch(error!)
})
