// Runs the benchmarks. By default, compares the codec and membership with Go's in one run.
//
//   npm run bench [-- --only lzw[,encryption]] [-- --quick] [-- --json] [-- --write]
//   npm run bench -- --growth [--quick] [--only shard]
//   npm run bench -- --gossip [--quick] [--json] [--write]
//   npm run bench -- --failover [--quick] [--json] [--write]
//   npm run bench -- --large-state
//   npm run bench -- --deletion-log
//   npm run bench -- --leave [--quick]
//   npm run bench -- --release [--only key.set,request] [--commit REF] [--quick]
//   npm run bench -- --handover [--only throughput] [--quick] [--json] [--write] [--profile DIR]
//   npm run bench -- --map [--only latency,capacity] [--quick] [--json] [--write] [--profile DIR]
//   npm run bench -- --map-speed [--only memory,express] [--quick] [--json] [--write] [--profile DIR]
//   npm run bench -- --quorum [--only redis] [--quick] [--json] [--write] [--profile DIR]
//   npm run bench -- --heap [--quick] [--json] [--write] [--profile DIR]
//   npm run bench -- --start [--quick] [--json] [--write] [--checkout DIR]
//   npm run bench -- --change-path [--checkout DIR] [--json]
//   npm run bench -- --scaling [--only keys,topics] [--quick] [--json] [--write] [--profile DIR]
//   npm run bench -- --ring-stores [--json]
//   npm run bench -- --messaging [--only requests] [--quick] [--json] [--write]
//   npm run bench -- --messaging --only objects [--ours] [--profile DIR]
//   npm run bench -- --streams [--only transfer,bodies] [--quick] [--json] [--write] [--profile DIR]
//   npm run bench -- --http [--quick] [--json] [--write] [--profile DIR]
//   npm run bench -- --sharding [--only deploy] [--quick] [--json] [--write]
//   npm run bench -- --cost [--only registers] [--quick] [--json] [--write] [--keys 20000] [--profile DIR]
//   npm run bench -- --propagation [--only registrations,mimir] [--quick] [--json] [--write]
//                                  [--members 30,60] [--writes 50] [--runs 3] [--profile DIR] [--commit REF]

import { cpus } from 'node:os'
import { parseArgs } from 'node:util'
import { changePath } from './change-path/main.mjs'
import { contest } from './contest.mjs'
import { cost } from './cost/main.mjs'
import { deletionLogCost } from './deletion-log.mjs'
import { failover } from './failover/main.mjs'
import { goVersion, libraries, startGoSide } from './go-side.mjs'
import { growth } from './growth.mjs'
import { assertGuardsHold, countUnrecorded, missedAims, resultsOf } from './guards.mjs'
import { handover } from './handover/main.mjs'
import { heap } from './heap/main.mjs'
import { http } from './http/main.mjs'
import { largeState } from './large-state.mjs'
import { leaveCost } from './leave.mjs'
import { map } from './map/main.mjs'
import { mapSpeed } from './map-speed/main.mjs'
import { messaging } from './messaging/main.mjs'
import { ourSide } from './our-side.mjs'
import { measurePackages } from './packages.mjs'
import { writePage } from './page.mjs'
import { wholeNodes } from './processes/whole-nodes.mjs'
import { gossipSettings } from './propagation/gossip-settings.mjs'
import { propagation } from './propagation/main.mjs'
import { quorum } from './quorum/main.mjs'
import { record } from './recorded.mjs'
import { sinceRelease } from './release/main.mjs'
import { ringStores } from './ring-stores/main.mjs'
import { scaling } from './scaling/main.mjs'
import { sharding } from './sharding/main.mjs'
import { start } from './start.mjs'
import { streams } from './streams/main.mjs'
import { terminalTable } from './table.mjs'

