/** Helpers that create and update DOM elements. Data from the cluster is inserted only as text, never as HTML. */

type Child = Node | string

/** Creates an HTML element with attributes and children. Attributes that are `undefined` are omitted. */
export function element<Name extends keyof HTMLElementTagNameMap>(
  name: Name,
  attributes: Readonly<Record<string, string | undefined>> = {},
  ...children: readonly Child[]
): HTMLElementTagNameMap[Name] {
  const made = document.createElement(name)
  for (const [attribute, value] of Object.entries(attributes))
    if (value !== undefined) made.setAttribute(attribute, value)
  made.append(...children)
  return made
}

/** Creates an SVG element with attributes. */
export function shape(name: string, attributes: Readonly<Record<string, string | number>>): SVGElement {
  const made = document.createElementNS('http://www.w3.org/2000/svg', name)
  for (const [attribute, value] of Object.entries(attributes)) made.setAttribute(attribute, String(value))
  return made
}

/** Returns the element with this ID. */
export const byId = (id: string): HTMLElement => document.getElementById(id) as HTMLElement

/** Sets an element's text only if it differs, to avoid repaints and repeated screen reader announcements. */
export function say(target: Element, text: string): void {
  if (target.textContent !== text) target.textContent = text
}

/** Sets an attribute only if its value differs. */
export function mark(target: Element, attribute: string, value: string): void {
  if (target.getAttribute(attribute) !== value) target.setAttribute(attribute, value)
}

/** Callbacks that render the rows of a list as elements. */
export interface Rows<Row, Made extends Element> {
  readonly key: (row: Row) => string
  readonly make: (row: Row) => Made
  /** Updates an element from its row. Also called right after the element is created. */
  readonly update?: (made: Made, row: Row) => void
}

/** Returns a function that reconciles the children of `parent` with a list of rows, reusing one element per row key. */
export function keeper<Row, Made extends Element>(parent: Element, { key, make, update }: Rows<Row, Made>) {
  const kept = new Map<string, Made>()
  return (rows: readonly Row[]): void => {
    const wanted = new Set(rows.map(key))
    for (const [name, made] of kept) {
      if (wanted.has(name)) continue
      made.remove()
      kept.delete(name)
    }
    let place = parent.firstElementChild
    for (const row of rows) {
      const name = key(row)
      const made = kept.get(name) ?? make(row)
      kept.set(name, made)
      update?.(made, row)
      if (made === place) place = place.nextElementSibling
      else parent.insertBefore(made, place)
    }
  }
}
