/** What an instance stores: the program's data and, beside it, its `dataDir`. */
import type { Host } from '@hearsay/simulator'

export class Volume {
  /** The ids of each key's writes. No write replaces another, so that none can hide the loss of an earlier one. */
  readonly data = new Map<string, Set<number>>()
  /** Also the name of its `dataDir`. */
  readonly name: string
  /** Its zone, or else its instance. Copies in one failure domain count as one. */
  readonly domain: string

  constructor(name: string, domain: string) {
    this.name = name
    this.domain = domain
  }

  get path(): string {
    return `/${this.name}`
  }

  has(key: string, id: number): boolean {
    return this.data.get(key)?.has(id) ?? false
  }

  add(key: string, id: number): void {
    this.data.set(key, (this.data.get(key) ?? new Set<number>()).add(id))
  }

  /** Copies the volume on its host. The copy is consistent only if no process writes meanwhile. */
  async copy(host: Host, name: string): Promise<Volume> {
    const copy = new Volume(name, this.domain)
    for (const [key, ids] of this.data) copy.data.set(key, new Set(ids))
    await copyFiles(host, this.path, host, copy.path)
    return copy
  }

  /** Makes its `dataDir` available on another host. */
  moveFiles(from: Host, to: Host): Promise<void> {
    return copyFiles(from, this.path, to, this.path)
  }
}

export async function copyFiles(fromHost: Host, fromPath: string, toHost: Host, toPath: string): Promise<void> {
  const [reader, writer] = [fromHost.spawn(), toHost.spawn()]
  const [source, target] = [reader.options.system.disk, writer.options.system.disk]
  const copy = async (from: string, to: string): Promise<void> => {
    if ((await source.stat(from)).isDirectory()) {
      await target.mkdir(to)
      await Promise.all((await source.readdir(from)).map((name) => copy(`${from}/${name}`, `${to}/${name}`)))
    } else {
      const file = await target.open(to, 'w')
      await file.writeFile(await source.readFile(from))
      await file.close()
    }
  }
  await copy(fromPath, toPath)
  reader.crash()
  writer.crash()
}