/** The item groups, in table order. */
const groups = [
  'encoding',
  'decoding',
  'compounds',
  'lzw',
  'encryption',
  'packets',
  'claims',
  'broadcasts',
  'random-members',
  'push-pulls',
  'ring-messages',
  'ring-values',
  'snappy',
  'ring-updates',
  'key-lookups',
  'shards',
  'partitions',
  'tokens',
  'whole-nodes',
  'memory',
  'idle-nodes',
]
/** Groups that are measured in isolation, because their members and stores add garbage collection load. */
const separate = new Set(['packets', 'claims', 'broadcasts', 'random-members', 'push-pulls', 'ring-messages'])

/** Options that only some suites have. */
const suitesByOption = {
  members: ['propagation'],
  writes: ['propagation'],
  runs: ['propagation'],
  commit: ['propagation', 'release'],
  keys: ['cost'],
  checkout: ['change-path', 'start'],
  profile: [
    'propagation',
    'messaging',
    'cost',
    'scaling',
    'handover',
    'map',
    'map-speed',
    'quorum',
    'heap',
    'streams',
    'http',
  ],
}

const goSides = {}
try {
  const options = optionsOf(process.argv.slice(2))
  const rows = (await runSuite(options)) ?? []
  // Standard output may be JSON.
  for (const line of missedAims(rows)) console.error(line)
  const results = resultsOf(rows)
  if (options.write && Object.keys(results).length > 0) record(suiteOf(options), results, { isWhole: !options.only })
  else if (!options.quick && countUnrecorded(rows) > 0)
    console.error(`${countUnrecorded(rows)} rows have a guard but no recorded result, which --write adds`)
  // The figures of a smoke test or of a profiled run are not representative.
  if (!options.quick && options.profile === undefined) assertGuardsHold(rows)
} catch (error) {
  console.error(`bench: ${error.message}`)
  process.exitCode = 1
} finally {
  stopGoSides()
}

/** The flag that selects the suite. The plain run has the name of its page. */
function suiteOf({ quick, json, write, ours, ...flags }) {
  return Object.keys(flags).find((flag) => flags[flag] === true) ?? 'speed'
}

function stopGoSides() {
  for (const [library, side] of Object.entries(goSides)) {
    side.stop()
    delete goSides[library]
  }
}

/** Runs the selected suite. Resolves with its rows, if it has aims. */
async function runSuite(options) {
  const { only, quick, json, write, growth: isGrowth } = options
  if (options['large-state']) return largeState()
  if (options['ring-stores']) return ringStores(options)
  if (options['deletion-log']) return deletionLogCost()
  if (options.leave) return leaveCost(options)
  if (options.handover) return handover(options)
  if (options.map) return map(options)
  if (options['map-speed']) return mapSpeed(options)
  if (options.quorum) return quorum(options)
  if (options.heap) return heap(options)
  if (options.start) return start(options)
  if (options.release) return sinceRelease(options)
  if (options['change-path']) return changePath(options)
  if (options.scaling) return scaling(options)
  if (options.messaging) return messaging(options)
  if (options.streams) return streams(options)
  if (options.http) return http(options)
  if (options.sharding) return sharding(options)
  if (options.cost) return cost(options)
  if (options.failover) return failover(options)
  if (options.gossip) return gossipSettings(options)
  if (options.propagation) return propagation(options)
  const pairs = quick ? 3 : 15
  // Runs first, so that a missing Go installation is reported immediately.
  const environment = {
    node: process.versions.node,
    go: goVersion(),
    cpu: cpus()[0]?.model ?? 'unknown CPU',
    libraries: Object.values(libraries).map(({ module, version }) => `${module} ${version}`),
    pairs,
  }
  const ours = await ourSide()
  if (isGrowth) return growth({ ours, environment: { ...environment, pairs: 5 }, quick, only })
  const isWanted = (group, name) => !only || only.includes(group) || only.includes(name)
  const items = ours.items.filter((item) => isWanted(item.group, item.name) && !(quick && item.isLarge))
  const wholes = wholeNodes.filter(({ group, names }) => names.some((name) => isWanted(group, name)))
  if (items.length + wholes.length === 0) throw new Error(`nothing is called ${only[0]}`)
  const rows = []
  for (const batch of batchesOf(items)) {
    for (const { library } of batch) goSides[library] ??= startGoSide(library)
    rows.push(...(await contest({ items: batch, ours, goSides, pairs, roundMs: quick ? 3 : 20 })))
    stopGoSides()
    ours.forgetMembers()
  }
  rows.sort((a, b) => groups.indexOf(a.group) - groups.indexOf(b.group))
  if (items.length > 0 && ours.made() === 0) throw new Error('nothing was done')
  for (const { names, target, measure } of wholes) rows.push(...(await measure(names, target, quick)))
  if (json) for (const row of rows) console.log(JSON.stringify({ ...row, ...environment }))
  else print(rows, environment)
  if (write) writePage({ rows, environment, packages: measurePackages() })
  return rows
}

