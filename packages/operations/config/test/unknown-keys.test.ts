// Tests that a server's file may have keys of any version, and that misspellings are still errors.
import { describe, expect, it } from 'vitest'
import { parseConfig, problemLines } from '../src/config.ts'

/** Returns the ignored settings of a valid file, or else its problems. */
function read(fileText: string, ...argv: string[]): readonly string[] | string {
  const request = parseConfig(['-config.file=x.yaml', ...argv], {}, undefined, fileText)
  if (request.kind === 'invalid') return problemLines(request.problems)
  return request.kind === 'run' ? request.config.ignored : request.kind
}

describe.each([
  ['Cortex', 'auth_enabled: false\n'],
  ['Mimir', 'blocks_storage: {}\n'],
  ['Loki', 'schema_config: {}\n'],
  ['Tempo', 'storage: {trace: {backend: local}}\n'],
  ['a server, with only a ring', 'ingester: {ring: {heartbeat_timeout: 10m}}\n'],
  ['a server, edited for hearsayd', 'data_dir: /data\nschema_config: {}\n'],
])('a file of %s', (_, server) => {
  it.each([
    ['memberlist: {packet_read_timeout: 5s}', 'memberlist.packet_read_timeout'],
    ['memberlist: {tls_max_version: a}', 'memberlist.tls_max_version (did you mean tls_min_version?)'],
    ['memberlist: {later: {a: 1}}', 'memberlist.later'],
    ['memberlist: {join_members: [a], rejoin_members: [b]}', 'memberlist.rejoin_members (did you mean join_members?)'],
    ['memberlist: {zone_aware_routing: {rule_1: a}}', 'memberlist.zone_aware_routing.rule_1 (did you mean role?)'],
    ['server: {enable_channelz: true}', 'server.enable_channelz'],
    ['memberlist: {packet_idle_timeout: 5s}', 'memberlist.packet_idle_timeout (did you mean packet_dial_timeout?)'],
  ])('is accepted with %s, which is reported as ignored', (setting, ignored) => {
    for (const argv of [['-profile=mimir'], []])
      expect(read(server + setting, ...argv)).toEqual(expect.arrayContaining([ignored]))
  })

  it.each([
    ['memberlist: {encryption_key_fiel: /keys}', 'did you mean encryption_key_file?'],
    ['memberlist: {join_member: [a]}', 'did you mean join_members?'],
    ['memberlist: {tls_enabeld: true}', 'did you mean tls_enabled?'],
    ['memberlist: {join: [a]}', 'did you mean join_members?'],
    ['memberlst: {join_members: [a]}', 'must be nested under memberlist'],
    ['memberlst: {cluster_label: a}', 'did you mean memberlist?'],
    ['server: {api_token_fiel: /token}', 'did you mean api_token_file?'],
    ['ring: {key: a, later: 1}', 'no such key'],
  ])('is refused with %s', (setting, problem) => {
    expect(read(server + setting, '-profile=mimir')).toEqual(expect.stringContaining(problem))
  })
})

it("Cortex's packet_read_timeout is ignored in an excerpt of its file, and as a flag", () => {
  expect(read('memberlist: {packet_read_timeout: 5s}', '-profile=mimir', '-memberlist.packet-read-timeout=5s')).toEqual(
    ['-memberlist.packet-read-timeout', 'memberlist.packet_read_timeout'],
  )
})
