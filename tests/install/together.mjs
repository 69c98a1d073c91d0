// Runs the last release and the current packages in one cluster. Each version is installed in its own folder, and runs
// as processes on loopback.

import { spawn } from 'node:child_process'
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { published } from '@hearsay/release/published.mjs'
import { COMMITS, RELEASE } from '@hearsay/release/releases.mjs'
import { withSourceModule } from '@hearsay/test-kit/processes/typescript.mjs'
import { check } from '@hearsay/test-kit/reports/check.mjs'
import { runAsync } from './run-async.mjs'
import { install, pack } from './tarballs.mjs'

/**
 * Installs the last release in `folder`, or builds and packs the commit that counts as one. Returns the name of the
 * release.
 */
export function installEarlier(folder, work) {
  const tag = run('git', ['tag', '--list', '@hearsay/node@*', '--sort=-v:refname'], root).split('\n')[0]
  if (tag) {
    mkdirSync(folder)
    writeFileSync(join(folder, 'package.json'), '{"private":true}')
    run('npm', ['install', '--no-audit', '--no-fund', '--loglevel=error', tag], folder)
    return tag
  }
  const checkout = join(work, 'earlier-checkout')
  run('git', ['worktree', 'add', '--detach', checkout, COMMITS[RELEASE]], root)
  try {
    run('pnpm', ['install', '--frozen-lockfile', '--prefer-offline'], checkout)
    const packages = published(checkout).filter(({ name }) => name !== '@hearsay/daemon')
    for (const { folder: source, exports } of packages) {
      const entries = Object.values(exports).flatMap((entry) => entry['@hearsay/source'] ?? [])
      run('tsup', [...entries, '--no-config', '--format=esm', '--target=node26', '--sourcemap'], source)
    }
    install(folder, Object.fromEntries(packages.map((each) => [each.name, pack(each, join(work, 'earlier'))])))
  } finally {
    run('git', ['worktree', 'remove', '--force', checkout], root)
  }
  return RELEASE
}

/** Installs `@hearsay/node` of a released commit as one bundle, which is much faster than packing its packages. */
export async function installBundled(folder, release) {
  const home = join(folder, 'node_modules', '@hearsay', 'node')
  mkdirSync(home, { recursive: true })
  writeFileSync(join(home, 'package.json'), '{"exports":"./index.mjs"}')
  await withSourceModule(join(root, 'tests/kit/releases.ts'), ({ bundleReleased }) =>
    copyFileSync(bundleReleased(release, 'node'), join(home, 'index.mjs')),
  )
}

/**
 * The program of one member. It writes values under its name, reports when it sees all members and their values, and
 * leaves on command.
 */
const member = `
import { once } from 'node:events'
import { counter, createNode, lastWriterMap, orSet } from '@hearsay/node'
const [name, seed, count] = process.argv.slice(2)
const node = await createNode({ name, join: seed ? [seed] : [], requireJoin: Boolean(seed), bindAddress: '127.0.0.1', bindPort: 0 })
const tell = (what) => console.log(JSON.stringify(what))
tell({ address: node.address })
await node.kv.update('set', orSet, (set) => set.add(name))
await node.kv.update('hits', counter, (hits) => hits.add(1))
await node.kv.update('map', lastWriterMap, (map) => map.set(name, { at: name }))
const ring = node.ring('ring')
await ring.join({ tokens: 32 })
const view = () => ({
  members: node.members().filter(({ status }) => status === 'alive').map(({ name }) => name).sort(),
  set: [...(node.kv.get('set', orSet) ?? [])].sort(),
  hits: node.kv.get('hits', counter)?.value,
  map: Object.fromEntries([...(node.kv.get('map', lastWriterMap) ?? [])].sort()),
  instances: ring.instances().map(({ id, state }) => id + ' ' + state).sort(),
  owners: Array.from({ length: 50 }, (_, job) => ring.owner('job-' + job)?.instance.id).join(' '),
})
const isWhole = ({ members, set, hits, map, instances }) =>
  [members.length, set.length, hits, Object.keys(map).length, instances.filter((each) => each.endsWith('ACTIVE')).length].every((each) => each === Number(count))
while (!isWhole(view())) await new Promise((resolve) => setTimeout(resolve, 50))
tell(view())
await once(process.stdin, 'data')
await node.leave()
tell({ left: name })
process.exit()
`

/** Checks that two members of each version form a cluster, converge, and leave gracefully. */
export async function checkTogether(folders, what) {
  await check(`a cluster of both: today's packages and ${what}`, async () => {
    const children = []
    try {
      const lines = []
      let seed = ''
      for (const [index, folder] of [...folders, ...folders].entries()) {
        writeFileSync(join(folder, 'member.mjs'), member)
        const child = spawn(process.execPath, ['member.mjs', `m${index}`, seed, '4'], {
          cwd: folder,
          stdio: ['pipe', 'pipe', 'inherit'],
        })
        children.push(child)
        const told = createInterface(child.stdout)[Symbol.asyncIterator]()
        lines.push(async () => {
          const { value, done } = await told.next()
          if (done) throw new Error(`m${index} ended`)
          return value
        })
        const { address } = JSON.parse(await lines[index]())
        seed ||= address
      }
      const views = await Promise.all(lines.map((next) => next()))
      if (new Set(views).size !== 1) throw new Error(`they do not agree:\n${views.join('\n')}`)
      for (const [index, child] of children.entries()) {
        child.stdin.write('leave\n')
        await lines[index]()
      }
    } finally {
      for (const child of children) child.kill('SIGKILL')
    }
  })
}

/**
 * A program that stores a value of each type in a data directory, or opens an existing one, and prints the contents.
 */
const keeper = `
import { counter, createNode, lastWriterMap, orSet, register } from '@hearsay/node'
const [dataDir, step] = process.argv.slice(2)
const node = await createNode({ name: 'keeper', dataDir, bindAddress: '127.0.0.1', bindPort: 0 })
const ring = node.ring('ring')
if (step === 'write') {
  await node.kv.update('set', orSet, (set) => set.add('a').add('b'))
  await node.kv.update('set', orSet, (set) => set.delete('b'))
  await node.kv.update('hits', counter, (hits) => hits.add(3))
  await node.kv.update('map', lastWriterMap, (map) => map.set('at', { deep: [1, 'two', null] }))
  await node.kv.update('one', register, (one) => one.set('text'))
  await node.kv.update('gone', orSet, (set) => set.add('x'))
  await node.kv.delete('gone')
}
await ring.join({ tokens: 16 })
console.log(
  JSON.stringify({
    set: [...node.kv.get('set', orSet)],
    hits: node.kv.get('hits', counter)?.value,
    map: [...node.kv.get('map', lastWriterMap)],
    one: node.kv.get('one', register).value,
    gone: node.kv.get('gone', orSet) === undefined,
    tokens: [...ring.instances()[0].tokens],
  }),
)
await node.close()
process.exit()
`

/** Checks that the current packages can read a data directory written by the released packages. */
export async function checkStored(earlier, today, work, what) {
  await check(`today's packages open what ${what} stored`, async () => {
    const dataDir = join(work, `kept-${encodeURIComponent(what)}`)
    const open = (folder, step) => {
      writeFileSync(join(folder, 'keeper.mjs'), keeper)
      return runAsync(process.execPath, ['keeper.mjs', dataDir, step], folder)
    }
    const before = await open(earlier, 'write')
    const after = await open(today, 'read')
    if (!before.includes('"hits":3') || before !== after) throw new Error(`stored ${before}found  ${after}`)
  })
}
