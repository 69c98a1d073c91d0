/**
 * Defines the commands and options of `hearsay`, parses the arguments and returns the exit status. A command that needs
 * more than the HTTP client is imported when it runs, so that the others start quickly.
 */

import { productNames, profileNames, readToken } from '@hearsay/config/internal/client'
import { printableLines } from '@hearsay/runtime/internal'
import { Argument, Command, CommanderError, Option } from 'commander'
import {
  followEvents,
  keyActions,
  kvDelete,
  kvGet,
  kvList,
  kvWatch,
  type LookupOptions,
  lookup,
  pastEvents,
  ringList,
  ringShow,
} from './api-commands.ts'
import { Client } from './client.ts'
import type { Connection, ConnectionFlags } from './connection.ts'
import type { DecodeFlags } from './decode.ts'
import type { DoctorFlags } from './doctor/doctor.ts'
import { CommandError, exitCodes } from './errors.ts'
import type { CliIo } from './io.ts'
import { kvPut, type PutOptions } from './kv-put.ts'
import { jsonLine, printable, type View } from './output.ts'
import { shellScripts, shells } from './shell-scripts.ts'
import { randomKey, readStdin } from './system.ts'

/** Runs one command and resolves with its exit status. Failures are reported as one line on stderr. */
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
    io.stderr(`hearsay: ${printableLines(error.message)}\n`)
    return error.exitCode
  }
}

/** Options of all commands, before or after the command's name. */
interface GlobalOptions {
  readonly http: string
  readonly json?: boolean
  readonly tokenFile?: string
}

/** A command that calls a daemon's API. It receives its arguments and its own options, and resolves with its output. */
type ApiCommand = (client: Client, view: View, args: readonly (string | undefined)[], own: object) => Promise<string>