/** Splits the items into batches that are measured together. */
function batchesOf(items) {
  const batches = new Map()
  for (const item of items) {
    const batch = separate.has(item.group) ? item.group : 'all others'
    batches.set(batch, [...(batches.get(batch) ?? []), item])
  }
  return batches.values()
}

function optionsOf(args) {
  const { values } = parseArgs({
    args,
    options: {
      only: { type: 'string' },
      quick: { type: 'boolean', default: false },
      json: { type: 'boolean', default: false },
      write: { type: 'boolean', default: false },
      growth: { type: 'boolean', default: false },
      'large-state': { type: 'boolean', default: false },
      'ring-stores': { type: 'boolean', default: false },
      'deletion-log': { type: 'boolean', default: false },
      leave: { type: 'boolean', default: false },
      handover: { type: 'boolean', default: false },
      map: { type: 'boolean', default: false },
      'map-speed': { type: 'boolean', default: false },
      quorum: { type: 'boolean', default: false },
      heap: { type: 'boolean', default: false },
      'change-path': { type: 'boolean', default: false },
      start: { type: 'boolean', default: false },
      release: { type: 'boolean', default: false },
      checkout: { type: 'string' },
      scaling: { type: 'boolean', default: false },
      messaging: { type: 'boolean', default: false },
      ours: { type: 'boolean', default: false },
      http: { type: 'boolean', default: false },
      streams: { type: 'boolean', default: false },
      sharding: { type: 'boolean', default: false },
      cost: { type: 'boolean', default: false },
      keys: { type: 'string' },
      propagation: { type: 'boolean', default: false },
      failover: { type: 'boolean', default: false },
      gossip: { type: 'boolean', default: false },
      members: { type: 'string' },
      writes: { type: 'string' },
      runs: { type: 'string' },
      profile: { type: 'string' },
      commit: { type: 'string' },
    },
  })
  for (const [name, suites] of Object.entries(suitesByOption)) {
    if (values[name] === undefined) continue
    if (!suites.some((suite) => values[suite])) throw new Error(`--${name} needs --${suites.join(' or --')}`)
    if (values.write) throw new Error(`--write needs a whole run of the working tree, without --${name}`)
  }
  if (values.ours && !values.messaging) throw new Error('--ours needs --messaging')
  // The pages of the propagation and of the handover have a section for each measurement.
  if (values.write && ((values.only && !values.propagation && !values.handover) || values.quick))
    throw new Error('--write needs a whole run')
  const keys = values.keys === undefined ? undefined : Number(values.keys)
  if (keys !== undefined && !(Number.isInteger(keys) && keys >= 1000))
    throw new Error('--keys must be an integer of at least 1000')
  // Also keeps the unsplit argument, because item names can contain commas.
  return { ...values, keys, only: values.only && [values.only, ...values.only.split(',')] }
}

function print(rows, { node, go, cpu, libraries, pairs }) {
  console.log(`Node ${node}, ${go}, ${libraries.join(', ')}`)
  console.log(`${cpu}; ${pairs} pairs; ratio: our time ÷ Go's\n`)
  for (const line of terminalTable(rows, pairs < 6 ? 'range' : '95 % interval')) console.log(line)
}
