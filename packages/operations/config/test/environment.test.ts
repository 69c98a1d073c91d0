// Tests the name of each setting in each source, the precedence of the sources, and Kubernetes service variables.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { effectiveConfig, parseConfig } from '../src/config.ts'
import { environmentName, type Flag, yamlPath } from '../src/flags/flag.ts'
import { flags } from '../src/flags/flags.ts'
import type { Config } from '../src/resolved-config.ts'

const scratch = mkdtempSync(join(tmpdir(), 'hearsayd-environment-'))
afterAll(() => rmSync(scratch, { recursive: true, force: true }))
const file = join(scratch, 'hearsay.yaml')
writeFileSync(file, 'profile: wan\nmemberlist:\n  cluster_label: file\n  join_members: [file-1, file-2]\n')

const config = (environment: Readonly<Record<string, string>>, ...argv: string[]): Config => {
  const request = parseConfig(argv, environment)
  if (request.kind !== 'run') throw new Error(JSON.stringify(request))
  return request.config
}
const problems = (environment: Readonly<Record<string, string>>) => {
  const request = parseConfig([], environment)
  return request.kind === 'invalid' ? request.problems : []
}

describe('setting names', () => {
  const entries = Object.entries<Flag<unknown>>(flags)

  it.each([
    ['variables', environmentName],
    ['keys of files', yamlPath],
  ])('of %s are different for different flags', (_, nameOf) => {
    const names = entries.flatMap(([name, flag]) => nameOf(name, flag) ?? [])
    expect(names.length).toBeGreaterThan(90)
    expect(new Set(names).size).toBe(names.length)
  })

  it('are derived from the flag name', () => {
    expect(environmentName('memberlist.zone-aware-routing.enabled', {})).toBe(
      'HEARSAY_MEMBERLIST_ZONE_AWARE_ROUTING_ENABLED',
    )
    expect(yamlPath('memberlist.zone-aware-routing.enabled', {})).toBe('memberlist.zone_aware_routing.enabled')
  })
})

describe('the value of a flag', () => {
  const named = `-config.file=${file}`

  it('is taken from the command line, the environment, the file or the profile, in that order', () => {
    const variables = { HEARSAY_MEMBERLIST_CLUSTER_LABEL: 'variable', HEARSAY_PROFILE: 'local' }
    expect(config({}, named)).toMatchObject({ profile: 'wan', values: { 'memberlist.cluster-label': 'file' } })
    expect(config(variables, named)).toMatchObject({
      profile: 'local',
      values: { 'memberlist.cluster-label': 'variable' },
    })
    const all = config(variables, named, '-memberlist.cluster-label=flag', '-profile=lan')
    expect(all).toMatchObject({ profile: 'lan', values: { 'memberlist.cluster-label': 'flag' } })
    expect(all.given.get('memberlist.cluster-label')).toBe('-memberlist.cluster-label')
  })

  it('replaces a list from another source instead of merging with it', () => {
    const join = (...[environment, ...argv]: Parameters<typeof config>) =>
      config(environment, ...argv).values['memberlist.join']
    expect(join({}, named)).toEqual(['file-1', 'file-2'])
    expect(join({ HEARSAY_MEMBERLIST_JOIN: 'a,b' }, named)).toEqual(['a', 'b'])
    expect(join({ HEARSAY_MEMBERLIST_JOIN: 'a,b' }, named, '-memberlist.join=c', '-memberlist.join=d')).toEqual([
      'c',
      'd',
    ])
    expect(join({}, named, '-memberlist.join=')).toEqual([])
  })

  it('is validated in every source, even an overridden one', () => {
    const request = parseConfig(['-memberlist.bind-port=1'], { HEARSAY_MEMBERLIST_BIND_PORT: 'x' })
    expect(request).toMatchObject({ kind: 'invalid', problems: [{ flag: 'HEARSAY_MEMBERLIST_BIND_PORT' }] })
  })
})

describe('environment variables', () => {
  it('can select the configuration file and enable variable expansion in it', () => {
    expect(config({ HEARSAY_CONFIG_FILE: file, HEARSAY_CONFIG_EXPAND_ENV: 'true' }).profile).toBe('wan')
  })

  it('that Kubernetes creates for services are ignored', () => {
    const service = {
      HEARSAY_SERVICE_HOST: '10.0.0.1',
      HEARSAY_PORT: 'tcp://10.0.0.1:7946',
      HEARSAY_PORT_7946_TCP_ADDR: '10.0.0.1',
      HEARSAY_SERVICE_PORT_HTTP: '8080',
      HEARSAY_RING_PORT: 'tcp://10.0.0.2:1',
      HEARSAY_VERSION: '1.0.0',
      HEARSAY_DEBUG: '1',
    }
    expect(config(service).given.size).toBe(0)
  })

  it('that are empty are ignored, except for security settings', () => {
    expect(config({ HEARSAY_MEMBERLIST_BIND_PORT: '', HEARSAY_SERVER_HTTP_LISTEN_ADDRESS: '' }).given.size).toBe(0)
    for (const guard of [
      'MEMBERLIST_ENCRYPTION_KEY',
      'MEMBERLIST_ENCRYPTION_KEY_FILE',
      'MEMBERLIST_ALLOWED_CIDR',
      'SERVER_API_TOKEN_FILE',
    ])
      expect(problems({ [`HEARSAY_${guard}`]: '' })).toMatchObject([{ flag: `HEARSAY_${guard}` }])
  })

  it('with a misspelt name are refused', () => {
    expect(problems({ HEARSAY_MEMBERLIST_JION: 'a' })).toEqual([
      { flag: 'HEARSAY_MEMBERLIST_JION', message: 'no such setting; did you mean HEARSAY_MEMBERLIST_JOIN?' },
    ])
  })
})

describe('the effective configuration', () => {
  it('contains every file setting in the structure of the YAML file, and no secrets', () => {
    const key = Buffer.alloc(32, 7).toString('base64')
    const shown = effectiveConfig(
      config({ HEARSAY_MEMBERLIST_ENCRYPTION_KEY: key }, '-profile=mimir', '-memberlist.join=a'),
    )
    expect(shown).toMatchObject({
      profile: 'mimir',
      memberlist: {
        join_members: ['a'],
        gossip_interval: '200ms',
        bind_port: 7946,
        advertise_port: null,
        compression_enabled: true,
        encryption_key: ['********'],
        zone_aware_routing: { enabled: false },
      },
      server: { http_listen_address: '127.0.0.1', log_level: 'info' },
    })
    expect(JSON.stringify(shown)).not.toContain(key)
  })
})
