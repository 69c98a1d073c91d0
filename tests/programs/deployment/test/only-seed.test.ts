// Goal: the README's counter survives a restart of the only seed, and then of the other replica.
// Method: the README's server as real processes on loopback, with default names.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { freeRange } from '@hearsay/test-kit/processes/ports.ts'
import { build } from 'esbuild'
import { expect, it } from 'vitest'

const readme = readFileSync(join(import.meta.dirname, '../../../../README.md'), 'utf8')
const server = /^\/\/ server\.mjs\n(.*?)^```$/ms.exec(readme)![1]!

/** Bundles the server, which then starts several times faster than from the sources. */
async function bundleServer(): Promise<string> {
  const { outputFiles } = await build({
    stdin: { contents: server, resolveDir: import.meta.dirname },
    bundle: true,
    write: false,
    platform: 'node',
    format: 'esm',
    conditions: ['@hearsay/source'],
    banner: { js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" },
  })
  return outputFiles[0]!.text
}

it('the counter survives a restart of the only seed, and then of the other replica', async ({ onTestFinished }) => {
  const { first } = await freeRange(4)
  const bundle = await bundleServer()
  let warnings = ''
  async function start(index: number) {
    const port = first + 2 + index
    // A command line cannot give the ports without a name.
    const program = `process.argv = ['', '', undefined, ${port}, ${first + index}]\n${bundle}`
    const child = spawn(process.execPath, ['--input-type=module'], {
      env: { ...process.env, HOST: '127.0.0.1', SEEDS: `127.0.0.1:${first}` },
    })
    onTestFinished(() => void child.kill('SIGKILL'))
    child.stdin.end(program)
    child.stderr.on('data', (text) => (warnings += text))
    const closed = once(child, 'close')
    await Promise.race([once(child.stdout, 'data'), closed])
    expect(child.exitCode, warnings).toBeNull()
    return {
      view: async () => (await fetch(`http://127.0.0.1:${port}/cats`, { headers: { connection: 'close' } })).json(),
      async stop() {
        child.kill('SIGTERM')
        expect(await closed).toEqual([0, null])
      },
    }
  }
  const seed = await start(0)
  const other = await start(1)
  expect(await other.view()).toMatchObject({ views: 1 })
  await seed.stop()
  await start(0)
  await other.stop()
  expect(await (await start(1)).view()).toMatchObject({ views: 2 })
  expect(warnings).not.toContain('HEARSAY_')
})
