/**
 * A node whose event loop can be slowed down. It reads commands from standard input, one JSON object per line, and
 * exits with it.
 */
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { createInterface } from 'node:readline'
import { createNode, type NodeOptions } from '@hearsay/node'

interface Request {
  readonly id: number
  readonly command: string
  readonly turnMs: number
  readonly text: string
  readonly key: string
}

const say = (line: Readonly<Record<string, unknown>>): void => void process.stdout.write(`${JSON.stringify(line)}\n`)

const node = await createNode(JSON.parse(process.argv[2]!) as NodeOptions)
node.on('member', ({ type, member }) => say({ event: type, name: member.name }))
say({ event: 'ready', address: node.address })

const delays = monitorEventLoopDelay()
delays.enable()

/** Blocks without using a core, so that tests beside this one keep their timing. */
function blockEveryTurn(turnMs: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, turnMs)
  setImmediate(blockEveryTurn, turnMs)
}

function answer({ command, turnMs, text, key }: Request): unknown {
  switch (command) {
    case 'slowDown':
      return void setImmediate(blockEveryTurn, turnMs)
    case 'resetTurns':
      return delays.reset()
    case 'longestTurnMs':
      return delays.max / 1e6
    case 'updateMeta':
      return void node.updateMeta(Buffer.from(text))
    case 'metas':
      return Object.fromEntries(node.members().map(({ name, meta }) => [name, Buffer.from(meta).toString()]))
    case 'instances':
      return node
        .ring(key)
        .instances()
        .map(({ id }) => id)
    case 'counters': {
      const { transport, messaging } = node.metrics()
      return { transport, messaging: { ...messaging, drops: Object.fromEntries(messaging.drops) } }
    }
  }
  throw new Error(`unknown command ${command}`)
}

createInterface({ input: process.stdin })
  .on('line', (line) => {
    const request = JSON.parse(line) as Request
    say({ id: request.id, result: answer(request) ?? null })
  })
  .on('close', () => process.exit())
