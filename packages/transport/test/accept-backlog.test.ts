// Tests the parts that keep a slow event loop from being blamed on peers.
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { AcceptBacklog } from '../src/sockets/accept-backlog.ts'
import { duplicateHandles, type ListeningHandle } from '../src/sockets/duplicate-handles.ts'
import { socketTimeout } from '../src/system.ts'

describe('accept backlog detection', () => {
  /**
   * Simulates event loop turns of `turnMs` that accept the given numbers of connections. Returns the state after each
   * turn.
   */
  function play(handleCount: number, turnMs: number, turns: readonly number[], cpuWaitShare = 0): string[] {
    let nowMs = 0
    let isPersistent = false
    const atEndOfTurn: (() => void)[] = []
    const backlog = new AcceptBacklog({
      now: () => nowMs,
      cpuWaitMs: () => cpuWaitShare * nowMs,
      schedule: (_delayMs, run) => {
        atEndOfTurn.push(run)
        return () => {}
      },
      acceptsPerTurn: () => handleCount,
      onPersistent: () => {
        isPersistent = true
      },
    })
    return turns.map((count) => {
      isPersistent = false
      for (let index = 0; index < count; index++) backlog.accepted()
      nowMs += turnMs
      for (const run of atEndOfTurn.splice(0)) run()
      return isPersistent ? 'persistent' : backlog.exists ? 'backlog' : 'none'
    })
  }

  it('reports a backlog while every handle accepts a connection in each turn', () => {
    expect(play(3, 10, [2, 3, 3, 1, 0])).toEqual(['none', 'backlog', 'backlog', 'none', 'none'])
  })

  it('reports a backlog as persistent after one uninterrupted second', () => {
    expect(play(1, 200, [1, 1, 1, 1, 0, 1, 1, 1, 1, 1]).indexOf('persistent')).toBe(9)
  })

  it('tolerates ten more seconds of backlog while the process is waiting for a CPU', () => {
    const turnCount = play(1, 100, new Array(200).fill(1), 0.95).indexOf('persistent') + 1
    expect(turnCount * 100).toBe(11_000)
  })

  it('does not report a single long pause as a persistent backlog', () => {
    expect(play(1, 5000, [1, 1, 0])).toEqual(['backlog', 'backlog', 'none'])
  })
})

describe('a socket timeout', () => {
  it('expires only after enough event loop turns for a handshake, even if one turn is slow', async () => {
    let isExpired = false
    socketTimeout(1, () => {
      isExpired = true
    })
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10)
    let turns = 0
    for (; !isExpired; turns++) await new Promise((resolve) => setImmediate(resolve))
    expect(turns).toBeGreaterThanOrEqual(4)
  })
})

describe.skipIf(process.platform === 'win32')('duplicating a listening handle', () => {
  async function duplicate(execPath = process.execPath) {
    const server = createServer().listen(0, '127.0.0.1')
    onTestFinished(() => void server.close())
    await once(server, 'listening')
    const handles: ListeningHandle[] = []
    const onError = vi.fn()
    const own = process.execPath
    process.execPath = execPath
    const cancel = duplicateHandles(server, 2, { onHandle: (handle) => handles.push(handle), onError })
    process.execPath = own
    onTestFinished(cancel)
    return { server, handles, onError, cancel }
  }
  const until = (condition: () => void) => vi.waitFor(condition, { timeout: 20_000, interval: 2 })

  it('yields handles that accept connections to the same port', async () => {
    const { server, handles, onError, cancel } = await duplicate()
    const { port } = server.address() as AddressInfo
    await until(() => expect(handles.length).toBe(2))
    await cancel()
    server.close()
    handles[0]!.close()
    const copy = createServer((socket) => socket.end('hi')).listen(handles[1])
    onTestFinished(() => void copy.close())
    expect(String(await once(connect(port, '127.0.0.1'), 'data'))).toBe('hi')
    expect(onError).not.toHaveBeenCalled()
  })

  it('reports nothing once it is cancelled', async () => {
    const { handles, onError, cancel } = await duplicate()
    await cancel()
    expect([handles, onError.mock.calls]).toEqual([[], []])
  })

  it.each([
    ['/nonexistent/node', 'ENOENT'],
    ['/nonexistent/application', 'not known to be Node.js'],
  ])('reports one error if the executable is %s', async (execPath, message) => {
    const { onError, cancel } = await duplicate(execPath)
    await until(() => expect(onError).toHaveBeenCalled())
    await cancel()
    expect(onError.mock.calls).toMatchObject([[{ message: expect.stringContaining(message) }]])
  })
})
