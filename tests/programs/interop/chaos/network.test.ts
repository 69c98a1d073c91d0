// Goal: injected faults take effect and leave nothing behind. Method: send packets between two namespaces, and list the
// machine's namespaces.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { onLinks } from '@hearsay/test-kit/namespaces/faults.ts'
import { removeLeftovers } from '@hearsay/test-kit/namespaces/leftovers.ts'
import { Network } from '@hearsay/test-kit/namespaces/network.ts'
import { run } from '@hearsay/test-kit/namespaces/tools.ts'
import { expect, it } from 'vitest'

/**
 * Number of datagrams that a port has received. Nothing listens there, so the kernel counts them on arrival even on a
 * busy machine.
 */
async function counted(network: Network, port: number): Promise<number> {
  const { program, args } = network.commandIn(port, 'cat', ['/proc/net/snmp'])
  const [names, numbers] = (await run(program, args)).match(/^Udp: .*$/gm)!.map((line) => line.split(' '))
  return Number(numbers![names!.indexOf('NoPorts')])
}

/** Sends `count` datagrams from port 0 to port 1, and returns how many arrived. */
async function arrivals(network: Network, count: number): Promise<number> {
  const send = `
    const socket = require('node:dgram').createSocket('udp4')
    const next = (left) => left === 0 ? socket.close() : socket.send('x', 7946, '${network.host(1)}', () => next(left - 1))
    next(${count})`
  const before = await counted(network, 1)
  const { program, args } = network.commandIn(0, process.execPath, ['-e', send])
  await run(program, args)
  for (let last = await counted(network, 1); ;) {
    await sleep(100)
    const now = await counted(network, 1)
    if (now === last) return now - before
    last = now
  }
}

it('a lossy link drops as many packets as its counters report, in one direction only', async () => {
  await using network = await Network.make('net', 2)
  expect(await arrivals(network, 100)).toBe(100)
  await network.faults.set(onLinks([{ from: 0, to: 1 }], 50))
  const arrived = await arrivals(network, 1000)
  expect(await network.faults.counts()).toEqual([
    { from: 0, to: 1, protocol: 'udp', seen: 1000, dropped: 1000 - arrived },
    { from: 0, to: 1, protocol: 'tcp', seen: 0, dropped: 0 },
  ])
  expect(arrived).toBeGreaterThan(400)
  expect(arrived).toBeLessThan(600)
  await network.faults.set(onLinks([{ from: 1, to: 0 }], 100))
  expect(await arrivals(network, 100)).toBe(100)
  await network.faults.set(onLinks([{ from: 0, to: 1 }], 100))
  expect(await arrivals(network, 100)).toBe(0)
  expect((await network.faults.heal())[0]).toMatchObject({ seen: 100, dropped: 100 })
  expect(await arrivals(network, 100)).toBe(100)
})

it('moveHost gives a bridge port a new IP address', async () => {
  await using network = await Network.make('move', 2)
  const before = network.host(1)
  await network.moveHost(1)
  expect(network.host(1)).not.toBe(before)
  expect(await arrivals(network, 10)).toBe(10)
})

it('cleanup removes the namespaces of a killed run, and keeps those of other runs', async () => {
  // This pid exceeds the kernel's maximum, so no process can have it.
  const left = 'hearsay-4194305-1-left-0'
  await run('ip', ['netns', 'add', left])
  const sleeper = spawn('ip', ['netns', 'exec', left, 'sleep', '600'], { stdio: 'ignore' })
  await once(sleeper, 'spawn')
  while (!(await run('ip', ['netns', 'pids', left])).includes(String(sleeper.pid)));
  sleeper.kill('SIGSTOP')
  await using network = await Network.make('stays', 1)
  await removeLeftovers()
  if (sleeper.exitCode === null && sleeper.signalCode === null) await once(sleeper, 'exit')
  expect(readdirSync('/run/netns')).not.toContain(left)
  expect(network.host(0)).toBe('10.77.0.11')
  expect(readdirSync('/run/netns').filter((name) => name.includes(`-${process.pid}-`))).toHaveLength(2)
})
