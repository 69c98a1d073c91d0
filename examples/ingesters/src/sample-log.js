/** An ingester's samples: in memory for queries, and in an append-only file for the next process. */
import { appendFileSync } from 'node:fs'
import { mkdir, open } from 'node:fs/promises'
import { dirname } from 'node:path'

/** Opens or creates the file, and loads its samples. */
export async function openSampleLog(path) {
  await mkdir(dirname(path), { recursive: true })
  const file = await open(path, 'a+')
  const bySeries = new Map()

  function index({ tenant, samples }) {
    for (const sample of samples) {
      const key = JSON.stringify([tenant, sample.series])
      if (!bySeries.has(key)) bySeries.set(key, [])
      bySeries.get(key).push(sample)
    }
  }

  for await (const line of file.readLines({ start: 0, autoClose: false })) {
    try {
      index(JSON.parse(line))
    } catch {
      // A crash or a full disk cut this record short, so it was never acknowledged.
    }
  }

  return {
    /** Resolves when the samples are on disk. */
    async append(tenant, samples) {
      // The leading line break separates the record from an incomplete one before it.
      appendFileSync(file.fd, `\n${JSON.stringify({ tenant, samples })}`)
      await file.datasync()
      index({ tenant, samples })
    },
    read: (tenant, series) => bySeries.get(JSON.stringify([tenant, series])) ?? [],
  }
}
