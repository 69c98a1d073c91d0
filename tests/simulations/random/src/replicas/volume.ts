/** What an instance stores: the program's data and, beside it, its `dataDir`. */
import type { Host, HostSystem } from '@hearsay/simulator'

type Disk = HostSystem['disk']

export class Volume {
  /** The ids of each key's writes. No write replaces another, so that none can hide the loss of an earlier one. */
  readonly data = new Map<string, Set<number>>()
  /** Also the name of its `dataDir`. */
  readonly name: string

  constructor(name: string) {
    this.name = name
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
    const copy = new Volume(name)
    for (const [key, ids] of this.data) copy.data.set(key, new Set(ids))
    const process = host.spawn()
    await copyTree(process.options.system.disk, this.path, copy.path)
    process.crash()
    return copy
  }
}

async function copyTree(disk: Disk, from: string, to: string): Promise<void> {
  if ((await disk.stat(from)).isDirectory()) {
    await disk.mkdir(to)
    await Promise.all((await disk.readdir(from)).map((name) => copyTree(disk, `${from}/${name}`, `${to}/${name}`)))
  } else {
    const file = await disk.open(to, 'w')
    await file.writeFile(await disk.readFile(from))
    await file.close()
  }
}
