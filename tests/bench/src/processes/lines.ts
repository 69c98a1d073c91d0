/** The child's side of the line protocol: one response line for each request line on stdin. */
import { createInterface } from 'node:readline'

/** Dispatches each line by its first word to a handler in `questions`, one at a time, until stdin ends. */
export function answerLines(
  questions: Readonly<Record<string, (words: readonly string[]) => string | Promise<string>>>,
): void {
  let before = Promise.resolve()
  const lines = createInterface({ input: process.stdin })
  lines.on('line', (line) => {
    const [what = '', ...words] = line.split(' ')
    before = before.then(async () => console.log(await questions[what]!(words)))
  })
  lines.on('close', () => process.exit())
}

/** Adapts a handler whose request and response are JSON. */
export const withJson =
  <Request>(answer: (request: Request) => unknown) =>
  async (words: readonly string[]): Promise<string> =>
    JSON.stringify(await answer(JSON.parse(words.join(' '))))
