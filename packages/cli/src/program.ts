/** `hearsay`: its commands and options, from the arguments to the exit status. */

import type { Environment } from '@hearsay/config'
import { profileNames, readToken } from '@hearsay/config/internal'
import { Argument, Command, CommanderError, Option } from 'commander'
import {
  followEvents,
  keyActions,
  keys,
  kvDelete,
  kvGet,
  kvList,
  kvPut,
  kvWatch,
  type LookupOptions,
  lookup,
  members,
  type PutOptions,
  pastEvents,
  ringList,
  ringShow,
} from './api-commands.ts'
import { Client } from './client.ts'
import { complete, shellScripts, shells } from './completion.ts'
import { type ConnectionFlags, connectionOf } from './connection.ts'
import { type DecodeFlags, decode } from './decode.ts'
import { type DoctorFlags, doctor } from './doctor/doctor.ts'
import { forget, forgetThroughDaemon, forgottenText } from './doctor/forget.ts'
import { CommandError, exitCodes } from './errors.ts'
import { observeCommand } from './observe.ts'
import { jsonLine, type View } from './output.ts'
import { randomKey, readStdin } from './system.ts'

/** What the commands need of the program that runs them. */
export interface CliIo {
  readonly stdout: (text: string) => void
  readonly stderr: (text: string) => void
  /** Everything on standard input. Default: the process's. */
  readonly stdin?: (() => string) | undefined
  /** Colours on stdout. Default false. */
  readonly stdoutColour?: boolean | undefined
  /** Environment variables, which may have settings. Default: none. */
  readonly environment?: Environment | undefined
  /** The line that `--version` prints. */
  readonly version: string
  /** Runs a command that has no end of its own, such as `kv watch`, and aborts the signal to stop it. */
  readonly untilStopped: (work: (signal: AbortSignal) => Promise<void>) => Promise<void>
  /** Runs the member of `hearsay run` with the flags of hearsayd. Resolves with the exit status. */
  readonly runMember: (flags: readonly string[], asJson: boolean) => Promise<number>
}

/** Runs one command. Resolves with the exit status; failures are one sentence on stderr. */
export async function runCli(argv: readonly string[], io: CliIo): Promise<number> {
  let status: number = exitCodes.ok
  const program = build(io, (code) => {
    status = code
  })
  try {
    await program.parseAsync([...argv], { from: 'user' })
    return status
  } catch (error) {
    // Commander has written its message already.
    if (error instanceof CommanderError) return error.exitCode === 0 ? exitCodes.ok : exitCodes.usage
    if (!(error instanceof CommandError)) throw error
    io.stderr(`hearsay: ${error.message}\n`)
    return error.exitCode
  }
}

/** Options of all commands, before or after the command's name. */
interface GlobalOptions {
  readonly http: string
  readonly json?: boolean
  readonly tokenFile?: string
}

/** A command that asks a daemon. It gets its arguments and its own options, and resolves with its output. */
type ApiCommand = (client: Client, view: View, args: readonly (string | undefined)[], own: object) => Promise<string>

