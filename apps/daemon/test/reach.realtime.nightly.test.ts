// Tests that a daemon reports an unreachable advertised address, using daemons on loopback.
import { expect, it } from 'vitest'
import { eventually, json, start, useBundle } from './daemon-process.ts'

useBundle()

type Ready = { ready: boolean; joined: boolean; problems?: { code: string; message: string }[] }

it('a daemon with an unreachable advertised address reports which flag to set, over UDP and TCP', {
  timeout: 300_000,
}, async () => {
  // Detection takes ten seconds, so test both transports concurrently.
  await Promise.all(['udp', 'tcp'].map(isSaid))
})

async function isSaid(transport: string): Promise<void> {
  const first = await start('first', `-memberlist.transport=${transport}`)
  const join = [`-memberlist.transport=${transport}`, `-memberlist.join=${first.ready.memberlist}`]
  const second = await start('second', '-memberlist.advertise-addr=127.0.0.9', ...join)
  const third = await start('third', ...join)
  const { problems } = await eventually(
    () => json<Ready>(`${second.ready.http}/ready`),
    (answer) => (answer.problems ?? []).length > 0,
  )
  expect(problems).toEqual([
    {
      code: 'HEARSAY_MEMBER_UNREACHABLE',
      message: expect.stringMatching(/cannot reach .* 127\.0\.0\.9:.*-memberlist\.advertise-addr/),
    },
  ])
  expect(second.output().err.match(/cannot reach/g)).toHaveLength(1)
  for (const { ready, output } of [first, third]) {
    expect((await json<Ready>(`${ready.http}/ready`)).problems ?? []).toEqual([])
    expect(output().err).not.toContain('cannot reach')
  }
}
