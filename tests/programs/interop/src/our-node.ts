/** Helpers for in-process hearsay nodes on loopback, which are closed at the end of their scope. */
import type { Logger, MemberEvent } from '@hearsay/membership'
import { createNode, type HearsayNode, type NodeOptions } from '@hearsay/node'
import { withPatience } from './patience.ts'

/** A node on 127.0.0.1 and a free port. Without a name it has the one that its profile gives it. */
export function ourNode(name: string | undefined, options: NodeOptions = {}): Promise<HearsayNode> {
  const named = name === undefined ? {} : { name }
  return createNode({ ...named, bindAddress: '127.0.0.1', bindPort: 0, ...withPatience(options) }).then(
    closingOnDispose,
  )
}

/** Makes `await using` close the node at once. A leave would wait for peers that the test has killed or muted. */
export const closingOnDispose = (node: HearsayNode): HearsayNode =>
  Object.assign(node, { [Symbol.asyncDispose]: () => node.close() })

/** The status of a member as one of ours sees it. */
export const statusOf = (node: HearsayNode, name: string): string | undefined =>
  node.members().find((member) => member.name === name)?.status

/** Metadata of a member as one of ours sees it, as text. */
export const metaOf = (node: HearsayNode, name: string): string | undefined => {
  const meta = node.members().find((member) => member.name === name)?.meta
  return meta && new TextDecoder().decode(meta)
}

/** Names of the members that one of ours has as alive, sorted. */
export const aliveIn = (node: HearsayNode): string[] =>
  node
    .members()
    .filter(({ status }) => status === 'alive')
    .map(({ name }) => name)
    .sort()

/** Events and messages that a node received since recording began. Messages are latin1 text. */
export interface Heard {
  readonly messages: string[]
  readonly events: MemberEvent[]
}

/** Records a node's events and messages. */
export function hearing(node: HearsayNode): Heard {
  const heard: Heard = { messages: [], events: [] }
  node.on('message', ({ payload }) => heard.messages.push(Buffer.from(payload).toString('latin1')))
  node.on('member', (event) => heard.events.push(event))
  return heard
}

/** A line of our log. */
export interface LogLine {
  readonly level: keyof Logger
  readonly message: string
  readonly fields: Readonly<Record<string, unknown>>
}

/** A logger that keeps its lines. */
export function keptLog(): { readonly logger: Logger; readonly lines: LogLine[] } {
  const lines: LogLine[] = []
  const at =
    (level: keyof Logger): Logger['info'] =>
    (message, fields = {}) => {
      lines.push({ level, message, fields })
    }
  return { logger: { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') }, lines }
}
