/** Finds out what a data directory holds, as a user would: by starting a node on a copy of it. */
import { createNode } from '@hearsay/node'
import type { Host, World } from '@hearsay/simulator'
import { Hosts } from '@hearsay/test-kit/simulation/hosts.ts'

/** Returns those of the keys that have a value in the directory. The caller must advance time meanwhile. */
export async function savedKeys(world: World, host: Host, dataDir: string, keys: string[]): Promise<Set<string>> {
  const reader = host.spawn()
  const isolated = new Hosts(world).add('10.0.2.1:7946')
  const process = isolated.spawn()
  const [from, to] = [reader.options.system, process.options.system]
  isolated.jumpClock(from.wallNow() - to.wallNow())
  await to.disk.mkdir('/copy')
  for (const name of await from.disk.readdir(dataDir)) {
    // The store has no subdirectory, and a member cannot remove its lock from a read-only disk.
    if (name.includes('lock') || (await from.disk.stat(`${dataDir}/${name}`)).isDirectory()) continue
    const file = await to.disk.open(`/copy/${name}`, 'w')
    await file.writeFile(await from.disk.readFile(`${dataDir}/${name}`))
    await file.close()
  }
  const { kv } = await createNode({ ...process.options, name: 'reader', dataDir: '/copy', logger: false })
  const saved = new Set(keys.filter((key) => kv.get(key) !== undefined))
  reader.crash()
  process.crash()
  return saved
}
