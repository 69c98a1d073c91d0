// Checks the layering rules of docs/contributing/architecture.md: imports point only where they may and form no cycle,
// the core imports no extension, only system and socket files use clocks, randomness or the network, every
// index.ts is a list of re-exports, and the apps only compose.

import { readdirSync, readFileSync, statSync } from 'node:fs'
import { basename, join, relative } from 'node:path'
import { root } from '../bootstrap/checkout.mjs'
import { packageFolders } from '../bootstrap/package-folders.mjs'
import { boundaryProblems } from './boundary.mjs'

/**
 * The workspace packages that each package may import. Those under `type` are for type imports only. Every package may
 * import runtime.
 */
const layers = {
  'packages/support/runtime': {},
  'packages/support/encoding': {},
  'packages/wire': { encoding: 'any' },
  'packages/transport': {},
  'packages/membership': { wire: 'any', transport: 'type' },
  'packages/kv': { encoding: 'any', membership: 'type' },
  'packages/ring': { encoding: 'any', kv: 'type' },
  'packages/extensions/messaging': { encoding: 'any', wire: 'any', transport: 'type', membership: 'any' },
  'packages/extensions/discovery': { wire: 'any', transport: 'any', membership: 'any' },
  'packages/extensions/persistence': { kv: 'any', ring: 'any', membership: 'type' },
  'packages/extensions/etcd': { encoding: 'any' },
  'packages/extensions/lease': { etcd: 'any' },
  'packages/extensions/ring-stores': { encoding: 'any', etcd: 'any', ring: 'any', kv: 'type' },
  'packages/extensions/serf': { encoding: 'any', wire: 'any', membership: 'any' },
  'packages/operations/admin': { kv: 'any', membership: 'type', ring: 'type', wire: 'type' },
  'packages/support/simulator': { wire: 'any', transport: 'any', membership: 'any' },
  'packages/extensions/sharding': { encoding: 'any', node: 'type' },
  'packages/extensions/map': { encoding: 'any', messaging: 'any', ring: 'any', node: 'type' },
  'packages/extensions/http': { messaging: 'any', node: 'type' },
  'packages/extensions/socket.io-adapter': { node: 'type' },
  'packages/operations/config': { node: 'any', 'ring-stores': 'type' },
  'packages/operations/cli': {
    node: 'any',
    admin: 'any',
    config: 'any',
    wire: 'any',
    discovery: 'any',
    membership: 'any',
    kv: 'any',
    ring: 'any',
    'ring-stores': 'any',
  },
  'apps/node': {
    wire: 'any',
    transport: 'any',
    membership: 'any',
    kv: 'any',
    ring: 'any',
    serf: 'any',
    messaging: 'any',
    discovery: 'any',
    persistence: 'any',
  },
  'apps/daemon': { node: 'any', admin: 'any', cli: 'any', config: 'any', 'ring-stores': 'any' },
  'apps/demo': { node: 'any', map: 'any', admin: 'any', config: 'any', transport: 'any' },
}

/**
 * The folders of a package, lowest first. A file may import, types included, from its own folder, from lower ones, and
 * from the files directly in `src`. Of those, only the entry points may import from a folder.
 */
