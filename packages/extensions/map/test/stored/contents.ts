/** What the recorded directories contain. A recording never changes, so neither may these values. */
export const YEAR_MS = 365 * 86_400_000

/** Its capital letter is escaped in the file's name. */
export const MAP_NAME = 'Recorded.map'

export const LASTING: readonly (readonly [string, unknown])[] = [
  ['text', 'grüße 🌍'],
  ['ключ/🔑', null],
  ['object', { list: [1, -2.5, true], since: new Date(86_400_000), nested: { empty: {} } }],
  ['bytes', new Uint8Array([0, 1, 255])],
  ['large', 'x'.repeat(100_000)],
  ['replaced', 'second'],
  ...Array.from({ length: 100 }, (_, at) => [`number/${at}`, at] as const),
]

/** Too long for a key, so that the stores hash it. */
export const LONG_ID = 'i'.repeat(2000)
export const SESSION = { cookie: { originalMaxAge: null }, user: 'ada' }
