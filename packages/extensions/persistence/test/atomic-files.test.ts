// A replaced file is always complete. The tests use real directories, and a writer that is killed at random moments.
import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { readdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import ts from 'typescript'
import { describe, expect, it } from 'vitest'
import { replaceFile } from '../src/atomic-files.ts'
import { nodeSystem as host } from '../src/system.ts'
import { newDirectory } from './directories.ts'

describe('atomic file replacement', () => {
  it.runIf(existsSync('/dev/full'))(
    'keeps the old file and removes the partial one when the disk is full',
    async () => {
      const path = join(await newDirectory(), 'file')
      await writeFile(path, 'old')
      // Every write to /dev/full fails as on a full disk.
      await symlink('/dev/full', `${path}.new`)
      // As root, `chmod` would follow the link, and change the mode of the device.
      await expect(replaceFile({ ...host.disk, chmod: undefined }, path, 'new')).rejects.toThrow(/^ENOSPC/)
      expect(await readFile(path, 'utf8')).toBe('old')
      expect(await readdir(join(path, '..'))).toEqual(['file'])
    },
  )

  it('leaves a complete old or new file whenever the writer is killed', async () => {
    const folder = await newDirectory()
    const path = join(folder, 'file')
    await replaceFile(host.disk, path, `0 ${'0'.repeat(300_000)}`)
    const script = await program(folder, path)
    for (let round = 0; round < 8; round++) {
      const writer = spawn(process.execPath, ['--input-type=module', '-e', script], {
        stdio: ['ignore', 'pipe', 'inherit'],
      })
      await new Promise((resolve) => writer.stdout.once('data', resolve))
      await new Promise((resolve) => setTimeout(resolve, Math.random() * 40))
      writer.kill('SIGKILL')
      await new Promise((resolve) => writer.once('exit', resolve))
      const [number, body] = (await readFile(path, 'utf8')).split(' ') as [string, string]
      expect(body).toBe(number.at(-1)!.repeat(300_000))
    }
  })
})

/** Builds a program that repeatedly replaces a file, with this package's code. */
async function program(folder: string, path: string): Promise<string> {
  for (const name of ['atomic-files', 'modes']) {
    const source = await readFile(join(import.meta.dirname, `../src/${name}.ts`), 'utf8')
    const { outputText } = ts.transpileModule(source, {
      compilerOptions: { module: ts.ModuleKind.ESNext, target: ts.ScriptTarget.ES2022 },
    })
    await writeFile(join(folder, `${name}.mjs`), outputText.replaceAll(".ts'", ".mjs'"))
  }
  return `
import { replaceFile } from ${JSON.stringify(pathToFileURL(join(folder, 'atomic-files.mjs')).href)}
import * as disk from 'node:fs/promises'
console.log('ready')
for (let n = 1; ; n++) await replaceFile(disk, ${JSON.stringify(path)}, n + ' ' + String(n % 10).repeat(300000))`
}
