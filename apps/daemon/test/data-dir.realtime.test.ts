// Tests that only one daemon can use a -data-dir, and that a daemon killed with SIGKILL does not leave it locked.
import { closeSync, futimesSync, mkdtempSync, openSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { start, useBundle } from './daemon-process.ts'

useBundle()

const dataDir = mkdtempSync(join(tmpdir(), 'hearsay-'))
afterAll(() => rmSync(dataDir, { recursive: true, force: true }))
const flag = `-data-dir=${dataDir}`

describe('a daemon with -data-dir', () => {
  it('refuses a directory that another daemon uses, and names that daemon', async () => {
    const first = await start('first', flag)
    await expect(start('second', flag)).rejects.toThrow(
      `-data-dir: ${dataDir} is used by node "first", process ${first.child.pid} on `,
    )
    first.child.kill('SIGTERM')
    expect(await first.ended).toBe(0)
  })

  it('starts without delay after the previous daemon was killed', async () => {
    let daemon = await start('again', flag)
    for (let time = 0; time < 3; time++) {
      daemon.child.kill('SIGKILL')
      await daemon.ended
      // The old lock file keeps changing, so a daemon that waited for it to go stale would refuse the directory.
      const lock = openSync(join(dataDir, 'in-use.json'), 'r')
      const touching = setInterval(() => futimesSync(lock, new Date(), new Date()), 20)
      const starting = start('again', flag).finally(() => {
        clearInterval(touching)
        closeSync(lock)
      })
      await expect(starting).resolves.toHaveProperty('ready.memberlist')
      daemon = await starting
    }
  })
})
