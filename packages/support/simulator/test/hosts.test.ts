import type { TransportStream } from '@hearsay/transport'
import { describe, expect, it } from 'vitest'
import { Host, type HostProcess, LoadBalancer, World } from '../src/index.ts'

/** Logs the events of a stream. */
function read(stream: TransportStream, log: string[]): void {
  stream.receive({
    onData: (chunk) => log.push(`data ${chunk}`),
    onEnd: () => log.push('end'),
    onClose: (error) => log.push(error ? 'reset' : 'closed'),
  })
}

async function listen(world: World, process: HostProcess): Promise<string[]> {
  const log: string[] = []
  await world.finish(
    process.options.transport.listen({
      onPacket: (_, bytes) => log.push(`packet ${bytes}`),
      onStream: (stream) => read(stream, log),
      onDrop: (reason) => log.push(reason),
    }),
  )
  return log
}

async function pair() {
  const world = new World()
  const network = world.network({ delayMs: 1 })
  const host = new Host(world, network, '10.0.0.1:7946')
  const [server, client] = [host.spawn(), new Host(world, network, '10.0.0.2:7946').spawn()]
  const [serverLog, clientLog] = [await listen(world, server), await listen(world, client)]
  const dial = async (): Promise<TransportStream> => {
    const stream = await world.finish(client.options.transport.dial(host.address, { timeoutMs: 100 }))
    read(stream, clientLog)
    return stream
  }
  return { world, host, server, client, serverLog, clientLog, dial }
}

