/** Prevents a member that is started with a server's configuration file from using that server's member name. */
import { type Logger, type Member, observe } from '@hearsay/node'
import { isClockIncarnation } from '@hearsay/runtime/internal'
import { type Config, nodeOptions } from './config.ts'
import { hostName } from './system.ts'

/** Timeout for each seed. The daemon's start waits for it. */
const SEED_TIMEOUT_MS = 3000

/**
 * Returns the configuration with a different member name if its file sets a name that a Go member already uses. The
 * seeds are queried without joining, because the servers log a conflict as soon as the name is announced. A server that
 * is down will need its name again, so the name is also replaced if a dead member has it, or if the file is a server's
 * and no seed responds.
 */
export async function withFreeName(config: Config, log: Logger): Promise<Config> {
  const { values, given, profile, isServerFile } = config
  const isFromFile = (flag: string): boolean => given.get(flag)?.startsWith(`${values['config.file']}:`) ?? false
  const isFixedByFile = isFromFile(
    given.has('memberlist.nodename') ? 'memberlist.nodename' : 'memberlist.randomize-node-name',
  )
  const seeds = values['memberlist.join']
  if (!isFixedByFile || values['memberlist.randomize-node-name'] || seeds.length === 0) return config
  if (profile !== 'mimir' && !isServerFile) return config

  const { name, label, encryptionKeys, tls } = nodeOptions(config, log)
  const options = { label, encryptionKeys, tls, transport: values['memberlist.transport'], timeoutMs: SEED_TIMEOUT_MS }
  const answers = await Promise.allSettled(seeds.map((seed) => observe([seed], options)))
  const members = answers.flatMap((answer): readonly Member[] =>
    answer.status === 'fulfilled' ? answer.value.members() : [],
  )
  // Ignore hearsay members. They resolve name conflicts themselves, and a match may be an earlier run of this member.
  const holder = members.find((member) => member.name === name && !isClockIncarnation(member.incarnation))
  if (!holder && (members.length > 0 || !isServerFile)) return config

  const reason = holder ? `belongs to the server at ${holder.address}` : 'may belong to a server, and no seed answered'
  const prefix = `hearsay-${hostName()}`
  log.warn(
    `the member name in the file ${reason}, so this member takes another one; set -memberlist.nodename to choose it`,
    {
      file: values['config.file'],
      name,
      newNamePrefix: prefix,
      code: 'HEARSAY_NAME_REPLACED',
    },
  )
  return { ...config, values: { ...values, 'memberlist.nodename': prefix, 'memberlist.randomize-node-name': true } }
}
