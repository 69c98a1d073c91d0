/** Detects numbers in JSON text that `JSON.parse` cannot represent exactly. */

/** Returns the source text and path of the first number that parsing would alter. `json` must be well-formed. */
export function changedNumber(json: string): { readonly path: string; readonly number: string } | undefined {
  /**
   * Path of the next value. Each level is an array index or a property name, or `undefined` until the name has been
   * read.
   */
  const place: (number | string | undefined)[] = []
  for (const [token] of json.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*|[[\]{},]/g)) {
    const last = place.length - 1
    if (token === '[') place.push(0)
    else if (token === '{') place.push(undefined)
    else if (token === ']' || token === '}') place.pop()
    else if (token === ',') place[last] = typeof place[last] === 'number' ? place[last] + 1 : undefined
    else if (!token.startsWith('"')) {
      if (isChanged(token)) return { path: `$${place.map(step).join('')}`, number: token }
    } else if (last >= 0 && place[last] === undefined) place[last] = JSON.parse(token) as string
  }
  return undefined
}

const step = (place: number | string | undefined): string =>
  typeof place === 'string' && /^\w+$/.test(place) ? `.${place}` : `[${JSON.stringify(place)}]`

/** Whether parsing a number overflows, rounds an integer, or underflows to 0. */
function isChanged(token: string): boolean {
  const value = Number(token)
  if (!Number.isFinite(value)) return true
  if (/^-?\d+$/.test(token)) return !Number.isSafeInteger(value) && String(value) !== token
  return value === 0 && /^[^eE]*[1-9]/.test(token)
}
