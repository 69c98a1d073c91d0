/** Keeps a member that joins with a server's configuration file from taking that server's name. */
import { type Logger, type Member, observe } from '@hearsay/node'
import { isClockIncarnation } from '@hearsay/runtime/internal'
import { type Config, nodeOptions } from './config.ts'
import { hostName } from './system.ts'

/** Timeout for each seed. The daemon's start waits for it. */
const SEED_TIMEOUT_MS = 3000

/**
 * Returns the configuration with another name if its file fixes one that a Go member has. The seeds are asked without joining, because the
 * servers log a conflict as soon as the name is announced. A server that is down needs its name back, so dead members count too, and so does
 * a server's file whose seeds are all silent.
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
  // Members of hearsay settle a shared name among themselves, and this may be an earlier run of the same one.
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
