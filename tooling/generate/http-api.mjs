// Generates docs/reference/http-api.md from the OpenAPI description of the admin API. `npm run generate` writes the
// page; with `--check` it fails if the page is out of date.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../bootstrap/checkout.mjs'
import { formatted } from './format.mjs'
import { importSource } from './source.mjs'
import { aligned } from './table.mjs'

const page = join(root, 'docs', 'reference', 'http-api.md')
const { openapi } = await importSource('packages/operations/admin/src/openapi', 'document.ts')

const methods = ['get', 'put', 'post', 'delete']
const operations = Object.entries(openapi.paths).flatMap(([path, item]) =>
  methods.flatMap((method) => (item[method] ? [{ path, method, ...item[method] }] : [])),
)
// Errors that are common to the endpoints, such as failed access checks and malformed bodies or paths.
const common = [
  ...['host-refused', 'origin-refused', 'token-required', 'access-denied', 'not-started', 'internal'],
  ...['json-malformed', 'body-too-large', 'path-malformed', 'query-invalid'],
]
const text = formatted(`# HTTP API

The routes of a member, as \`hearsayd\` and \`@hearsay/admin\` serve them. Each member serves the full OpenAPI 3.1 description at
\`/api/v1/openapi.json\`. This page is generated from it by \`npm run generate\`.

Keys in paths are percent-encoded, slashes as \`%2F\`. Every route but \`/live\`, \`/ready\` and \`/metrics\` needs [the token](../security.md#the-http-api). Every error response is \`application/problem+json\`, and
its \`type\` is \`urn:hearsay:problem:\` followed by a name from the last column, or one of: ${common.map((name) => `\`${name}\``).join(', ')}.

${routes().join('\n')}

A request with an unknown or ambiguous parameter, or with a field that a built-in codec does not have, is refused with 400.
Only reads of the probes, the metrics and the HTML pages accept any parameter.

A \`PUT\` stores its whole body, or stores nothing and fails. The result of \`GET\` can be edited and sent back. An entry without \`timestampMs\` is a new write, even with the stored value.
A counter's \`value\` cannot be edited: \`{"add": N}\` adds N, and with \`If-Match\` it sets the counter to N. A number that would be rounded, or a field that occurs twice, is refused with 400.

- **With \`If-Match\`**, the body replaces the value, even if it is an older copy. \`If-Match: *\` replaces any version.
- **Without \`If-Match\`**, the body is merged, and the entries that it omits stay. A copy of the value is refused with 409 if it lacks a stored entry, or if one of its entries has been written since.

An ETag belongs to one value of a key in one process. It matches nothing on another member or after a restart, so send a read and its conditional write to the same member.
A watch that resumes after its key has expired or was purged begins with a \`value\` event whose \`deleted\` is true.

\`GET /api/v1/kv\` lists every key unless it has a \`limit\`. A response with \`next\` has further keys: repeat the request with that value as \`after\`.
The member keeps working while it lists, so a key that is created or purged meanwhile may or may not appear. Every other key appears once.

A watch begins with the value. Each \`change\` event has the changed entries in \`change\`, with removed ones as tombstones, and the whole value in \`value\`.
Once a value other than a register has exceeded 64 KiB of JSON, that stream no longer repeats it, and \`value\` is a string that begins with \`omitted\`.
A client of a value that can grow so large applies \`change\`, or reads the key with \`GET\`.

See [backup and restore](../../apps/daemon/README.md#backup-and-restore) for what \`/api/v1/backup\` and \`/api/v1/restore\` cover.

The HTML pages are \`/\` (the live page), \`/memberlist\` and \`/rings/{key}\`. The last two match dskit's, and with \`Accept: application/json\` they return dskit's JSON.
As on dskit's page, a \`POST\` of \`forget=ID\` to \`/rings/{key}\` removes any instance. With \`force=false\`, which the page's own form sends, it refuses a running one with 409.
`)
if (!process.argv.includes('--check')) writeFileSync(page, text)
else if (readFileSync(page, 'utf8') !== text) {
  console.error('docs/reference/http-api.md is not what the source says: run npm run generate')
  process.exit(1)
} else console.log('docs/reference/http-api.md is what the source says')

function routes() {
  const rows = operations.map(({ path, method, summary, parameters = [], responses }) => [
    `\`${method.toUpperCase()} ${path}\``,
    summary,
    parameters.map(parameter).join('; '),
    problems(responses).join(', '),
  ])
  return aligned([['route', 'does', 'parameters', 'refusals'], ...rows].map((row) => row.map(escaped)))
}

function parameter({ name, in: place, description, schema }) {
  const label = place === 'query' ? `?${name}=` : name
  const values = schema.enum?.map((value) => `\`${value}\``).join(', ')
  const meaning = [description ?? schema.description, values].filter(Boolean).join(': ')
  return meaning === '' ? `\`${label}\`` : `\`${label}\` ${meaning}`
}

/** Returns the names of the errors that are specific to an endpoint. */
function problems(responses) {
  return Object.entries(responses)
    .filter(([, { content }]) => content?.['application/problem+json'])
    .flatMap(([status, { description }]) =>
      description
        .split(', ')
        .filter((name) => !common.includes(name))
        .map((name) => `\`${name}\` (${status})`),
    )
}

function escaped(cell) {
  return cell.replaceAll('|', '\\|')
}
