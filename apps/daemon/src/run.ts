/** `hearsay run`: one member in the foreground, without HTTP; its events go to stdout. */

import { exitCodes, printable } from '@hearsay/cli'
import { nodeOptions, parseConfig, problemLines } from '@hearsay/config'
import { warnIgnored, watchKeys, withOwnIdentity } from '@hearsay/config/internal'
import { createNode, type HearsayNode, type MemberEvent, type UserEvent } from '@hearsay/node'
import { printableJson } from '@hearsay/runtime/internal'
import { joinFailure, loggerOf, startError } from './daemon.ts'
import type { MainIo } from './io.ts'
import { check, untilSignalled } from './main.ts'
import { timestamp } from './process.ts'

/** Runs a member until a signal ends it. `flags` are those of hearsayd. Resolves with the exit status. */
export async function run(flags: readonly string[], asJson: boolean, io: MainIo): Promise<number> {
  const request = parseConfig(flags, io.environment)
  if (request.kind === 'help') {
    io.stdout(request.text)
    return exitCodes.ok
  }
  const problems = flags
    .filter((flag) => /^--?server\./.test(flag))
    .map((flag) => ({ flag: flag.replace(/=.*$/, ''), message: 'hearsay run has no HTTP server; use hearsayd' }))
  if (request.kind === 'invalid') problems.unshift(...request.problems)
  if (request.kind === 'version')
    problems.push({ flag: '-version', message: 'is a flag of hearsayd; use hearsay --version' })
  if (problems.length > 0 || request.kind === 'invalid' || request.kind === 'version') {
    io.stderr(problemLines(problems))
    return exitCodes.usage
  }
  const { config } = request
  if (request.kind === 'check') return check(config, io)
  const log = loggerOf(config, io)
  // Only hearsayd joins a ring.
  if (config.values['ring.key'] !== '') warnIgnored({ ...config, ignored: ['-ring.key'] }, log)
  const show = (event: object, line: string) =>
    io.stdout(asJson ? `${printableJson({ at: timestamp(), ...event })}\n` : `${line}\n`)
  const showMember = ({ type, member, evidence }: MemberEvent) => {
    const { name, address, status: state, incarnation } = member
    const by = evidence.accuser === undefined ? '' : `, accused by ${evidence.accuser}`
    const via = evidence.receivedFrom === undefined ? '' : `, received from ${evidence.receivedFrom}`
    const text = printable(`${name}  ${address}  (${evidence.source}${by}${via})`)
    show({ event: type, name, address, state, incarnation, evidence }, `${timestamp()}  ${type.padEnd(8)}  ${text}`)
  }
  const showUserEvent = ({ name, payload }: UserEvent) => {
    const text = printable(`${name}  ${new TextDecoder().decode(payload)}`)
    const event = { event: 'user', name, payload: payload.toBase64() }
    show(event, `${timestamp()}  ${'user'.padEnd(8)}  ${text}`)
  }
  const start = async (signal: AbortSignal) => {
    const { failed, onJoinFailed } = joinFailure(config.values['memberlist.abort-if-join-fails'])
    let node: HearsayNode
    try {
      node = await (io.createNode ?? createNode)({
        ...nodeOptions(await withOwnIdentity(config, log, signal), log),
        onJoinFailed,
        signal,
      })
    } catch (error) {
      throw startError(error)
    }
    const { name, address, joined } = node
    show({ event: 'started', name, address, joined }, `${name} listens on ${address}`)
    for (const member of node.members())
      if (!member.isSelf) showMember({ type: 'join', member, evidence: { source: 'self' } })
    node.on('member', showMember)
    node.serf?.on('event', showUserEvent)
    const keySource = watchKeys(config.keys, node, log)
    const stop = () => {
      keySource.stop()
      return node.leave()
    }
    return { failed, stop }
  }
  return untilSignalled(io, start)
}