describe('a process on a host', () => {
  it('runs nothing during a pause, and then runs timers before pending I/O', async () => {
    const { world, host, server, client, serverLog, dial } = await pair()
    const { system } = server.options
    server.pause(1000)
    server.pause(5000)
    const stream = await dial()
    stream.write(Uint8Array.of(1))
    stream.write(Uint8Array.of(2))
    client.options.transport.send(host.address, Uint8Array.of(3), 'gossip')
    system.afterIo(() => serverLog.push('immediate'))
    system.arm(100, () => serverLog.push(`timer at ${system.now()}`))
    const cancel = system.arm(200, () => serverLog.push('cancelled'))
    await world.advance(4000)
    cancel()
    expect([server.state, serverLog]).toEqual(['paused', []])
    await world.advance(1000)
    expect(serverLog.filter((line) => line !== 'packet 3')).toEqual(['timer at 5000', 'data 1', 'data 2', 'immediate'])
    expect(serverLog).toContain('packet 3')
    expect(server.state).toBe('running')
  })

  it('reads 32 datagrams in each turn of a busy event loop, while streams and timers are not held up', async () => {
    const { world, host, server, client, serverLog, dial } = await pair()
    const { system } = server.options
    const stream = await dial()
    const turns: string[][] = []
    const work = (): void => {
      server.pause(1000)
      system.arm(10, () => serverLog.push('timer'))
      system.afterIo(() => turns.push(serverLog.splice(0)) < 3 && work())
    }
    work()
    const packets = Array.from({ length: 100 }, (_, index) => `packet ${index}`)
    for (const index of packets.keys()) client.options.transport.send(host.address, Uint8Array.of(index), 'gossip')
    await world.advance(100)
    stream.write(Uint8Array.of(1))
    await world.advance(3000)
    expect([...turns, serverLog]).toEqual([
      ['timer', ...packets.slice(0, 32), 'data 1'],
      ['timer', ...packets.slice(32, 64)],
      ['timer', ...packets.slice(64, 96)],
      packets.slice(96),
    ])
    expect(server.state).toBe('running')
  })

  it('does nothing after a crash, and frees its address', async () => {
    const { world, host, server, serverLog, clientLog, dial } = await pair()
    const { system, transport } = server.options
    await dial()
    system.arm(10, () => serverLog.push('timer'))
    void system.disk.mkdir('/late').finally(() => serverLog.push('disk'))
    expect(server.resources()).toEqual({ timers: 1, connections: 1, files: 0 })
    server.crash()
    transport.send('10.0.0.2:7946', Uint8Array.of(1), 'gossip')
    await world.advance(100)
    expect([server.state, serverLog, clientLog]).toEqual(['crashed', [], ['reset']])
    expect(server.resources()).toEqual({ timers: 0, connections: 0, files: 0 })

    const next = host.spawn()
    const { disk, processes } = next.options.system
    await listen(world, next)
    expect(await world.finish(disk.readdir('/'))).toEqual([])
    expect(processes.isSurelyDead(system.processes.self())).toBe(true)
    expect(processes.isSurelyDead(processes.self())).toBe(false)
    expect(processes.isSurelyDead({ ...system.processes.self(), place: 'elsewhere' })).toBe(false)
  })

  it('notifies neither end of a dropped connection, and accepts new ones', async () => {
    const { world, server, client, serverLog, clientLog, dial } = await pair()
    const stream = await dial()
    server.dropConnections()
    stream.write(Uint8Array.of(1))
    await world.advance(1000)
    expect([serverLog, clientLog]).toEqual([[], []])
    stream.destroy()
    ;(await dial()).write(Uint8Array.of(2))
    await world.advance(1000)
    expect(serverLog).toEqual(['data 2'])
    expect([server.resources().connections, client.resources().connections]).toEqual([2, 1])
  })

  it('fails immediately to reach an address that its host rejects, until it is allowed', async () => {
    const { world, host, server, serverLog, clientLog, dial } = await pair()
    const { transport } = server.options
    const stream = await dial()
    host.reject('10.0.0.2:7946')
    transport.send('10.0.0.2:7946', Uint8Array.of(1), 'gossip')
    const refused = world.finish(transport.dial('10.0.0.2:7946', { timeoutMs: 1000 }), 1)
    await expect(refused).rejects.toMatchObject({ code: 'DIAL_REFUSED' })
    stream.write(Uint8Array.of(2))
    await world.advance(1000)
    expect([serverLog, clientLog]).toEqual([['data 2', 'reset'], []])

    host.allow('10.0.0.2:7946')
    const second = await world.finish(transport.dial('10.0.0.2:7946', { timeoutMs: 1000 }))
    read(second, serverLog)
    second.write(Uint8Array.of(3))
    await world.advance(1000)
    expect(clientLog).toEqual(['reset', 'data 3'])

    host.reject('10.0.0.2:7946')
    second.write(Uint8Array.of(4))
    await world.advance(1)
    expect(serverLog).toEqual(['data 2', 'reset', 'reset'])
  })

  it('has the wall clock of its host, whose jumps leave the monotonic clock alone', async () => {
    const { host, server, client } = await pair()
    host.jumpClock(-3000)
    expect(client.options.system.wallNow() - server.options.system.wallNow()).toBe(3000)
    expect(server.options.system.now()).toBe(client.options.system.now())
    expect(host.spawn().options.system.wallNow()).toBe(server.options.system.wallNow())
    expect(() => host.jumpClock(Number.NaN)).toThrow(expect.objectContaining({ code: 'BAD_TIME' }))
  })

  it("sees the previous process's files, and gets realistic file system errors", async () => {
    const { world, host, server } = await pair()
    const write = async ({ disk } = server.options.system): Promise<void> => {
      await disk.mkdir('/data')
      const file = await disk.open('/data/draft', 'wx')
      await file.writeFile('hello')
      await disk.rename('/data/draft', '/data/final')
      await file.write('J', 0)
    }
    await world.finish(write())
    expect(server.resources().files).toBe(1)
    server.crash()
    const { disk } = host.spawn().options.system
    expect(new TextDecoder().decode(await world.finish(disk.readFile('/data/final')))).toBe('Jello')
    await expect(world.finish(disk.open('/data/final', 'wx'))).rejects.toMatchObject({ code: 'EEXIST' })
    await expect(world.finish(disk.open('/data/draft', 'r+'))).rejects.toMatchObject({ code: 'ENOENT' })
    await expect(world.finish(disk.mkdir('/missing/child'))).rejects.toMatchObject({ code: 'ENOENT' })
    for (const name of ['final', 'draft']) await world.finish(disk.rm(`/data/${name}`, { force: true }))
    expect(await world.finish(disk.readdir('/data'))).toEqual([])
  })

  it('has hard links, which share their content and are counted', async () => {
    const { world, server } = await pair()
    const run = async ({ disk } = server.options.system): Promise<void> => {
      const file = await disk.open('/a', 'wx')
      for (const name of ['/b', '/c']) await disk.link!('/a', name)
      await expect(disk.link!('/a', '/b')).rejects.toMatchObject({ code: 'EEXIST' })
      expect(await file.writev!([Uint8Array.of(1), Uint8Array.of(2)], 1)).toEqual({ bytesWritten: 2 })
      await disk.rename('/a', '/b')
      expect((await disk.stat('/a')).nlink).toBe(3)
      await disk.rm('/a', { force: true })
      await disk.open('/other', 'wx')
      await disk.rename('/other', '/b')
      expect([await disk.readFile('/c'), (await disk.stat('/c')).nlink]).toEqual([Uint8Array.of(0, 1, 2), 1])
    }
    await world.finish(run())
  })

  it.each([
    ['full', { overwrite: 'ok', append: 'ENOSPC', mkdir: 'ENOSPC', create: 'ok', rename: 'ok', rm: 'ok' }],
    [
      'read-only',
      { overwrite: 'EROFS', append: 'EROFS', mkdir: 'EROFS', create: 'EROFS', rename: 'EROFS', rm: 'EROFS' },
    ],
  ] as const)('has a disk that is %s until it is repaired, and can still be read', async (fault, expected) => {
    const { world, host, server } = await pair()
    const { disk } = server.options.system
    const file = await world.finish(disk.open('/file', 'wx'))
    await world.finish(file.writeFile('hello'))
    for (const path of ['/renamed', '/removed']) await world.finish(disk.open(path, 'wx'))
    const outcome = (operation: Promise<unknown>) =>
      world.finish(operation).then(
        () => 'ok',
        ({ code }) => code,
      )
    const text = async () => new TextDecoder().decode(await world.finish(disk.readFile('/file')))

    host.failDisk(fault)
    expect({
      overwrite: await outcome(file.write('h', 0)),
      append: await outcome(file.write('!', 5)),
      mkdir: await outcome(disk.mkdir('/folder')),
      create: await outcome(disk.open('/empty', 'wx')),
      rename: await outcome(disk.rename('/renamed', '/other')),
      rm: await outcome(disk.rm('/removed', { force: true })),
    }).toEqual(expected)
    expect([host.diskFault, await text()]).toEqual([fault, 'hello'])

    host.repairDisk()
    await world.finish(file.write('!', 5))
    expect([host.diskFault, await text()]).toEqual([undefined, 'hello!'])
  })

  it('refuses an unknown disk fault', async () => {
    const { host } = await pair()
    expect(() => host.failDisk('slow' as never)).toThrow(expect.objectContaining({ code: 'BAD_OPTION' }))
  })

  it('needs an address with a port', () => {
    const world = new World()
    expect(() => new Host(world, world.network(), 'web')).toThrow(expect.objectContaining({ code: 'BAD_OPTION' }))
  })
})

describe('a load balancer', () => {
  it('forwards each connection to the chosen backend, and resets it if there is none', async () => {
    const world = new World()
    const network = world.network({ delayMs: 1 })
    const host = new Host(world, network, '10.0.0.1:7946')
    const process = host.spawn()
    const backendLog = await listen(world, process)
    const backends = [host.address, '10.0.0.2:7946', undefined]
    const { address } = new LoadBalancer(network, '10.0.1.1:7946', () => backends.shift())
    const clientLog: string[] = []
    while (backends.length > 0) {
      const stream = await world.finish(process.options.transport.dial(address, { timeoutMs: 100 }))
      read(stream, clientLog)
      stream.write(Uint8Array.of(1))
      stream.write(Uint8Array.of(2))
      stream.end()
      await world.advance(100)
    }
    expect(backendLog).toEqual(['data 1', 'data 2', 'end'])
    expect(clientLog).toEqual(['reset', 'reset'])
  })
})
