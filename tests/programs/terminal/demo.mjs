// Drives the demo in a terminal: sets a value, kills a member, partitions and heals the network, and checks that Ctrl-C
// leaves no process behind. Then checks the tour's output, and a pipe that closes early. Needs util-linux's `script`
// for the pseudo-terminal. Ends with "N passed, N failed".

import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { root } from '@hearsay/bootstrap/checkout.mjs'

const bundle = join(root, 'apps', 'demo', 'bundle')
const PATIENCE_MS = 120_000

const terminal = spawn('script', ['-qfec', 'stty cols 80 rows 24; exec npm run -s demo', '/dev/null'], {
  cwd: root,
  env: { ...process.env, TERM: 'xterm-256color' },
  stdio: ['pipe', 'pipe', 'inherit'],
})
let drawn = ''
terminal.stdout.setEncoding('utf8').on('data', (text) => {
  drawn += text
})
const ended = new Promise((resolve) => terminal.once('exit', resolve))
let passed = 0
let failed = 0

/** Returns the current contents of the screen. */
const picture = () => stripVTControlCharacters(drawn.slice(drawn.lastIndexOf('\x1b[H'))).replaceAll('\r', '')

async function see(what, pattern) {
  const until = Date.now() + PATIENCE_MS
  while (!pattern.test(picture()) && Date.now() < until) await new Promise((resolve) => setTimeout(resolve, 50))
  check(what, pattern.test(picture()))
}

function check(what, isSo) {
  console.log(`${isSo ? 'ok  ' : 'FAIL'} ${what}`)
  if (isSo) passed++
  else {
    failed++
    console.log(picture())
  }
}

const press = (key) => terminal.stdin.write(key)

await see('five members see each other', /5 members.*\n(.*\n)*?(.*running.*● ● ● ●\n){5}/)
press('v')
await see('a value reaches all members', /\d\d:\d\d:\d\d +all members have colour = \w+ after/)
press('k')
await see('a killed member is found dead', /all members have declared ada dead after/)
press('p')
await see('a cut network separates them', /each side has declared the other dead after/)
press('h')
await see('they find each other again', /the cluster has merged again after/)
const widest = Math.max(
  ...picture()
    .split('\n')
    .map((line) => line.length),
)
check('no line is wider than the terminal', widest <= 80)
press('\x03')
check('Ctrl-C ends it with status 0', (await ended) === 0)
const members = () =>
  execFileSync('ps', ['-eo', 'args'], { encoding: 'utf8' })
    .split('\n')
    .filter((line) => line.includes(join(bundle, 'member.js')))
/** The member processes may take a moment to exit. */
async function haveMembersExited() {
  for (let rounds = 0; rounds < 200 && members().length > 0; rounds++)
    await new Promise((resolve) => setTimeout(resolve, 50))
  return members().length === 0
}
check('no member process is left', await haveMembersExited())

// With pipefail, the status is the demo's. The members share its standard error, so a leaked one runs into the timeout.
const piped = spawnSync('bash', ['-o', 'pipefail', '-c', 'npm run -s demo | head -n 1'], {
  cwd: root,
  encoding: 'utf8',
  timeout: PATIENCE_MS,
})
drawn = `\x1b[H${piped.stdout}${piped.stderr}`
check('piped into head, it exits with status 0 and prints no error', piped.status === 0 && piped.stderr === '')
check('piped into head, it leaves no member process', !piped.error && (await haveMembersExited()))

function runTour(...flags) {
  const result = spawnSync('npm', ['run', '-s', 'demo', '--', '--once', ...flags], { cwd: root, encoding: 'utf8' })
  drawn = `\x1b[H${result.stdout}${result.stderr}`
  return result
}

/** Resolves with the first chapter of a tour with these flags. */
async function firstChapter(...flags) {
  const child = spawn(process.execPath, [join(bundle, 'demo.js'), '--once', ...flags], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  drawn = '\x1b[H'
  for await (const text of child.stdout.setEncoding('utf8')) {
    drawn += text
    if (drawn.includes('the whole ring') && drawn.includes('\n2. ')) child.kill()
  }
  return drawn
}

const withoutGossip = '-memberlist.gossip-interval=0'
const pushPull = await firstChapter(withoutGossip, '-memberlist.pullpush-interval=500ms')
check('without gossip, a change arrives by push/pull', pushPull.match(/has it by push\/pull/g)?.length === 5)
check(
  'with both off, it does not arrive',
  /● ○ ○ ○ ○ ○ +the change has not arrived/.test(await firstChapter(withoutGossip)),
)
check('an invalid setting exits with status 2', runTour('-memberlist.gossip-interval=soon').status === 2)

const tour = runTour()
const chapters = tour.stdout.match(/^\d\. .*/gm) ?? []
const shows = (what, pattern) => check(what, pattern.test(tour.stdout))
check('the tour exits with status 0', tour.status === 0)
shows(
  'a change spreads by gossip',
  /(has it by gossip in round \d.*\n.*){5}difference has \d{3} bytes, and the whole ring \d,\d{3}/,
)
shows('one push/pull repairs a member', /● ● ● ● ● ○ +finn's packets.*\n +● ● ● ● ● ● +finn is equal after 1 push/)
shows('the sides differ, and then merge', /● ● ● ○ ○ ○.*\n +○ ○ ○ ● ● ●.*(\n +● ● ● ● ● ●.*){2}/)
shows('indirect pings bridge a broken link', /both are still alive: [1-9]\d* indirect pings/)
shows('the default uses connections', /(has it over a connection.*\n.*){5}\n.*s in chapter 1, .*s by default/)
shows(
  'a store hands keys over, and loses none',
  /takes over finn's copy of \w+.*\n +([1-9]\d*) of \1 acknowledged.* 0 are lost/,
)
check('its chapters are numbered in order', chapters.map((title) => title[0]).join('') === '12345678')
check('it prints durations with units', /declared dan dead after [\d.]+ m?s/.test(tour.stdout))
check('it prints no field names', !/\b[a-z]+[A-Z]\w*|undefined/.test(tour.stdout))
console.log(`${passed} passed, ${failed} failed`)
process.exit(failed === 0 ? 0 : 1)