function build(io: CliIo, end: (status: number) => void): Command {
  const program = new Command('hearsay')
    .description('Look at and talk to a hearsay daemon, or run a member in the foreground.')
    .version(io.version, '--version', 'print the version')
    .helpOption('-h, --help', 'print this help')
    .exitOverride()
    .configureOutput({ writeOut: io.stdout, writeErr: (text) => io.stderr(text.replace(/^error: /, 'hearsay: ')) })
    .configureHelp({ showGlobalOptions: true })
    .showSuggestionAfterError()
    .showHelpAfterError('--help lists what there is')
    .option(
      '--http <url>',
      "the daemon's HTTP address; also $HEARSAY_HTTP",
      io.environment?.HEARSAY_HTTP || 'http://127.0.0.1:8080',
    )
    .option('--token-file <file>', 'file with the bearer token for changes; also $HEARSAY_TOKEN_FILE')
    .option('--json', "the API's JSON instead of a table")
    .addHelpText(
      'after',
      '\nExit status: 0, 1 for a failure, 2 for wrong arguments, 3 for not found, 4 for a lost write,\n5 for a finding of doctor.',
    )
  const viewOf = ({ json = false }: GlobalOptions): View => ({ json, colour: io.stdoutColour ?? false })
  const api =
    (command: ApiCommand) =>
    async (...given: unknown[]) => {
      const self = given.at(-1) as Command
      const options = self.optsWithGlobals<GlobalOptions>()
      io.stdout(await command(clientOf(options, io), viewOf(options), self.processedArgs, self.opts()))
    }

  program
    .commandsGroup('Ask a daemon:')
    .command('members')
    .description('the members of the cluster')
    .action(api(members))
  program
    .command('events [member]')
    .description('what happened to members, or to one, and why')
    .option('-f, --follow', 'continue with new events')
    .action(async (member: string | undefined, { follow }: { follow?: boolean | undefined }, self: Command) => {
      const options = self.optsWithGlobals<GlobalOptions>()
      const client = clientOf(options, io)
      const query = { member, view: viewOf(options), write: io.stdout }
      const lastId = await pastEvents(client, query)
      if (follow) await io.untilStopped((signal) => followEvents(client, query, signal, lastId))
    })
  addKv(program, io, api)
  program
    .command('ring [ring]')
    .description('the hash rings, or the instances of one')
    .action(api((client, view, [key]) => (key === undefined ? ringList(client, view) : ringShow(client, key, view))))
  program
    .command('lookup <ring> [text]')
    .description('the instances that hold a key of a ring, and why')
    .option('--token <number>', 'a place in the ring, instead of a text to hash')
    .option('--labels <labels>', 'a stream or series such as {app="web"}, instead of a text')
    .option('--tenant <id>', 'the tenant of the labels')
    .addOption(new Option('--hash <program>', 'whose hash of tenant and labels to use').choices(['loki', 'mimir']))
    .addOption(
      new Option('--op <operation>', 'kind of operation').choices(['write', 'write-no-extend', 'read', 'reporting']),
    )
    .option('--rf <count>', 'number of replicas')
    .addOption(new Option('--zone-aware <bool>', 'replicas in different zones').choices(['true', 'false']))
    .action(api((client, view, [ring, key], own: LookupOptions) => lookup(client, ring!, key, own, view)))
  program
    .command('keys')
    .description('the encryption keys by fingerprint; add, use or remove one')
    .addArgument(keyAction())
    .argument('[secret]', 'a key in base64, or - for standard input; a fingerprint is enough to use or remove one')
    .action(api((client, view, [action, key]) => keys(client, action!, key, io.stdin ?? readStdin, view)))

  program
    .commandsGroup('Without a daemon:')
    .command('run')
    .description("one member in the foreground, which prints events; takes hearsayd's flags")
    .usage('[--json] [-flag=value ...]')
    .helpOption(false)
    .allowUnknownOption()
    .allowExcessArguments()
    .action(async (_: object, self: Command) =>
      end(await io.runMember(self.args, self.optsWithGlobals<GlobalOptions>().json ?? false)),
    )
  addClusterCommands(program, io, viewOf, end)
  program
    .command('decode [hex...]')
    .description(
      'explain the bytes of a packet or stream: hex, a file, or standard input when there is nothing, or only -',
    )
    .option('--file <file>', 'file with the bytes, raw or as hex')
    .option('--raw', 'the file or standard input is never hex')
    .option('--packet', 'one datagram (the default)')
    .option('--stream', 'what the initiator of a stream sent')
    .option('--reply', 'what the acceptor of a stream answered')
    .option('--key <base64>', 'key to decrypt with; repeatable', collect)
    .option('--key-file <file>', 'file with such keys, one a line')
    .option('--label <label>', 'the expected label, which is authenticated together with encrypted content')
    .addOption(new Option('--framing <name>', "dskit: the bytes include the frame of dskit's TCP transport"))
    .action((hex: string[], _: object, self: Command) => end(decode(hex, self.optsWithGlobals<DecodeFlags>(), io)))
  program
    .command('keygen')
    .description('print a new encryption key in base64')
    .addOption(new Option('--bytes <size>', 'size').choices(['16', '24', '32']).default('32'))
    .action((_: object, self: Command) => {
      const { bytes, json } = self.optsWithGlobals<GlobalOptions & { readonly bytes: string }>()
      const key = randomKey(Number(bytes))
      io.stdout(json ? jsonLine({ key }) : `${key}\n`)
    })
  addCompletion(program, io)
  program.addHelpCommand(
    new Command('help').argument('[command]').description('print the help of a command').helpGroup('Without a daemon:'),
  )
  return program
}

function addKv(program: Command, io: CliIo, api: (command: ApiCommand) => (...given: unknown[]) => Promise<void>) {
  const kv = program.command('kv').description('the key-value store; without a command, its keys')
  const list = api(kvList)
  kv.helpCommand(true)
    .allowExcessArguments()
    .action((options: object, self: Command) => {
      const names = kv.commands.map((each) => each.name()).join(', ')
      if (self.args.length > 0)
        throw new CommandError(`kv: there is ${names}, and not ${self.args[0]}`, exitCodes.usage)
      return list(options, self)
    })
  kv.command('list').description('keys').action(list)
  kv.command('get <key>')
    .description('one value, as JSON')
    .action(api((client, view, [key]) => kvGet(client, key!, view)))
  kv.command('put <key> [value]')
    .description('merge a value into the stored one; JSON, from standard input when it is - or left out')
    .option('--codec <id>', "the value's codec; needed when the key is new")
    .option('--if-match <tag>', 'replace instead of merging, and only this version')
    .action(
      api((client, view, [key, value], own: PutOptions) => {
        const text = value === undefined || value === '-' ? (io.stdin ?? readStdin)() : value
        return kvPut(client, key!, text, own, view)
      }),
    )
  kv.command('delete <key>')
    .description('mark a key as deleted')
    .action(api((client, view, [key]) => kvDelete(client, key!, view)))
  kv.command('watch <key>')
    .description('each change, as one JSON object a line')
    .action(async (key: string, _: object, self: Command) => {
      const client = clientOf(self.optsWithGlobals(), io)
      await io.untilStopped((signal) => kvWatch(client, key, io.stdout, signal))
    })
}