const folders = {
  'packages/support/runtime': ['collections', 'host', 'async', 'time', 'machines', 'logging', 'validation', 'member'],
  'packages/membership': [
    'types',
    'table',
    'dissemination',
    'status',
    'sync',
    'detection',
    'joining',
    'machine',
    'dns',
    'options',
    'io',
    'seeds',
    'api',
  ],
  'packages/ring': [
    'instances',
    'mimir',
    'lookup',
    'tokens',
    'options',
    'requests',
    'members',
    'moves',
    'lifecycler',
    'partitions',
    'api',
  ],
  // The replica applies the rules for running beside Mimir, which in turn use the replica and gossip.
  'packages/kv': [
    'types',
    'values',
    'rules',
    'dskit',
    'replica',
    'telemetry',
    'gossip',
    'dskit',
    'connections',
    'tree',
    'anti-entropy',
    'sync',
    'store',
    'published',
    'member',
  ],
  'packages/extensions/messaging': [
    'wire',
    'telemetry',
    'sessions',
    'calls',
    'clocks',
    'topics',
    'presence',
    'streams',
    'gaps',
    'announcements',
    'api',
  ],
  'packages/extensions/map': ['storage', 'calls', 'replica', 'api', 'adapters'],
  'packages/extensions/sharding': ['copies', 'databases', 'placement', 'storage', 'calls', 'keys', 'handover', 'api'],
}
const isEntryPoint = (file) => /\/src\/(index|internal|contract|laws|wrappers)\.ts$/.test(file)

/** Files that touch the process: sockets, the system.ts of a package, the listener of node:http, and the requests to
 * Kubernetes, whose client offers no watch without an import. */
const touchesProcess = (file) =>
  file === 'packages/operations/admin/src/node.ts' ||
  file === 'packages/operations/admin/src/http-server.ts' ||
  file === 'packages/extensions/lease/src/stores/kubernetes-api.ts' ||
  file === 'packages/support/runtime/src/host/files.ts' ||
  /\/system\.ts$/.test(file) ||
  /^packages\/transport\/src\/sockets\//.test(file) ||
  file.startsWith('apps/demo/')
