/** What the tour prints. */
import { styleText } from 'node:util'

/** An event, with figures. */
export interface TourEvent {
  readonly chapter: string
  readonly what: string
  readonly [figure: string]: unknown
}

/** Prints events as they happen. */
export interface Printer {
  chapter(title: string, explanation: string): void
  event(event: TourEvent): void
}

/** One JSON object a line, for programs. */
export const jsonPrinter = (write: (line: string) => void): Printer => ({
  chapter: (title, explanation) => write(JSON.stringify({ chapter: title, what: 'begins', explanation })),
  event: (event) => write(JSON.stringify(event)),
})

/** Sentences, for people. */
export function textPrinter(write: (line: string) => void, hasColours: boolean): Printer {
  const paint = (style: Parameters<typeof styleText>[0], text: string) => (hasColours ? styleText(style, text) : text)
  return {
    chapter: (title, explanation) => write(`\n${paint('bold', title)}\n${paint('dim', `  ${explanation}`)}`),
    event({ chapter: _chapter, what, ...figures }) {
      const shown = Object.entries(figures).map(
        ([name, value]) => `${paint('dim', name)} ${paint('cyan', show(value))}`,
      )
      write(`  ${[what, ...shown].join('  ')}`)
    },
  }
}

function show(value: unknown): string {
  if (typeof value === 'number') return Number.isInteger(value) ? String(value) : value.toFixed(1)
  return typeof value === 'string' ? value : JSON.stringify(value)
}