/** Commands that talk to the members of a cluster themselves. */
function addClusterCommands(
  program: Command,
  io: CliIo,
  viewOf: (options: GlobalOptions) => View,
  end: (status: number) => void,
): void {
  withConnection(program.command('doctor [seed...]'), '3s')
    .description('ask every member of a cluster, without becoming one, and report faults with their remedies')
    .option('--ring <key>', 'a ring that must exist; repeatable', collect)
    .addHelpText('after', doctorHelp)
    .action(async (seeds: string[], _: object, self: Command) => {
      const options = self.optsWithGlobals<DoctorFlags & GlobalOptions>()
      const { output, status } = await doctor(connectionOf(seeds, options, io.environment), options, viewOf(options))
      io.stdout(output)
      end(status)
    })
  withConnection(program.command('observe [seed...]'), '5s')
    .description('look into any cluster through one of its members, without becoming one')
    .addHelpText('after', observeHelp)
    .action(async (seeds: string[], _: object, self: Command) => {
      const options = self.optsWithGlobals<ConnectionFlags & GlobalOptions>()
      io.stdout(await observeCommand(connectionOf(seeds, options, io.environment), viewOf(options)))
    })
  withConnection(program.command('forget <ring> <instance> [seed...]'), '3s')
    .description('remove an instance that is gone for good from a ring; without a seed or --config, through a daemon')
    .option('--force', 'also an instance that is healthy, or whose member is alive')
    .action(async (ring: string, instance: string, seeds: string[], _: object, self: Command) => {
      const options = self.optsWithGlobals<ConnectionFlags & GlobalOptions & { readonly force?: boolean }>()
      const request = { ring, instance, force: options.force ?? false }
      // A forgotten seed must not send the change to whatever daemon runs here.
      const isDirect =
        seeds.length > 0 || Object.keys(self.opts()).some((name) => self.getOptionValueSource(name) === 'cli')
      if (isDirect) await forget(connectionOf(seeds, options, io.environment), request)
      else await forgetThroughDaemon(clientOf(options, io), request)
      io.stdout(forgottenText(request, viewOf(options)))
    })
}

const withConnection = (command: Command, timeout: string): Command =>
  command
    .option('--label <label>', 'the cluster label')
    .option('--key <base64>', 'encryption key; repeatable', collect)
    .option('--key-file <file>', 'file with such keys, one a line')
    .addOption(new Option('--profile <name>', "hearsayd's profile, for all defaults").choices(profileNames))
    .addOption(
      new Option('--transport <name>', 'how members communicate: tcp as in Mimir, else udp').choices(['udp', 'tcp']),
    )
    .option('--config <file>', 'YAML of a member: its seeds, label, keys, TLS, and the settings of its rings')
    .option('--timeout <duration>', 'for each address', timeout)

const doctorHelp = `
Nothing is changed, and no member remembers the request. Without --config, rings are
judged with a heartbeat timeout of one minute and three replicas.

Exit status: 0 when there are only notes, 5 for a finding, 1 when no member answers.`

const observeHelp = `
Seeds are asked in turn until one answers; they are written as in -memberlist.join.

No member remembers the observer: it asks one of them for its state, and does not
announce a name. The seed may count a connection, and note it in its debug log.
A wrong label or key is an error there. Where a ping by UDP is not answered, finding
out how members communicate may be one, too; --transport avoids that.`

function addCompletion(program: Command, io: CliIo): void {
  program
    .command('completion')
    .description('print a script that completes hearsay and hearsayd in a shell')
    .addArgument(new Argument('<shell>', 'name of the shell').choices(shells))
    .addHelpText(
      'after',
      '\nFor the present shell only:\n  eval "$(hearsay completion bash)"       # or zsh\n  hearsay completion fish | source',
    )
    .action((shell: (typeof shells)[number]) => io.stdout(shellScripts[shell]))
  program
    .command('complete <shell> <line>', { hidden: true })
    .action(async (shell: (typeof shells)[number], line: string) => {
      const client = (options: object) => clientOf({ ...program.opts<GlobalOptions>(), ...options }, io)
      io.stdout(await complete(program, shell, line, client))
    })
}

/** Shells complete the choices. The command checks them itself, since commander would print a key that is in the wrong place. */
function keyAction(): Argument {
  const argument = new Argument('[action]', `what to do: ${keyActions.join(', ')}`).default('list')
  argument.argChoices = [...keyActions]
  return argument
}

const collect = (value: string, before: readonly string[] = []): string[] => [...before, value]

function clientOf({ http, tokenFile }: GlobalOptions, { environment }: CliIo): Client {
  const { value: token, problems } = readToken(tokenFile ?? environment?.HEARSAY_TOKEN_FILE ?? '')
  for (const { message } of problems) throw new CommandError(`--token-file: ${message}`, exitCodes.usage)
  return new Client(http, token)
}
