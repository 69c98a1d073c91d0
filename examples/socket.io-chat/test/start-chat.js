// Bundles the chat from the current sources, and runs it as a user does.
import { execFileSync, spawn } from 'node:child_process'
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'

const home = join(import.meta.dirname, '..')

/** Resolves with both servers, as `{ name, url, pid }`, and a function that stops them. */
export async function startChat() {
  const bundle = join(home, 'node_modules', '.cache', `bundle-${process.pid}`)
  const tsup = join(home, 'node_modules', 'tsup', 'dist', 'cli-default.js')
  execFileSync(process.execPath, [tsup, '--config', 'tsup.bundle.js', '--out-dir', bundle, '--silent'], { cwd: home })
  cpSync(join(home, 'src', 'page.html'), join(bundle, 'page.html'))
  const child = spawn(process.execPath, [join(bundle, 'start.js'), '--any-port'])
  const ended = new Promise((resolve) => child.once('exit', resolve))
  let output = ''
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk) => {
      output += chunk
    })
  const servers = await new Promise((resolve, reject) => {
    child.once('exit', () => reject(new Error(output)))
    child.stdout.on('data', () => {
      const found = Array.from(output.matchAll(/^(\w+): (http\S+) \(process (\d+)\)$/gm))
      if (found.length === 2) resolve(found.map(([, name, url, pid]) => ({ name, url, pid: Number(pid) })))
    })
  })
  const end = async () => {
    child.kill('SIGTERM')
    await ended
    rmSync(bundle, { recursive: true, force: true })
  }
  return { servers, end }
}
