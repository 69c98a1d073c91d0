// Reads server-sent events one by one, as a browser would.

/** Reads the blocks of an event stream. Reading returns `undefined` at the end of the stream. */
export function reader(response: Response) {
  const stream = response.body!.getReader()
  const decoder = new TextDecoder()
  let pending = ''
  const next = async (): Promise<string | undefined> => {
    for (;;) {
      const end = pending.indexOf('\n\n')
      if (end >= 0) {
        const block = pending.slice(0, end)
        pending = pending.slice(end + 2)
        return block
      }
      const { done, value } = await stream.read()
      if (done) return undefined
      pending += decoder.decode(value, { stream: true })
    }
  }
  return { next, cancel: () => stream.cancel() }
}

/** Parses the JSON data of an event. */
export const data = (block: string | undefined) => JSON.parse(/^data: (.*)$/m.exec(block ?? '')![1]!)