function build(io: CliIo, end: (status: number) => void): Command {
  const program = new Command('hearsay')
    .description('Inspect and control a hearsay daemon, or run a member in the foreground.')
    .version(io.version, '--version', 'print the version')
    .helpOption('-h, --help', 'print this help')
    .exitOverride()
    .configureOutput({ writeOut: io.stdout, writeErr: (text) => io.stderr(usageText(text)) })
    // Commander's own error for a surplus argument does not show the right call.
    .allowExcessArguments()
    .hook('preAction', (_, command) => assertNoSurplus(command))
    .configureHelp({ showGlobalOptions: true })
    .showSuggestionAfterError()
    .showHelpAfterError('run with --help for usage')
    .option(
      '--http <url>',
      'URL or HOST:PORT of the daemon; also $HEARSAY_HTTP',
      io.environment?.HEARSAY_HTTP || 'http://127.0.0.1:8080',
    )
    .option('--token-file <file>', "file containing the daemon's API token; also $HEARSAY_TOKEN_FILE")
    .option('--json', "print the API's JSON instead of a table")
    .addHelpText(
      'after',
      '\nExit status: 0 success, 1 failure, or the daemon rejected an argument,\n2 other invalid arguments, 3 not found, 4 conflict, 5 doctor reported a finding.',
    )
  const viewOf = ({ json = false }: GlobalOptions): View => ({
    json,
    colour: io.stdoutColour ?? false,
    warn: (message) => warn(io, message),
  })
  const api =
    (command: ApiCommand) =>
    async (...given: unknown[]) => {
      const self = given.at(-1) as Command
      const options = self.optsWithGlobals<GlobalOptions>()
      io.stdout(await command(clientOf(options, io), viewOf(options), self.processedArgs, self.opts()))
    }

  program
    .commandsGroup('With a daemon:')
    .command('members')
    .description('list the members of the cluster')
    .action(api(async (client, view) => (await import('./members.ts')).members(client, view)))
  program
    .command('events [member]')
    .description('show membership events and their causes')
    .option('-f, --follow', 'keep streaming new events')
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
    .description('list the rings, or the instances or partitions of one')
    .action(api((client, view, [key]) => (key === undefined ? ringList(client, view) : ringShow(client, key, view))))
  program
    .command('lookup <ring> [text]')
    .description('show which instances own a key in a ring, and why')
    .option('--token <number>', 'look up a ring position instead of hashing a key')
    .option('--labels <labels>', 'look up a stream or series, such as {app="web"}')
    .option('--tenant <id>', 'the tenant of the labels')
    .addOption(
      oneOf(new Option('--hash <program>', "which product's hash of tenant and labels to use"), ['loki', 'mimir']),
    )
    .addOption(
      oneOf(new Option('--op <operation>', 'operation type'), ['write', 'write-no-extend', 'read', 'reporting']),
    )
    .option('--rf <count>', 'replication factor')
    .option('--heartbeat-timeout <duration>', "the servers' heartbeat timeout")
    .option('--shard-size <count>', "the tenant's number of ingesters in Mimir; 0 for all")
    .addOption(oneOf(new Option('--zone-aware <bool>', 'place replicas in different zones'), ['true', 'false']))
    .action(api((client, view, [ring, key], own: LookupOptions) => lookup(client, ring!, key, own, view)))
  program
    .command('keys')
    .description('list encryption keys by fingerprint, or add, use or remove one and save the key file')
    .addArgument(keyAction())
    .argument('[secret]', 'a base64 key, or - for standard input; use and remove also accept a fingerprint')
    .action(
      api(async (client, view, [action, key]) => {
        const { keys } = await import('./encryption-keys.ts')
        return keys(client, action!, key, io.stdin ?? readStdin, view)
      }),
    )

  program
    .commandsGroup('Without a daemon:')
    .command('run')
    .description("run a member in the foreground and print its events; takes hearsayd's flags")
    .usage('[--json] [-flag=value ...]')
    .helpOption(false)
    .allowUnknownOption()
    .action(async (_: object, self: Command) => {
      warnOfDaemonOptions(program, 'run', io)
      end(await io.runMember(self.args, self.optsWithGlobals<GlobalOptions>().json ?? false))
    })
  addClusterCommands(program, io, viewOf, end)
  program
    .command('decode [hex...]')
    .description('decode a packet or stream from hex arguments, a file, or standard input (no argument, or -)')
    .option('--file <file>', 'read raw or hex bytes from this file')
    .option('--raw', 'treat the file or standard input as raw bytes, never as hex')
    .option('--packet', 'the input is one datagram (default)')
    .option('--stream', "the input is the initiator's side of a stream")
    .option('--reply', "the input is the acceptor's side of a stream")
    .option('--key <base64>', 'decryption key; repeatable', collect)
    .option('--key-file <file>', 'file with one key per line')
    .option('--label <label>', 'the expected label, which is authenticated together with encrypted content')
    .addOption(
      new Option('--framing <name>', "dskit: the input includes the framing of dskit's TCP transport").argParser(
        (name) => name.toLowerCase(),
      ),
    )
    .action(async (hex: string[], _: object, self: Command) => {
      const { decode } = await import('./decode.ts')
      end(decode(hex, self.optsWithGlobals<DecodeFlags>(), io))
    })
  program
    .command('keygen')
    .description('print a new encryption key in base64')
    .addOption(oneOf(new Option('--bytes <size>', 'size'), ['16', '24', '32']).default('32'))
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
  const kv = program.command('kv').description('access the key-value store; lists the keys by default')
  const list = api(kvList)
  kv.helpCommand(true).action((options: object, self: Command) => {
    const names = kv.commands.map((each) => each.name()).join(', ')
    if (self.args.length > 0)
      throw new CommandError(`kv: unknown command ${self.args[0]}; use one of ${names}`, exitCodes.usage)
    return list(options, self)
  })
  kv.command('list').description('keys').action(list)
  kv.command('get <key>')
    .description('print the stored form of a value as JSON')
    .action(api((client, view, [key]) => kvGet(client, key!, view)))
  kv.command('put <key> [value]')
    .description('write plain JSON; reads standard input if the value is - or omitted')
    .option('--ttl <duration>', 'time to live, such as 90s')
    .option('--stored', 'the value is in the stored form, which kv get prints, and is merged')
    .option('--codec <id>', 'like --stored, and names the type, which a new key needs')
    .option('--if-match <tag>', 'replace the whole value, if its version has this tag; * matches any version')
    .action(
      api((client, view, [key, value], own: PutOptions) => {
        const text = value === undefined || value === '-' ? (io.stdin ?? readStdin)() : value
        return kvPut(client, { ...own, key: key!, text, daemon: Object.entries(daemonOptions(program)) }, view)
      }),
    )
  kv.command('delete <key>')
    .description('mark a key as deleted')
    .action(api((client, view, [key]) => kvDelete(client, key!, view)))
  kv.command('watch <key>')
    .description('stream changes, one JSON object per line')
    .action(async (key: string, _options: unknown, self: Command) => {
      const client = clientOf(self.optsWithGlobals(), io)
      await io.untilStopped((signal) => kvWatch(client, key, io.stdout, signal))
    })
  kv.command('backup [file]')
    .description('back up the store, without rings and published state; prints the backup if the file is - or omitted')
    .option('--local', 'back up what the member has, even if it has not joined its seeds')
    .action(
      api(async (client, view, [file = '-'], { local = false }: { local?: boolean | undefined }) => {
        const { kvBackup } = await import('./kv-backup.ts')
        return kvBackup(client, file, local, view)
      }),
    )
  kv.command('restore [file]')
    .description('replace the value of each key in a backup; reads standard input if the file is - or omitted')
    .action(
      api(async (client, view, [file = '-']) => {
        const { kvRestore, readBackup } = await import('./kv-backup.ts')
        return kvRestore(client, (file === '-' ? io.stdin?.() : undefined) ?? readBackup(file), view)
      }),
    )
}

