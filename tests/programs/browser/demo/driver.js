// Runs the demo with its one command in a pseudo-terminal, which needs util-linux's `script`.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { stripVTControlCharacters } from 'node:util'
import { root } from '@hearsay/bootstrap/checkout.mjs'

export const DESKTOP = { viewport: { width: 1280, height: 800 } }
export const PHONE = { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true }

export async function startDemo(flags) {
  const command = `stty cols 80 rows 24; exec npm run -s demo -- ${flags}`
  const child = spawn('script', ['-qfec', command, '/dev/null'], { cwd: root, stdio: ['pipe', 'pipe', 'inherit'] })
  const closed = once(child, 'close')
  let output = ''
  child.stdout.setEncoding('utf8').on('data', (text) => (output += text))
  // A key may be pressed after the demo has ended.
  child.stdin.on('error', () => {})
  const link = () => /Open (http\S+)\s/.exec(stripVTControlCharacters(output))?.[1]
  for (; !link(); await sleep(50)) if (child.exitCode !== null) throw new Error(output)
  return {
    link: link(),
    screen: () => stripVTControlCharacters(output.slice(output.lastIndexOf('\x1b[H'))),
    press: (key) => child.stdin.write(key),
    /** Resolves with the exit code. */
    async stop() {
      child.stdin.write('q')
      return (await closed)[0]
    },
  }
}
