/** `hearsay members`. */
import type { MemberJson } from '@hearsay/admin/internal'
import type { Client } from './client.ts'
import { type Column, colourOfState, formatTable, jsonLine, type View } from './output.ts'

export async function members(client: Client, view: View): Promise<string> {
  const answer = await client.json<{ members: readonly MemberJson[] }>('/api/v1/members')
  if (view.json) return jsonLine(answer)
  const hasMeta = answer.members.some(({ meta }) => meta !== '')
  return membersTable(answer.members, view.colour, hasMeta ? (await import('./meta-text.ts')).metaText : String)
}

export function membersTable(
  list: readonly MemberJson[],
  colour: boolean,
  metaText: (base64: string) => string,
): string {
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
