// The person who publishes in release.mjs: an ordinary user at a terminal, whose account needs one-time passwords.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, copyFileSync, cpSync, mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer, request as forward } from 'node:http'
import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { run } from '@hearsay/bootstrap/commands.mjs'

/** @typedef {(script: string) => Promise<string>} Shell Resolves to the output, or rejects with it. */

const NOBODY = 65534
const ONE_TIME_PASSWORD = '123456'
const ANSWERS = { 'Username:': 'publisher', 'Password:': 'not-a-secret', 'Enter OTP:': ONE_TIME_PASSWORD }
/** The only programs on the PATH besides Node.js and npm. */
const SYSTEM_PROGRAMS = ['dirname', 'env', 'git', 'rm', 'script', 'sed', 'sh', 'sort', 'touch', 'uname']
const SHELL_TIMEOUT_MS = 900_000

/**
 * Unpacks an archive of HEAD, and returns the shell of a user without root, Go, pnpm, caches or credentials.
 *
 * @param {string} work
 * @param {string} checkout Its parent becomes the user's home directory.
 * @param {NodeJS.ProcessEnv} confined The result of `confinedTo`.
 * @returns {Shell}
 */
export function createPublisher(work, checkout, confined) {
  const home = join(checkout, '..')
  mkdirSync(checkout, { recursive: true })
  run('git', ['archive', '--output', join(work, 'hearsay.tar'), 'HEAD'], root)
  run('tar', ['-xf', join(work, 'hearsay.tar')], checkout)
  writeFileSync(join(home, '.gitconfig'), '[user]\nname = test\nemail = test@localhost\n')
  const settings = ['registry', 'proxy', 'https-proxy', 'noproxy', 'audit', 'update-notifier'].map(
    (key) => `${key}=${confined[`npm_config_${key.replace('-', '_')}`]}\n`,
  )
  writeFileSync(join(home, '.npmrc'), `${settings.join('')}progress=false\n`)
  const env = { HOME: home, PATH: createBin(home), SHELL: '/bin/sh', NO_COLOR: '1', TURBO_NO_UPDATE_NOTIFIER: '1' }
  const isRoot = process.getuid() === 0
  if (isRoot) {
    chmodSync(work, 0o755)
    run('chown', ['-hR', `${NOBODY}:${NOBODY}`, home], work)
  }
  return (script) => runInTerminal(script, { cwd: checkout, env, ...(isRoot && { uid: NOBODY, gid: NOBODY }) })
}

/** @param {string} home */
function createBin(home) {
  const locate = (name) => run('sh', ['-c', `command -v ${name}`], home).trim()
  const bin = join(home, 'bin')
  mkdirSync(bin)
  // Copies, because the originals may be in a folder that only root can read.
  copyFileSync(process.execPath, join(bin, 'node'))
  cpSync(join(realpathSync(locate('npm')), '../..'), join(home, 'npm'), { recursive: true })
  for (const name of ['npm', 'npx']) symlinkSync(join(home, `npm/bin/${name}-cli.js`), join(bin, name))
  for (const name of SYSTEM_PROGRAMS) symlinkSync(locate(name), join(bin, name))
  return bin
}

/**
 * Answers npm's prompts, which it shows only in a terminal.
 *
 * @param {string} script
 * @param {import('node:child_process').SpawnOptions} options
 */
async function runInTerminal(script, options) {
  const child = spawn('script', ['-qec', `set -e\n${script}`, '/dev/null'], { ...options, timeout: SHELL_TIMEOUT_MS })
  let output = ''
  let answeredUpTo = 0
  child.stdout.setEncoding('utf8').on('data', (chunk) => {
    output += chunk.replaceAll('\r', '')
    const prompt = Object.keys(ANSWERS).find((each) => output.includes(each, answeredUpTo))
    if (!prompt) return
    answeredUpTo = output.length
    child.stdin.write(`${ANSWERS[prompt]}\r`)
  })
  const [status, signal] = await once(child, 'close')
  if (status !== 0 || child.killed) throw new Error(`${script} ended with ${status ?? signal}\n${output}`)
  return output
}

/**
 * Calls `use` with the URL of a stand-in for npm's two-factor authentication, in front of the registry at `url`. It
 * refuses to publish until it has received one correct password.
 *
 * @param {string} url
 * @param {(url: string) => Promise<void>} use
 */
export async function withOneTimePasswords(url, use) {
  let isVerified = false
  const server = createServer((request, response) => {
    const { method, headers, url: path } = request
    isVerified ||= headers['npm-otp'] === ONE_TIME_PASSWORD
    if (method === 'PUT' && path.startsWith('/@hearsay') && !isVerified) {
      request.resume().on('end', () => response.writeHead(401, { 'www-authenticate': 'OTP' }).end('{}'))
      return
    }
    const upstream = forward(url, { method, headers, path, agent: false }, (reply) =>
      reply.pipe(response.writeHead(reply.statusCode, reply.headers)),
    )
    request.pipe(upstream).on('error', () => response.destroy())
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  try {
    await use(`http://127.0.0.1:${server.address().port}`)
  } finally {
    server.close()
  }
}
