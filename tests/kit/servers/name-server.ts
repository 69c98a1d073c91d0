/** A scriptable name server over UDP and TCP, which stands in for a faulty one. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'

const TYPES = { A: 1, CNAME: 5, AAAA: 28, SRV: 33, ANY: 255 }
/** The header flags of responses without records. A referral neither is authoritative nor offers recursion. */
const FLAGS = {
  NODATA: 0x8180,
  SERVFAIL: 0x8182,
  NXDOMAIN: 0x8183,
  REFUSED: 0x8185,
  truncated: 0x8380,
  referral: 0x8100,
}

export interface Question {
  readonly name: string
  readonly type: string
  readonly isTcp: boolean
}

/** An AAAA value has all eight groups, and an SRV value is `target:port`. */
export type DnsRecord = readonly [type: 'A' | 'AAAA' | 'CNAME' | 'SRV', value: string]
export type Reply = readonly DnsRecord[] | keyof typeof FLAGS | 'silence'
export type Zone = (question: Question) => Reply | Promise<Reply>

export const delayed = (ms: number, reply: Reply): Promise<Reply> => sleep(ms, reply, { ref: false })

const words = (...values: number[]): number[] => values.flatMap((value) => [value >> 8, value & 255])
const nameBytes = (name: string): number[] => [
  ...name.split('.').flatMap((part) => [part.length, ...Buffer.from(part)]),
  0,
]

function recordData([type, value]: DnsRecord): number[] {
  const parts = value.split(':')
  if (type === 'A') return value.split('.').map(Number)
  if (type === 'AAAA') return words(...parts.map((group) => Number.parseInt(group, 16)))
  return type === 'CNAME' ? nameBytes(value) : [...words(0, 0, Number(parts[1])), ...nameBytes(parts[0]!)]
}

async function respond(query: Buffer, isTcp: boolean, zone: Zone): Promise<Buffer | undefined> {
  const labels: string[] = []
  let at = 12
  for (; query[at]! > 0; at += 1 + query[at]!) labels.push(query.toString('latin1', at + 1, at + 1 + query[at]!))
  const type = Object.entries(TYPES).find(([, code]) => code === query.readUInt16BE(at + 1))![0]
  const reply = await zone({ name: labels.join('.').toLowerCase(), type, isTcp })
  if (reply === 'silence') return undefined
  const records =
    typeof reply === 'string' ? [] : reply.filter(([its]) => its === type || its === 'CNAME' || type === 'ANY')
  let owner = [0xc0, 12]
  const answers = records.flatMap((record) => {
    const data = recordData(record)
    const answer = [...owner, ...words(TYPES[record[0]], 1, 0, 0, data.length), ...data]
    if (record[0] === 'CNAME') owner = data
    return answer
  })
  const header = words(
    query.readUInt16BE(0),
    FLAGS[typeof reply === 'string' ? reply : 'NODATA'],
    1,
    records.length,
    0,
    0,
  )
  return Buffer.from([...header, ...query.subarray(12, at + 5), ...answers])
}

/** Starts a name server, by default on a free port of the loopback interface. */
export async function startNameServer(
  zone: Zone,
  host = '127.0.0.1',
  port = 0,
): Promise<{ address: string; close(): void }> {
  let isClosed = false
  const udp = createSocket('udp4', async (query, from) => {
    const response = await respond(query, false, zone)
    if (response && !isClosed) udp.send(response, from.port, from.address)
  })
  const tcp = createServer((socket) => {
    let input = Buffer.alloc(0)
    socket.on('error', () => {})
    socket.on('data', (chunk: Buffer) => {
      input = Buffer.concat([input, chunk])
      while (input.length >= 2 && input.length >= 2 + input.readUInt16BE(0)) {
        void respond(input.subarray(2), true, zone).then(
          (it) => it && socket.write(Buffer.from([...words(it.length), ...it])),
        )
        input = input.subarray(2 + input.readUInt16BE(0))
      }
    })
  })
  await once(udp.bind(port, host), 'listening')
  try {
    await once(tcp.listen(udp.address().port, host), 'listening')
  } catch (error) {
    udp.close()
    // A port that is free for UDP may be in use for TCP.
    if (port === 0 && (error as NodeJS.ErrnoException).code === 'EADDRINUSE') return startNameServer(zone, host)
    throw error
  }
  return {
    address: `${host}:${udp.address().port}`,
    close() {
      isClosed = true
      udp.close()
      tcp.close()
    },
  }
}