/** Adds the commands that connect directly to the members of a cluster. */
function addClusterCommands(
  program: Command,
  io: CliIo,
  viewOf: (options: GlobalOptions) => View,
  end: (status: number) => void,
): void {
  const connect = async (seeds: string[], flags: ConnectionFlags): Promise<Connection> =>
    (await import('./connection.ts')).connectionOf(seeds, flags, io.environment)
  withConnection(program.command('doctor [seed...]'), '3s')
    .description('query every member of a cluster without joining it, and report faults with their remedies')
    .option('--ring <key>', 'a ring that must exist; repeatable', collect)
    .addOption(oneOf(new Option('--product <name>', 'product whose ring defaults apply'), productNames))
    .option('--heartbeat-timeout <duration>', "the servers' heartbeat timeout, or RING=DURATION; repeatable", collect)
    .option('--replication-factor <count>', "the servers' replication factor, or RING=COUNT; repeatable", collect)
    .option('--zone-aware <bool>', 'whether replicas are in different zones, or RING=BOOL; repeatable', collect)
    .addHelpText('after', doctorHelp)
    .action(async (seeds: string[], _: object, self: Command) => {
      const options = self.optsWithGlobals<DoctorFlags & GlobalOptions>()
      const { doctor } = await import('./doctor/doctor.ts')
      const { output, status } = await doctor(await connect(seeds, options), options, viewOf(options))
      io.stdout(output)
      end(status)
    })
  withConnection(program.command('observe [seed...]'), '5s')
    .description('inspect a cluster through one of its members without joining it')
    .addHelpText('after', observeHelp)
    .action(async (seeds: string[], _: object, self: Command) => {
      const options = self.optsWithGlobals<ConnectionFlags & GlobalOptions>()
      const { observeCommand } = await import('./observe.ts')
      io.stdout(await observeCommand(await connect(seeds, options), viewOf(options)))
    })
  withConnection(program.command('forget <ring> <instance> [seed...]'), '3s')
    .description('remove a permanently stopped instance from a ring; uses a daemon unless a seed or --config is given')
    .option('--force', 'remove the instance even if it is healthy or its member is alive')
    .option('--accept-loss', 'in a ring with handover, go on although writes may be lost with stopped instances')
    .action(async (ring: string, instance: string, seeds: string[], _: object, self: Command) => {
      const options = self.optsWithGlobals<
        ConnectionFlags & GlobalOptions & { readonly force?: boolean; readonly acceptLoss?: boolean }
      >()
      const { forget, forgetThroughDaemon, forgottenText } = await import('./doctor/forget.ts')
      const request = { ring, instance, force: options.force ?? false, acceptLoss: options.acceptLoss ?? false }
      // Any connection option selects direct mode, so that omitting the seed by mistake cannot send the removal to a
      // local daemon.
      const isDirect =
        seeds.length > 0 ||
        Object.keys(self.opts()).some(
          (name) => !['force', 'acceptLoss'].includes(name) && self.getOptionValueSource(name) === 'cli',
        )
      if (isDirect) warnOfDaemonOptions(program, 'forget with a seed or a connection option', io)
      if (isDirect) await forget(await connect(seeds, options), request)
      else await forgetThroughDaemon(clientOf(options, io), request)
      io.stdout(forgottenText(request, viewOf(options)))
    })
}

const withConnection = (command: Command, timeout: string): Command =>
  command
    .option('--label <label>', 'the cluster label')
    .option('--key <base64>', 'encryption key; repeatable', collect)
    .option('--key-file <file>', 'file with one key per line')
    .addOption(oneOf(new Option('--profile <name>', 'hearsayd profile that supplies the defaults'), profileNames))
    .addOption(
      oneOf(new Option('--transport <name>', 'transport of the cluster: tcp for Mimir, otherwise udp'), ['udp', 'tcp']),
    )
    .option('--config <file>', "a member's YAML file or /config URL, for its seeds, label, keys, TLS and ring settings")
    .option('--timeout <duration>', 'timeout for each address', timeout)

