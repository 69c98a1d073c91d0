// Goal: the key changes that each earlier commit has saved survive an upgrade, and current ones a rollback. Method: the
// real code with which their daemons edit and read a key file.
import { writeFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as todaysConfig from '@hearsay/config/internal'
import * as todaysNode from '@hearsay/node'
import { importReleased, RELEASE, writersSince } from '@hearsay/test-kit/releases.ts'
import { expect, it, onTestFinished } from 'vitest'
import type { Version } from '../mixed-cluster.ts'

const configOf = async (version: Version) =>
  version === 'today' ? todaysConfig : importReleased<typeof todaysConfig>(version, 'config/internal')

it.each([...writersSince('0606ba66').map((writer) => [writer, 'today'] as const), ['today', RELEASE] as const])(
  'a rotation that %s has saved is read by %s, with the new primary key first',
  async (writer, reader) => {
    const folder = await mkdtemp(join(tmpdir(), 'hearsay-'))
    onTestFinished(() => rm(folder, { recursive: true }))
    const file = join(folder, 'gossip.keys')
    const [retired, kept, added] = [Buffer.alloc(16, 1), Buffer.alloc(24, 2), Buffer.alloc(32, 3)]
    writeFileSync(file, `# keys\n${retired.toString('base64')}\n${kept.toString('base64')} # spare\n`, { mode: 0o600 })

    const { createNode } = writer === 'today' ? todaysNode : await importReleased<typeof todaysNode>(writer, 'node')
    const all = [retired, kept]
    const node = await createNode({ name: 'a', transport: todaysNode.memoryNetwork(), encryptionKeys: all })
    onTestFinished(() => node.close())
    const logger = { debug() {}, info() {}, warn() {}, error() {} }
    const source = (await configOf(writer)).watchKeys({ file, ofFlags: [], all }, node, logger)
    onTestFinished(() => source.stop())
    const refusal = source.edit((keyring) => {
      keyring.add(added)
      keyring.use(added)
      keyring.remove(retired)
    })

    const { keys, problems } = (await configOf(reader)).readKeyFile(file)
    expect([refusal, problems, keys.map((key) => Buffer.from(key))]).toEqual([undefined, [], [added, kept]])
  },
)
