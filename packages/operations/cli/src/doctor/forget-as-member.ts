/** Removes an instance from a ring with `handover` without a daemon. Only a member can move its data. */
import { hostOf } from '@hearsay/admin/internal'
import { createNode } from '@hearsay/node'
import { codeOf, messageOf } from '@hearsay/runtime/internal'
import type { Connection } from '../connection.ts'
import { CommandError, exitCodes } from '../errors.ts'
import { printable } from '../output.ts'
import { localAddressTowards } from '../system.ts'
import type { Crawl } from './crawl.ts'
import { type ForgetRequest, moveBlocked } from './forget-request.ts'

/** Number of surveyed members that `hearsay forget` joins through. */
const MAX_SEEDS = 3

/**
 * Joins the cluster, forgets the instance and leaves. The caller has checked that the instance is stopped. Rejects with
 * a {@link CommandError}.
 */
export async function forgetAsMember(
  { options: { label, encryptionKeys, tls } }: Connection,
  { views, options: { transport } }: Crawl,
  { ring, instance, acceptLoss }: ForgetRequest,
): Promise<void> {
  const join = views.slice(0, MAX_SEEDS).map(({ address }) => address)
  const node = await localAddressTowards(hostOf(join[0]!))
    .then((bindAddress) =>
      createNode({
        label,
        encryptionKeys,
        tls,
        transport,
        bindAddress,
        bindPort: 0,
        join,
        requireJoin: true,
        logger: false,
      }),
    )
    .catch((cause: unknown) => {
      const message = `the data of ${instance} has to be moved by a member, and this command could not join the cluster: ${messageOf(cause)}. Forget it through a daemon`
      throw new CommandError(printable(message), exitCodes.failed, { cause })
    })
  try {
    await node.ring(ring).forget(instance, { evenIfHealthy: true, acceptLoss })
    // The leave delivers the removal to the other members.
    await node.leave()
  } catch (cause) {
    await node.leave().catch(() => {})
    const message = printable(messageOf(cause))
    throw codeOf(cause) === 'MOVE_BLOCKED'
      ? moveBlocked(message)
      : new CommandError(message, exitCodes.failed, { cause })
  } finally {
    await node.close()
  }
}
