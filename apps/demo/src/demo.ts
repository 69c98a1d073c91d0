/**
 * `npm run demo`. In a terminal, it runs an interactive cluster. With `--tour`, `--once` or `--json`, or without a
 * terminal, it runs a scripted tour. The tour's cluster then keeps running until Ctrl-C, unless `--once` is given.
 */
import { randomBytes } from 'node:crypto'
import { isIP } from 'node:net'
import { parseArgs } from 'node:util'
import { MAX_NODES } from './cluster.ts'
import { Controller } from './controller.ts'
import { jsonPrinter, textPrinter } from './output.ts'
import { servePage } from './page/server.ts'
import { readSettings, settingFlags } from './settings.ts'
import { runInTerminal } from './terminal.ts'
import { runTour } from './tour/tour.ts'

const usage = `npm run demo -- [--nodes N] [--host IP] [--tour] [--once] [--json] [SETTINGS]

In a terminal: runs a cluster with one process per member, and prints the link to its page.
Use the page or the keys to kill, stop, stall or add members, partition the network, and change the ring.

  --nodes N   initial number of members, 1 to ${MAX_NODES} (default 5)
  --host IP   address of this machine on which to serve the page, as for a phone (default 127.0.0.1)
  --tour      run an eight-chapter tour instead (implied by --once, --json or no terminal)
  --once      exit after the tour, with status 0 if all members agree and no write is lost, else 1
  --json      print one JSON object per line
  --help      show this help

Settings, as in hearsayd. In the tour, they apply to the first chapter.

  --memberlist.replication=direct|gossip    default: gossip in the tour or with a setting below, else direct
  --memberlist.gossip-interval=DURATION     default 200ms, in the tour 2s; 0: never
  --memberlist.gossip-nodes=N               default 3, in the tour 1
  --memberlist.pullpush-interval=DURATION   default 10s, in the tour 0; 0: never
`

// The members exit when this process does. A closed pipe, as in `npm run demo | head`, is not a failure.
process.stdout.on('error', ({ code }: NodeJS.ErrnoException) => {
  if (code !== 'EPIPE') process.stderr.write(`demo: the output could not be written (${code})\n`)
  process.exit(code === 'EPIPE' ? process.exitCode : 1)
})

const options = parse()
const { stdin, stdout } = process
const hasColours = stdout.isTTY === true && !process.env.NO_COLOR
if (!options.isTour) {
  const access = { host: options.host, apiToken: randomBytes(12).toString('base64url') }
  const controller = new Controller(options.settings, access)
  const page = await servePage(controller, access).catch(({ code }: NodeJS.ErrnoException) => {
    process.stderr.write(`demo: cannot listen on ${access.host} (${code}); pass --host an address of this machine\n`)
    process.exit(1)
  })
  void controller.start(options.nodes)
  await runInTerminal({ controller, page, input: stdin, output: stdout, hasColours })
  stdout.write('Stopping all members …\n')
  await controller.close()
  process.exit()
}

const write = (line: string): void => {
  stdout.write(`${line}\n`)
}
const printer = options.json ? jsonPrinter(write) : textPrinter(write, hasColours)

try {
  const { members, hasPassed, page } = await runTour(printer, options.settings)
  process.exitCode = hasPassed ? 0 : 1
  if (!options.once) {
    printer.chapter('The cluster keeps running', `${page ? `Live page: ${page}   ` : ''}Press Ctrl-C to stop.`)
    members[0]?.on('member', ({ event, name }) =>
      printer.event({ chapter: 'running', what: `${members[0]!.name} reports: ${event} ${name}` }),
    )
    await new Promise<void>((resolve) => {
      for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => resolve())
    })
  }
  await Promise.all(members.map((member) => member.end()))
} catch (error) {
  process.stderr.write(`demo: ${error instanceof Error ? error.message : String(error)}\n`)
  process.exitCode = 1
}
process.exit()

function parse() {
  try {
    const { values } = parseArgs({
      // The daemon's flags have a single dash, which parseArgs reserves for one-letter options.
      args: process.argv.slice(2).map((arg) => arg.replace(/^-(?=memberlist\.)/, '--')),
      options: {
        ...Object.fromEntries(settingFlags.map((name) => [name, { type: 'string' } as const])),
        nodes: { type: 'string', default: '5' },
        host: { type: 'string', default: '127.0.0.1' },
        tour: { type: 'boolean', default: false },
        /** Alias of `--tour`. */
        story: { type: 'boolean', default: false },
        once: { type: 'boolean', default: false },
        json: { type: 'boolean', default: false },
        help: { type: 'boolean', default: false },
      },
    })
    const { once, json, tour, story, host } = values
    const nodes = Number(values.nodes)
    if (!(Number.isInteger(nodes) && nodes >= 1 && nodes <= MAX_NODES))
      throw new Error(`--nodes must be an integer from 1 to ${MAX_NODES}, got ${values.nodes}`)
    if (isIP(host) === 0) throw new Error(`--host must be an IP address of this machine, got ${host}`)
    if (values.help) {
      process.stdout.write(usage)
      process.exit(0)
    }
    const isTour = tour || story || once || json || !(process.stdin.isTTY && process.stdout.isTTY)
    return { once, json, nodes, host, isTour, settings: readSettings(values, isTour) }
  } catch (error) {
    process.stderr.write(`demo: ${error instanceof Error ? error.message : String(error)}\n\n${usage}`)
    process.exit(2)
  }
}
