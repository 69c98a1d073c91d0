// Goal: the dashboard and the alerts query only metrics that exist. Method: each metric and label that they use is
// looked up in the metrics output of a real member.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createAdmin } from '@hearsay/admin'
import { createNode, memoryNetwork } from '@hearsay/node'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'

const folder = join(import.meta.dirname, '..', 'monitoring')
const read = (file: string) => readFileSync(join(folder, file), 'utf8')
const dashboard = JSON.parse(read('grafana-dashboard.json')) as {
  readonly panels: readonly { readonly targets?: readonly { readonly expr: string }[] }[]
}
const queries = {
  'grafana-dashboard.json': dashboard.panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr)),
  'alerts.yaml': Array.from(read('alerts.yaml').matchAll(/^ {8}expr: (.*(?:\n {10}.*)*)$/gm), (match) => match[1]!),
}

let metrics = ''
const closing: (() => unknown)[] = []
beforeAll(async () => {
  const node = await createNode({ name: 'a', transport: memoryNetwork(), propagationDelayTracker: {} })
  closing.push(() => node.close())
  await node.ring('workers').join()
  metrics = await (
    await createAdmin(node, { apiToken: 'unused' }).fetch(new Request('http://localhost/metrics'))
  ).text()
})
afterAll(() => Promise.all(closing.map((close) => close())))

describe.each(Object.entries(queries))('%s', (_file, expressions) => {
  it('contains more than five queries', () => expect(expressions.length).toBeGreaterThan(5))

  it.each(expressions)('queries only exported metrics and labels in %s', (expression) => {
    const selectors = [...expression.matchAll(/\b((?:memberlist|hearsay|ring)_\w+)(?:\{([^}]*)\})?/g)]
    expect(selectors.length).toBeGreaterThan(0)
    for (const [, name = '', matchers = ''] of selectors) {
      expect(metrics).toMatch(new RegExp(`^# HELP ${name.replace(/(?<=_seconds)_(bucket|count)$/, '')} `, 'm'))
      for (const [, label, value] of matchers.matchAll(/(\w+)="(\w+)"/g))
        expect(metrics).toMatch(new RegExp(`^${name}\\{[^}]*${label}="${value}"`, 'm'))
    }
  })
})

describe('the documented table of metric reasons', () => {
  const packages = join(folder, '..', '..', 'packages')
  const source = (file: string) => readFileSync(join(packages, file), 'utf8')
  const matches = (text: string, pattern: RegExp) => Array.from(text.matchAll(pattern), (match) => match[1]!)
  /** Returns the string literals of a union type. */
  const wordsOf = (file: string, type: string) =>
    matches(source(file).split(`type ${type} =`)[1]!.split('\n\n')[0]!, /'([a-z-]+)'/g)
  const counted = readdirSync(join(packages, 'membership/src'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .flatMap((file) => matches(source(`membership/src/${file}`), /(?:drops\.add|\.ignored|ignore)\('([a-z-]+)'/g))
  const countedOnConnections = readdirSync(join(packages, 'extensions/messaging/src'), {
    recursive: true,
    encoding: 'utf8',
  })
    .filter((file) => file.endsWith('.ts'))
    .flatMap((file) =>
      matches(
        source(`extensions/messaging/src/${file}`),
        /(?:\.(?:drop|refuse|reject)\(|ignore\(effects, |'ignored', reason: )'([a-z-]+)'/g,
      ),
    )
  const reasons = new Set([
    ...wordsOf('wire/src/drop.ts', 'DropReason'),
    ...wordsOf('transport/src/transport.ts', 'TransportDropReason'),
    ...wordsOf('extensions/messaging/src/wire/batches.ts', 'BatchProblem'),
    ...wordsOf('extensions/messaging/src/sessions/inputs-effects.ts', 'CloseReason').flatMap((reason) =>
      reason === 'idle' ? [] : `connection-${reason}`,
    ),
    ...counted,
    ...countedOnConnections,
  ])
  const explained = [...read('../reference/refusals.md').matchAll(/`([a-z-]+)(…?)`/g)]

  it.each([...reasons])('explains %s', (reason) =>
    expect(explained.some(([, name, isStart]) => (isStart ? reason.startsWith(name!) : reason === name))).toBe(true),
  )
})
