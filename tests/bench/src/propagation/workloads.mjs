// The write schedules of the propagation benchmark. Every system gets the same plan, with the same tokens.

const PROCESSES = 24
const QUICK_PROCESSES = 3
const HEARTBEATS_PER_MEMBER = 6
const HEARTBEAT_INTERVAL_MS = 5000
const WARM_UP_MS = 120_000

/**
 * The workloads by name, each with its cluster sizes and a function that builds it for one size. `setup` is written and
 * replicated before the measurement, `warmUp` is written after it, and `plan` is measured. Unless the command line says
 * otherwise, each of `systems` runs `runs` times.
 */
export const workloads = {
  registrations: {
    systems: ['dskit', 'encrypted', 'release', 'bare'],
    runs: 5,
    sizes: (quick) => [quick ? QUICK_PROCESSES : PROCESSES],
    create: ({ members, quick, writes = quick ? 8 : 96 }) => ({
      ...common(members, quick),
      readsRing: true,
      plan: registrations({ members, writes, tokens: 16, intervalMs: quick ? 50 : 300 }),
    }),
  },
  warm: {
    systems: ['dskit', 'encrypted'],
    runs: 1,
    sizes: (quick) => [quick ? QUICK_PROCESSES : PROCESSES],
    create: ({ members, quick, writes = quick ? 8 : 96 }) => ({
      ...common(members, quick),
      readsRing: true,
      setup: registrations({ members, writes: members, tokens: 16, intervalMs: 50 }),
      warmUp: heartbeats({ members, quick, writes: members * (quick ? 1 : WARM_UP_MS / HEARTBEAT_INTERVAL_MS) }),
      plan: registrations({ members, writes, tokens: 16, intervalMs: quick ? 50 : 300, first: members }),
    }),
  },
  heartbeats: {
    systems: ['dskit', 'encrypted'],
    runs: 1,
    sizes: (quick) => [quick ? QUICK_PROCESSES : PROCESSES],
    create: ({ members, quick, writes = members * (quick ? 1 : HEARTBEATS_PER_MEMBER) }) => ({
      ...common(members, quick),
      setup: registrations({ members, writes: members, tokens: 512, intervalMs: 50 }),
      plan: heartbeats({ members, quick, writes }),
    }),
  },
  'rotating-writers': {
    sizes: (quick) => (quick ? [10] : [30, 60, 100]),
    create: ({ members, quick, writes = quick ? 20 : 300 }) => ({
      ...common(members, quick),
      inOneProcess: true,
      plan: registrations({ members, writes, tokens: 16, intervalMs: 30 }),
    }),
  },
}

/**
 * `settleMs` passes before the first write. `drainMs` passes after the last one, so that its retransmissions are
 * counted.
 */
const common = (members, quick) => ({
  members,
  setup: [],
  warmUp: [],
  settleMs: quick ? 100 : 2000,
  drainMs: quick ? 100 : 2000,
})

const instanceName = (index) => `instance-${index}`

const registrations = ({ members, writes, tokens, intervalMs, first = 0 }) =>
  Array.from({ length: writes }, (_, index) => ({
    writer: index % members,
    instance: instanceName(first + index),
    offsetMs: index * intervalMs,
    tokens: Array.from({ length: tokens }, (_, at) => token((first + index) * tokens + at)).sort((a, b) => a - b),
  }))

const heartbeats = ({ members, quick, writes }) =>
  Array.from({ length: writes }, (_, index) => ({
    writer: index % members,
    instance: instanceName(index % members),
    offsetMs: (index * (quick ? 400 : HEARTBEAT_INTERVAL_MS)) / members,
  }))

/** Multiplying by an odd number permutes the 32-bit integers, so tokens are spread over the ring and never collide. */
const token = (index) => Math.imul(index + 1, 0x9e3779b1) >>> 0
