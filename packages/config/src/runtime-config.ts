/** The runtime configuration of Mimir and Loki, of which hearsayd reads `multi_kv_config`. */
import type { Logger } from '@hearsay/node'
import type { MultiSwitch } from '@hearsay/ring-stores'
import { messageOf } from '@hearsay/runtime/internal'
import { parseDocument } from 'yaml'
import { yamlBool } from './kvstore-block.ts'
import { pollFile, readAtMost } from './system.ts'

/** Maximum size of a runtime configuration file, which also holds the limits of all tenants. */
const MAX_RUNTIME_CONFIG_BYTES = 16 * 1024 * 1024
/** Interval between checks for a changed file. */
const POLL_MS = 1000

/** Reads `multi_kv_config`. A later file wins. Throws if a file is unreadable or invalid. */
export function readMultiSwitch(files: readonly string[]): MultiSwitch {
  let change: MultiSwitch = {}
  for (const file of files) {
    const document = parseDocument(readAtMost(file, MAX_RUNTIME_CONFIG_BYTES).toString(), { uniqueKeys: false })
    // The parser's message quotes the file, which may hold secrets.
    if (document.errors[0]) throw new Error(`${file}:${document.errors[0].linePos?.[0].line}: is not YAML`)
    const [primary, mirror] = ['primary', 'mirror_enabled'].map((key) =>
      String(document.getIn(['multi_kv_config', key]) ?? ''),
    )
    if (primary) change = { ...change, primary }
    if (!mirror) continue
    const reading = yamlBool.read(mirror)
    if ('problem' in reading) throw new Error(`${file}: multi_kv_config.mirror_enabled must be true or false`)
    change = { ...change, mirror: reading.value }
  }
  return change
}

/** Applies `multi_kv_config` now and whenever a file changes. Problems are logged. Returns a function that stops watching. */
export function watchMultiSwitch(
  files: readonly string[],
  apply: (change: MultiSwitch) => void,
  log: Logger,
): () => void {
  let applied = '{}'
  const reload = (): void => {
    try {
      const change = readMultiSwitch(files)
      if (JSON.stringify(change) === applied) return
      apply(change)
      applied = JSON.stringify(change)
      log.info('applied multi_kv_config', change)
    } catch (error) {
      const fields = { files: files.join(), error: messageOf(error), code: 'HEARSAY_RUNTIME_CONFIG_INVALID' }
      log.warn('the runtime configuration cannot be used', fields)
    }
  }
  const stops = files.map((file) => pollFile(file, POLL_MS, reload))
  reload()
  return () => {
    for (const stop of stops) stop()
  }
}
