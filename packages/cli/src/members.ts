/** `hearsay members`. */
import type { MemberJson } from '@hearsay/admin/internal'
import type { PlainValue } from '@hearsay/kv'
import { toJsonValue } from '@hearsay/kv/internal'
import { tagsInMeta } from '@hearsay/membership/internal'
import { decodeTags } from '@hearsay/node/internal'
import type { Client } from './client.ts'
import { type Column, colourOfState, formatTable, jsonLine, type View } from './output.ts'

export async function members(client: Client, view: View): Promise<string> {
  const answer = await client.json<{ members: readonly MemberJson[] }>('/api/v1/members')
  return view.json ? jsonLine(answer) : membersTable(answer.members, view.colour)
}

export function membersTable(list: readonly MemberJson[], colour: boolean): string {
  const columns: readonly Column<MemberJson>[] = [
    { title: 'NAME', cell: ({ name }) => name },
    { title: 'ADDRESS', cell: ({ addr, port }) => `${addr.includes(':') ? `[${addr}]` : addr}:${port}` },
    { title: 'STATE', cell: ({ state }) => state, colourOf: colourOfState },
    { title: 'INCARNATION', cell: ({ incarnation }) => incarnation, right: true },
    { title: 'PROTOCOL', cell: ({ protocol }) => protocol, right: true },
    { title: 'RTT', cell: ({ rttMs }) => (rttMs === null ? '-' : `${rttMs.toFixed(1)}ms`), right: true },
    { title: 'META', cell: ({ meta }) => metaText(meta) },
  ]
  return formatTable(list, columns, colour)
}

/** The magic first byte of Serf agent metadata that contains tags. */
const SERF_TAGS = 0xff

/** Returns a member's tags as `name=value` pairs. Metadata in another format stays in base64. */
function metaText(base64: string): string {
  const meta = Buffer.from(base64, 'base64')
  const isSerf = meta[0] === SERF_TAGS
  const tags = Object.entries(isSerf ? decodeTags(meta) : tagsInMeta(meta))
  if (tags.length === 0 && !isSerf) return base64
  return tags.map(([name, value]) => `${name}=${tagText(value)}`).join(' ')
}

function tagText(tag: unknown): string {
  const json = toJsonValue(tag as PlainValue)
  return typeof json === 'string' ? json : JSON.stringify(json)
}