const doctorHelp = `
doctor is read-only and leaves no trace in the member list. Pass the URL of a server's
/config page as --config: unlike the file, it includes the server's flags. Ring settings
that neither --config nor an option provides are assumed, and the report names them.

Exit status: 0 when there are only notes, 5 for a finding, 1 when no member answers.`

const observeHelp = `
Seeds use the syntax of -memberlist.join and are tried in order until one responds.

The observer never appears in the member list: it requests one member's state without
announcing a name. The seed may count the connection and mention it in its debug log.
A wrong label or key causes an error in the seed's log. So may transport detection,
if the seed does not answer a UDP ping; pass --transport to skip it.`

function addCompletion(program: Command, io: CliIo): void {
  program
    .command('completion')
    .description('print a shell completion script for hearsay and hearsayd')
    .addArgument(oneOf(new Argument('<shell>', 'name of the shell'), shells))
    .addHelpText(
      'after',
      '\nTo enable completion in the current shell:\n  eval "$(hearsay completion bash)"\n  eval "$(hearsay completion zsh)"\n  hearsay completion fish | source',
    )
    .action((shell: (typeof shells)[number]) => io.stdout(shellScripts[shell]))
  program
    .command('complete <shell> <line>', { hidden: true })
    .action(async (shell: (typeof shells)[number], line: string) => {
      const client = (options: object) => clientOf({ ...program.opts<GlobalOptions>(), ...options }, io)
      const { complete } = await import('./completion.ts')
      io.stdout(await complete(program, shell, line, client))
    })
}

/** Restricts an option or an argument to lower-case `words`, which the user may write in any case. */
function oneOf<T extends Option | Argument>(parameter: T, words: readonly string[]): T {
  const check = parameter.choices(words).parseArg!
  parameter.argParser((given: string, previous: unknown) => check(given.toLowerCase(), previous))
  return parameter
}

/**
 * Defines the action argument of `keys`. Its choices serve only completion, because commander's error would print a
 * misplaced key.
 */
function keyAction(): Argument {
  const argument = new Argument('[action]', `one of ${keyActions.join(', ')}`).default('list')
  argument.argChoices = [...keyActions]
  return argument
}

const warn = (io: CliIo, message: string): void => io.stderr(`hearsay: warning: ${printable(message)}\n`)

/** Returns the options that select a daemon, by their long names, if they are on the command line. */
function daemonOptions(program: Command): Readonly<Record<string, string | undefined>> {
  const { http, tokenFile } = program.opts<GlobalOptions>()
  return { http: program.getOptionValueSource('http') === 'cli' ? http : undefined, 'token-file': tokenFile }
}

/** Rewords an error of commander. The value of an unknown option is omitted, because it may be a key. */
const usageText = (text: string): string =>
  text.replace(/^error: /, 'hearsay: ').replace(/^(hearsay: unknown option '[^=\n]*)=.*'/, "$1'")

/** What the surplus argument of a command was probably meant to do. */
const surplusHints: ReadonlyMap<string, string> = new Map([
  [
    'delete',
    `. It deletes one whole key; to remove an entry of a map, run: hearsay kv put --stored KEY '{"entries":{"NAME":{"deleted":true}}}'`,
  ],
  ['put', '. Quote the JSON as one argument, and give a time to live with --ttl'],
])

/** Throws if a command has more arguments than it takes. The message omits them, because one may be a key. */
function assertNoSurplus(command: Command): void {
  const { args, registeredArguments, parent } = command
  const name = command.name()
  // `run` passes its arguments on, and `kv` reports an unknown command itself.
  if (name === 'run' || name === 'kv' || registeredArguments.at(-1)?.variadic) return
  if (args.length <= registeredArguments.length) return
  const call = `hearsay ${parent?.parent ? `${parent.name()} ` : ''}${name} ${command.usage()}`
  throw new CommandError(`too many arguments; usage: ${call}${surplusHints.get(name) ?? ''}`, exitCodes.usage)
}

function warnOfDaemonOptions(program: Command, command: string, io: CliIo): void {
  for (const [name, value] of Object.entries(daemonOptions(program)))
    if (value !== undefined) warn(io, `--${name} is ignored, because ${command} does not use a daemon`)
}

const collect = (value: string, before: readonly string[] = []): string[] => [...before, value]

function clientOf({ http, tokenFile }: GlobalOptions, { environment }: CliIo): Client {
  const { value: token, problems } = readToken(tokenFile ?? environment?.HEARSAY_TOKEN_FILE ?? '')
  for (const { message } of problems) throw new CommandError(`--token-file: ${message}`, exitCodes.usage)
  return new Client(http, token)
}