/** The `setTimeout` of a socket, whether called or declared, is not the global one. */
const ambient =
  /\b(Date\.now|new Date\(\)|performance\.now|Math\.random|(?<!socket\.)setTimeout(?!\(\w+: )|setInterval|setImmediate)\b/
/** Functions of node:net that only read addresses. */
const readsAddresses = /^(isIP|isIPv4|isIPv6|SocketAddress)$/
const ambientModules = /^node:(net|dgram|dns|tls|http|http2|https|os|timers|fs|child_process|perf_hooks)(\/|$)/

/** The apps that may only compose packages. */
const composingApps = ['apps/node', 'apps/daemon']
/** What an app would need for a timer, a retry or a random choice of its own. */
const ownTiming = /\.(arm|random)\(|\b(pause|backoff|sleep|randomUUID|randomBytes|randomInt|getRandomValues)\(/

const problems = boundaryProblems(packageFolders(root), layers)
/** For each source file, the files of its package that it imports, also for types only. */
const loads = new Map()
for (const place of composingApps) {
  for (const path of sources(join(root, place, 'src'))) {
    const text = readFileSync(path, 'utf8')
    const found = ownTiming.exec(withoutComments(text).replace(/(['"])(?:(?!\1).)*\1/g, ''))
    if (found) problems.push(`${relative(root, path)}: ${found[0]}) belongs in a package, where the simulator runs it`)
  }
}
for (const [place, allowed] of Object.entries(layers))
  for (const file of sources(join(root, place, 'src'))) check(place, allowed, file)
for (const cycle of cycles(loads)) problems.push(`import cycle: ${cycle.join(' → ')}`)

if (problems.length > 0) {
  for (const problem of problems) console.error(problem)
  console.error(`${problems.length} layering problem(s)`)
  process.exit(1)
}
console.log('layers: all imports point as drawn')

function check(place, allowed, path) {
  const file = relative(root, path)
  const text = readFileSync(path, 'utf8')
  loads.set(file, [])
  for (const { module, typeOnly, names } of imports(text)) {
    if (/^\.\.?\//.test(module)) {
      const target = join(file, '..', module)
      loads.get(file).push(target)
      checkFolders(place, file, target)
    }
    const ours = /^@hearsay\/([a-z.-]+)/.exec(module)?.[1]
    if (ours && ours !== basename(place)) {
      const rule = ours === 'runtime' ? 'any' : allowed[ours]
      if (!rule) problems.push(`${file}: ${place} may not import @hearsay/${ours}`)
      else if (rule === 'type' && !typeOnly)
        problems.push(`${file}: ${place} may import only types of @hearsay/${ours}`)
    }
    if (ours && module.endsWith('.ts')) problems.push(`${file}: only tests may import a private module: ${module}`)
    if (/^\.\.?\//.test(module) && !join(path, '..', module).startsWith(join(root, place)))
      problems.push(`${file}: reaches out of its package: ${module}`)
    const isPure = module === 'node:net' && names?.every((name) => readsAddresses.test(name))
    // An app may use its environment: the host name, a configuration file, the service manager.
    const isEnvironment = place.startsWith('apps/') && /^node:(os|fs|child_process)(\/|$)/.test(module)
    if (ambientModules.test(module) && !touchesProcess(file) && !typeOnly && !isPure && !isEnvironment)
      problems.push(`${file}: ${module} belongs in a system or socket file`)
  }
  if (!touchesProcess(file)) {
    for (const [index, line] of withoutComments(text).split('\n').entries()) {
      const found = ambient.exec(line)
      if (found) problems.push(`${file}:${index + 1}: ${found[1]} belongs in a system file`)
    }
  }
  if (file === `${place}/src/index.ts`) {
    const rest = withoutComments(text).replace(
      /export\s+(type\s+)?(\*|\{[^}]*\})(\s+as\s+\w+)?(\s+from\s+'[^']+')?;?/g,
      '',
    )
    if (rest.trim() !== '') problems.push(`${file}: holds more than re-exports: ${rest.trim().split('\n')[0]}`)
  }
}

function checkFolders(place, file, target) {
  const order = folders[place]
  if (!order || isEntryPoint(file)) return
  const [from, to] = [file, target].map((each) => /\/src\/([^/]+)\//.exec(each)?.[1])
  if (from !== undefined && !order.includes(from)) problems.push(`${file}: add ${from} to the folders of ${place}`)
  else if (order.indexOf(to) > order.lastIndexOf(from))
    problems.push(`${file}: may not import from a higher folder: ${target}`)
}

/** Yields one cycle for each back edge of a depth-first search. */
function* cycles(graph) {
  const visited = new Set()
  function* visit(file, path) {
    if (path.includes(file)) yield [...path.slice(path.indexOf(file)), file]
    if (visited.has(file)) return
    visited.add(file)
    for (const next of graph.get(file) ?? []) yield* visit(next, [...path, file])
  }
  for (const file of graph.keys()) yield* visit(file, [])
}

function* imports(text) {
  const pattern =
    /^\s*(?:import|export)\s+(type\s+)?([^'";]*?)from\s+'([^']+)'|import\(\s*'([^']+)'\s*\)|^\s*import\s+'([^']+)'/gm
  for (const match of text.matchAll(pattern)) {
    const names = match[2] ?? ''
    const listed = /\{([^}]*)\}/
      .exec(names)?.[1]
      ?.split(',')
      .map((name) => name.trim())
      .filter(Boolean)
    const typeOnly =
      Boolean(match[1]) ||
      (listed !== undefined && listed.length > 0 && listed.every((name) => name.startsWith('type ')))
    yield { module: match[3] ?? match[4] ?? match[5], typeOnly, names: listed }
  }
}

function* sources(folder) {
  for (const name of readdirSync(folder).sort()) {
    const path = join(folder, name)
    // Generated browser code is exempt from these rules.
    if (name === 'generated') continue
    if (statSync(path).isDirectory()) yield* sources(path)
    else if (path.endsWith('.ts')) yield path
  }
}

/** Blanks out the comments and preserves line numbers. */
function withoutComments(text) {
  return text.replace(/\/\*[\s\S]*?\*\//g, (comment) => comment.replace(/[^\n]/g, '')).replace(/(^|\s)\/\/.*$/gm, '')
}
