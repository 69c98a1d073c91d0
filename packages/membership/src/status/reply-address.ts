/** Decides where the reply to a ping goes. */

import { formatAddress, type Ping } from '@hearsay/wire'
import { isAddressText } from '@hearsay/wire/internal'
import { hostOf, NO_PEER } from '../types/members.ts'
import type { Context } from './context.ts'

/**
 * Returns the reply address for a request: its stated source address if that is trusted, otherwise its sender. Returns
 * `undefined` if the stated address is malformed.
 */
export function replyAddress(
  { policy, table }: Context,
  request: Pick<Ping, 'sourceAddress' | 'sourcePort'>,
  from: string,
): string | undefined {
  const { sourceAddress, sourcePort } = request
  if (sourceAddress === null || sourceAddress.length === 0 || sourcePort === 0) return from
  if (sourceAddress.length !== 4 && sourceAddress.length !== 16) return undefined
  // Fast path for the usual case, in which the stated address is the sender's.
  if (isAddressText(from, sourceAddress, sourcePort)) return from
  const named = formatAddress(sourceAddress, sourcePort)
  if (!policy.verifyReplyAddress || hostOf(named) === hostOf(from)) return named
  return table.findEndpoint(named) === NO_PEER ? from : named
}
