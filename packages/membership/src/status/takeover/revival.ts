/**
 * memberlist ignores the leave of a dead member. So a process that takes over a name sends an alive message for its
 * predecessor first, in the same packet and with the same incarnation. That message says nothing about the predecessor.
 */
import type { Alive, PacketMessage } from '@hearsay/wire'
import { NO_PEER } from '../../types/members.ts'
import type { Context } from '../context.ts'

/**
 * Returns what to apply for an alive message that is followed by `next` in its packet. The revival of a predecessor
 * applies only to a dead record, which needs it to accept the leave, and keeps that record's metadata.
 */
export function effectiveAlive(
  { table, policy }: Context,
  message: Alive,
  next: PacketMessage | undefined,
): Alive | undefined {
  const { node, incarnation } = message
  const isRevival =
    next?.type === 'dead' && next.node === node && next.from === node && next.incarnation === incarnation
  if (!isRevival || !policy.provenTakeover) return message
  const peer = table.find(node)
  if (peer === table.selfIndex) return message
  return peer !== NO_PEER && table.status(peer) === 'dead' ? { ...message, meta: table.meta(peer) } : undefined
}
