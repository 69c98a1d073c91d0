/** A disk that counts the bytes written to it. */
import { nodeSystem } from '@hearsay/persistence/src/system.ts'

let totalBytes = 0

export const writtenBytes = (): number => totalBytes

export const countingDisk: typeof nodeSystem.disk = {
  ...nodeSystem.disk,
  async open(path, flags, mode) {
    const file = await nodeSystem.disk.open(path, flags, mode)
    const write = file.writeFile.bind(file)
    file.writeFile = (content) => {
      totalBytes += content.length
      return write(content)
    }
    const writev = file.writev!.bind(file)
    file.writev = (buffers, position) => {
      for (const { length } of buffers) totalBytes += length
      return writev(buffers, position)
    }
    return file
  },
}
