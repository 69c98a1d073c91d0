// Goal: when a member ends unexpectedly, the error says which one, and why. Method: a Go member that exits on a
// malformed request.

import { Network } from '@hearsay/test-kit/namespaces/network.ts'
import { expect, it } from 'vitest'
import { ChaosMember } from '../src/chaos/member.ts'

it('a request to a member that has failed rejects with its name, exit code and error output', async () => {
  await using network = await Network.make('ended', 1)
  await using member = await ChaosMember.start({
    name: 'go-1',
    side: 'go',
    network,
    port: 0,
    ourProgram: '',
    report() {},
  })
  await expect(member.ask('join', { addrs: 1 })).rejects.toThrow(/code 1: .*--name=go-1 .*\njson: cannot unmarshal/)
})
