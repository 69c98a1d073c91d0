/** Reads the `/config` page of a running Mimir, Loki or Tempo, which includes the server's flags and defaults. */
import { CommandError, exitCodes } from './errors.ts'
import { printable } from './output.ts'

/** Maximum size of a server's configuration page. */
const MAX_CONFIG_PAGE_BYTES = 4 * 1024 * 1024

/**
 * Downloads a server's configuration page. `timeoutMs` covers the whole download. Rejects with a {@link CommandError}.
 */
export async function fetchConfigPage(address: string, timeoutMs: number): Promise<string> {
  const url = URL.canParse(address) ? new URL(address) : undefined
  // Messages and suggested commands repeat the URL, so it must not hold a secret.
  if (!url || url.username || url.password)
    throw new CommandError(
      '--config: must be a valid URL without credentials; save a protected page to a file and pass that',
      exitCodes.usage,
    )
  const failure = (reason: string): CommandError => new CommandError(printable(`--config: ${url} ${reason}`))
  const remedy = "use the server's /config page, or /status/config for Tempo"
  const signal = AbortSignal.timeout(Math.min(Math.ceil(timeoutMs), 2 ** 31 - 1))
  const chunks: Uint8Array[] = []
  try {
    const response = await fetch(url, { redirect: 'manual', signal })
    const isHtml = response.headers.get('content-type')?.includes('html')
    if (!response.ok || isHtml) {
      await response.body?.cancel()
      throw failure(`${response.ok ? 'is an HTML page' : `responded with status ${response.status}`}; ${remedy}`)
    }
    let sizeBytes = 0
    for await (const chunk of (response.body ?? []) as AsyncIterable<Uint8Array>) {
      sizeBytes += chunk.length
      if (sizeBytes > MAX_CONFIG_PAGE_BYTES) throw failure(`is larger than ${MAX_CONFIG_PAGE_BYTES} bytes; ${remedy}`)
      chunks.push(chunk)
    }
  } catch (error) {
    if (error instanceof CommandError) throw error
    if (signal.aborted) throw failure(`did not respond within ${timeoutMs} ms; check the address, or raise --timeout`)
    const { code, message } = ((error as Error).cause ?? error) as NodeJS.ErrnoException
    throw failure(`cannot be read (${code ?? message}); check the address and the server's HTTP port`)
  }
  const text = Buffer.concat(chunks).toString()
  if (text.trim() === '') throw failure(`is empty; ${remedy}`)
  return text
}
