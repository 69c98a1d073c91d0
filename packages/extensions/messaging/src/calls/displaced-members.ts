/**
 * Keeps a process in the cluster after its forwarded address has passed to a successor. Only its open connections still
 * reach it, so they carry copies of the packets for that address. The copies are system requests, because members that
 * use UDP do not accept packet frames.
 */
import type { MessagingHost } from '../sessions/host.ts'
import { type Body, encodeBody } from '../wire/bodies.ts'
import type { RequestHandler } from './handlers.ts'
import type { Caller, RequestOptions } from './requests.ts'

interface SystemRequests {
  isConnected(member: string): boolean
  open(member: string): void
  ask(member: string, name: undefined, body: Body, options: RequestOptions, caller: Caller): void
  handleSystem(handler: RequestHandler, format: number): void
}

/** The body format of a system request whose content is a membership packet. */
const PACKET_FORMAT = 28
const COPY_TIMEOUT_MS = 2000

/** Packets may be lost. */
const ignoreResult = { answered() {}, failed() {} }

export function serveDisplacedMembers(host: MessagingHost, messaging: SystemRequests): void {
  host.useConnections?.({
    isConnected: (member) => messaging.isConnected(member),
    send: (member, bytes) =>
      messaging.ask(member, undefined, { format: PACKET_FORMAT, bytes }, { timeoutMs: COPY_TIMEOUT_MS }, ignoreResult),
  })
  const othersAtAddress = () =>
    (host.members?.() ?? []).filter(
      ({ name, address, status }) =>
        name !== host.name && address === host.address && (status === 'alive' || status === 'suspect'),
    )
  let hasCopies = false
  messaging.handleSystem(({ bytes }, { from }) => {
    if (!hasCopies) for (const { name, status } of othersAtAddress()) if (status === 'alive') messaging.open(name)
    hasCopies = true
    host.receivePacket?.(from, new Uint8Array(bytes))
    return encodeBody(undefined)
  }, PACKET_FORMAT)
  // While the address is shared, a new member may be unable to dial this process.
  host.on?.('member', ({ type, member }) => {
    if (type !== 'join' || member.name === host.name) return
    hasCopies &&= othersAtAddress().length > 0
    if (hasCopies) messaging.open(member.name)
  })
}
