// The sections that `--only` selects. `run` measures one round of one system, and `rowsOf` compares all rounds.

const MIB = 2 ** 20
/** The size of a log line or a small WebSocket frame. */
const SMALL_WRITE_BYTES = 100
const BODIES = ['request bytes', 'response bytes', 'request object', 'response object']

export const sections = {
  transfer: {
    async run({ withCpu }, { bytes }) {
      const { ms, cpuNs } = await withCpu(`transfer ${bytes}`)
      return { rate: bytes / 1000 / ms, transferCpuNs: cpuNs }
    },
    rowsOf: ({ besideTls }, { bytes }) => [
      besideTls('throughput', 'rate', 'MB/s', { least: 0.8, guard: null }),
      besideTls(`CPU time of both sides for ${bytes / MIB} MiB`, 'transferCpuNs', 'ns', { most: 1.3, guard: 2.25 }),
    ],
  },
  'small-writes': {
    async run({ withCpu }, { smallWrites }) {
      const { cpuNs } = await withCpu(`transfer ${smallWrites * SMALL_WRITE_BYTES} ${SMALL_WRITE_BYTES}`)
      return { smallCpuNs: cpuNs / smallWrites }
    },
    rowsOf: ({ besideTls }) => [
      besideTls(`CPU time of both sides per write of ${SMALL_WRITE_BYTES} B`, 'smallCpuNs', 'ns', {
        most: 1.25,
        guard: 3.5,
      }),
    ],
  },
  open: {
    async run({ withCpu }, { opens }) {
      const { ms, cpuNs } = await withCpu(`open ${opens}`)
      return { openNs: ms * 1e6, openCpuNs: cpuNs / opens }
    },
    rowsOf: ({ besideTls }) => [
      besideTls('time to open', 'openNs', 'ns', { most: 0.5, guard: null }),
      besideTls('CPU time of both sides to open and close', 'openCpuNs', 'ns', { most: 0.5, guard: 0.9 }),
    ],
  },
  latency: {
    run: async ({ ask }, { bytes, idleMs }) => ({
      idleNs: (await ask(`idle-requests ${idleMs}`)) * 1e6,
      busyNs: (await ask(`busy-requests ${bytes}`)) * 1e6,
    }),
    rowsOf: ({ besideTls, besideOwn }) => [
      besideOwn('p99 of requests during a transfer', 'busyNs', 'no transfer', 'idleNs', { most: 2, guard: null }),
      besideTls('p99 of requests during a transfer', 'busyNs', 'ns', { most: 1, guard: 2 }),
    ],
  },
  bodies: {
    async run({ withCpu }, { bodies }) {
      const round = {}
      for (const body of BODIES) round[body] = (await withCpu(`bodies ${bodies} ${body}`)).cpuNs / bodies
      return round
    },
    rowsOf: ({ besideTls }) =>
      BODIES.map((body) => {
        const [direction, kind] = body.split(' ')
        const what = `CPU time of both sides for a ${direction} of 1 MB, ${kind === 'bytes' ? 'bytes' : 'an object'}`
        return besideTls(what, body, 'ns', { most: 1.7, guard: 3.4 })
      }),
  },
  memory: {
    run: async ({ ask, receiver }) => ({
      senderMb: (await ask('peak-bytes')) / 1e6,
      receiverMb: (await ask('peak-bytes', receiver)) / 1e6,
    }),
    rowsOf: ({ peak }) => [
      peak('peak resident memory of the sender', 'senderMb'),
      peak('peak resident memory of the receiver', 'receiverMb'),
    ],
  },
}
