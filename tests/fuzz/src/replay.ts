/** Replays one input through every reader, and prints each result and its cost. */
import { readFileSync } from 'node:fs'
import { fromHex } from '@hearsay/encoding'
import type { StreamReaderOptions } from '@hearsay/wire'
import { Finding } from './finding.ts'
import { measure } from './meter.ts'
import { checkPacket } from './packet-check.ts'
import { receivers } from './packet-source.ts'
import { checkStream } from './stream-check.ts'
import type { Subject } from './subject.ts'
import { checkDecoding } from './value-stage.ts'

/** Maximum number of characters printed per message. */
const SHOWN_LETTERS = 300
/**
 * Maximum size of an input that is also read byte by byte. For longer inputs, the cost of doing so may be the bug
 * itself.
 */
const MAX_BYTEWISE_BYTES = 4096

/**
 * Replays an input, and returns true if there is no finding. `hex` is hex digits, or `@` and the path of a file that
 * contains them.
 */
export function replay(hex: string, subject: Subject, say: (line: string) => void): boolean {
  const bytes = fromHex(hex.startsWith('@') ? readFileSync(hex.slice(1), 'utf8') : hex)
  say(`${bytes.length} bytes`)
  let isFine = true
  const attempt = (title: string, run: () => unknown): void => {
    try {
      const { cost, result } = measure(run)
      say(`${title}: ${shown(result)}; ${JSON.stringify(cost)}`)
    } catch (error) {
      isFine = false
      say(
        `${title}: ${error instanceof Finding ? `${error.kind}: ` : ''}${error instanceof Error ? error.stack : error}`,
      )
    }
  }
  for (const receiver of Object.values(receivers))
    attempt(`as a packet, ${receiver.name}`, () => {
      const packet = { kind: 'noise', bytes, receiver, sent: undefined, whole: false } as const
      const { messages, drops } = checkPacket(subject, packet)
      return { messages, drops }
    })
  attempt('as a value', () => checkDecoding(subject, bytes))
  const every = Array.from({ length: Math.max(0, Math.min(bytes.length, MAX_BYTEWISE_BYTES) - 1) }, (_, at) => at + 1)
  for (const { name, ...surroundings } of Object.values(receivers))
    for (const role of ['acceptor', 'initiator'] as const)
      for (const cuts of [[], every]) {
        const options: StreamReaderOptions = { role, ...surroundings }
        const stream = { kind: 'noise', bytes, cuts, options, as: name, sent: undefined, whole: false } as const
        const title = `as a stream, ${role}, ${name}, ${cuts.length === 0 ? 'whole' : 'byte by byte'}`
        attempt(title, () => checkStream(subject, stream, true).result)
      }
  return isFine
}

const shown = (value: unknown): string =>
  JSON.stringify(value, (_key, each) =>
    each instanceof Uint8Array ? `${each.length} bytes` : typeof each === 'bigint' ? `${each}n` : each,
  ).slice(0, SHOWN_LETTERS)
