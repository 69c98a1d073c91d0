/** The clock of a server, which a test sets forward and back. Only its wall clock changes. */
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { programOf } from '../processes/programs.ts'

export interface Clock {
  /** Environment variables for the server process. */
  readonly env: Readonly<Record<string, string>>
  readonly setBy: (hours: number) => void
}

/** Creates a fake clock whose offset file is in `folder`, which the server must be able to read. */
export function clockIn(folder: string): Clock {
  programOf('faketime', { debian: ['faketime'] })
  const folders = readdirSync('/usr/lib').map((name) => join('/usr/lib', name, 'faketime', 'libfaketime.so.1'))
  const library = folders.find((path) => existsSync(path))
  const file = join(folder, 'clock')
  const setBy = (hours: number): void => writeFileSync(file, `${hours < 0 ? '' : '+'}${hours}h`)
  setBy(0)
  const env = {
    LD_PRELOAD: `${library}`,
    FAKETIME_TIMESTAMP_FILE: file,
    FAKETIME_NO_CACHE: '1',
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
  }
  return { env, setBy }
}
