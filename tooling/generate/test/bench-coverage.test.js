// Goal: the scaling benchmark leaves out no public call, route, page or command without a reason. Method: the lists
// come from the route table, the OpenAPI description, the commands' help and the compiler.

import { openapi } from '@hearsay/admin/src/openapi/document.ts'
import { resources } from '@hearsay/admin/src/routes.ts'
import { titles } from '@hearsay/bench/src/scaling/main.mjs'
import { unsized } from '@hearsay/bench/src/scaling/unsized.mjs'
import { runCli } from '@hearsay/cli'
import ts from 'typescript'
import { expect, it } from 'vitest'
import { declared, isInternal, isOwn, publicApi } from '../public-api.mjs'

/** The objects through which a program reaches a collection. */
const objects = {
  '@hearsay/node': ['HearsayNode', 'KvStore', 'TypedKey', 'CrdtKey', 'Register', 'LastWriterMap', 'OrSet', 'Counter'],
  '@hearsay/ring': ['Ring', 'RingView', 'RingRpc', 'TenantShard'],
  '@hearsay/messaging': ['Rpc', 'Topic', 'Subscription', 'Presence', 'PresenceHandle'],
  '@hearsay/sharding': ['ShardedState'],
  '@hearsay/lease': ['Leases'],
}

function methods() {
  const { checker, exports } = publicApi()
  const isMethod = (member) =>
    isOwn(member) &&
    !isInternal(member) &&
    /^[a-z]/.test(member.name) &&
    !(ts.getCombinedModifierFlags(member.declarations[0]) & ts.ModifierFlags.NonPublicAccessibilityModifier) &&
    checker.getTypeOfSymbol(member).getCallSignatures().length > 0
  return Object.entries(objects).flatMap(([entry, names]) =>
    names.flatMap((name) => {
      const symbol = declared(
        checker,
        exports.get(entry).find((each) => each.name === name),
      )
      return checker
        .getDeclaredTypeOfSymbol(symbol)
        .getProperties()
        .filter(isMethod)
        .map((each) => `${name}.${each.name}`)
    }),
  )
}

const routes = () =>
  [...Object.entries(openapi.paths), ...Object.entries(resources({ options: {} }))].flatMap(([path, handlers]) =>
    Object.keys(handlers)
      .filter((method) => method !== 'parameters')
      .map((method) => `${method.toUpperCase()} ${path.replace(':key', '{key}')}`),
  )

async function commands(path = []) {
  let help = ''
  await runCli([...path, '--help'], {
    stdout: (text) => {
      help += text
    },
    stderr() {},
    version: '',
  })
  const lists = help.match(/^(Commands|With(out)? a daemon):\n(.+\n)+/gm) ?? []
  const found = []
  for (const [name] of lists.join('').matchAll(/(?<=^ {2})[a-z-]+/gm)) {
    found.push(['hearsay', ...path, name].join(' '))
    // `run` would pass `--help` on to a member.
    if (name !== 'run' && name !== 'help') found.push(...(await commands([...path, name])))
  }
  return found
}

it('every public call, route, page and command is in the scaling table, or has a reason not to be', async () => {
  const named = (await titles()).join().match(/(?<=`)([A-Z]\w+\.\w+|[A-Z]+ \/[^`]*|hearsay [a-z -]+)(?=`)/g)
  const exempt = Object.values(unsized).flat()
  const sorted = (names) => [...new Set(names)].sort()
  expect(sorted([...named, ...exempt])).toEqual(sorted([...methods(), ...routes(), ...(await commands())]))
  expect(exempt.filter((name) => named.includes(name))).toEqual([])
})
