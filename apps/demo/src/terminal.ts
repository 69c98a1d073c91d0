/** The interactive demo: draws the cluster in the terminal and handles key presses. */

import { once } from 'node:events'
import { emitKeypressEvents } from 'node:readline'
import type { ReadStream, WriteStream } from 'node:tty'
import { inspect, stripVTControlCharacters, styleText } from 'node:util'
import type { MemberStatus } from '@hearsay/node'
import { printable } from '@hearsay/node/internal'
import { type Action, Refusal } from './actions.ts'
import { COLOUR_KEY, type Controller } from './controller.ts'
import type { LogLine } from './event-log.ts'
import { hasEnded, type ShownMember } from './member-state.ts'
import { describeSettings } from './output.ts'
import type { StoreOperator } from './store/operator.ts'

/** Options of {@link runInTerminal}. */
export interface TerminalOptions {
  readonly controller: Controller
  /** The URL of the demo's page, which signs a browser in. */
  readonly page: string
  readonly input: ReadStream
  readonly output: WriteStream
  readonly hasColours: boolean
}

/** Shows the demo and handles keys, until `q`, Ctrl-C or a signal. */
export async function runInTerminal({ controller, page, input, output, hasColours }: TerminalOptions): Promise<void> {
  let selected = 'ada'
  const ending = new AbortController()
  const quit = (): void => ending.abort()
  const choose = (step: number): void => {
    const names = controller.cluster.members.map(({ name }) => name)
    selected = names[(names.indexOf(selected) + step + names.length) % names.length] ?? selected
  }
  const perform = (action: Action): void => {
    controller.perform(action).catch((error: unknown) => {
      if (!(error instanceof Refusal)) throw error
      controller.log.add(error.message)
    })
  }
  const actions: Readonly<Record<string, () => void>> = {
    up: () => choose(-1),
    down: () => choose(1),
    k: () => perform({ do: 'kill', member: selected }),
    l: () => perform({ do: 'stop', member: selected }),
    g: () => perform({ do: 'accept-loss' }),
    s: () => perform({ do: 'stall', member: selected }),
    v: () => perform(controller.nextColour(selected)),
    r: () => perform({ do: 'change-ring', member: selected }),
    p: () => perform({ do: 'split' }),
    h: () => perform({ do: 'heal' }),
    a: () => {
      const ended = controller.cluster.members.find(hasEnded)
      perform(ended ? { do: 'restart', member: ended.name } : { do: 'add' })
    },
    q: quit,
    '^c': quit,
    '^d': quit,
  }
  const draw = (): readonly string[] => {
    const { cluster, log, isAutomatic } = controller
    const { members, settings } = cluster
    const { columns, rows } = output
    const store = describeStore(cluster.store)
    return frame(
      { subtitle: describeSettings(settings), store, members, selected, page, lines: log.lines, isAutomatic },
      { columns, rows, hasColours },
    )
  }
  const screen = new Screen(input, output, draw, (key) => {
    perform({ do: 'stop-playing' })
    actions[key]?.()
    screen.refresh()
  })
  controller.onChange = screen.refresh
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, quit)
  await once(ending.signal, 'abort')
  screen.close()
}

function describeStore({ ledger, blockers }: StoreOperator): string {
  if (blockers.length > 0) return `Press g to give up the data that the store waits for: ${blockers.join(', ')}`
  const { acknowledged, lost, unreadable } = ledger.tally()
  return `Store: ${acknowledged} writes acknowledged, ${lost} lost${unreadable > 0 ? `, ${unreadable} keys unreadable` : ''}`
}

/** The state that one frame displays. */
export interface Scene {
  readonly subtitle?: string
  /** One line on the replicated store. */
  readonly store?: string
  readonly members: readonly ShownMember[]
  readonly selected: string | undefined
  readonly page: string | undefined
  readonly lines: readonly LogLine[]
  /** Whether the demo is running automatically because no key has been pressed yet. */
  readonly isAutomatic: boolean
}

/** The size of the terminal, and whether it has colours. */
export interface TerminalSize {
  readonly columns: number
  readonly rows: number
  readonly hasColours: boolean
}

type Style = Parameters<typeof styleText>[0]

const signs: Readonly<Record<MemberStatus | 'unknown', readonly [Style, string]>> = {
  alive: ['green', '●'],
  suspect: ['yellow', '◐'],
  dead: ['red', '✕'],
  left: ['dim', '○'],
  unknown: ['dim', '·'],
}

const keys = [
  ['k', 'kill'],
  ['l', 'stop'],
  ['s', 'stall'],
  ['p', 'split'],
  ['h', 'heal'],
  ['a', 'add'],
  ['v', 'value'],
  ['r', 'ring'],
  ['q', 'quit'],
] as const

/** Number of rows taken by the title, the table heading, the separators and the key help. */
const FIXED_ROWS = 6
/** Minimum number of log rows, however many members there are. */
const MIN_LOG_ROWS = 5

/** Renders a frame as at most `rows` lines, none wider than `columns`. */
export function frame(scene: Scene, { columns, rows, hasColours }: TerminalSize): readonly string[] {
  const paint = (style: Style, text: string): string => (hasColours ? styleText(style, text) : text)
  const { members, selected } = scene
  const room = Math.max(1, rows - FIXED_ROWS - MIN_LOG_ROWS)
  const first = firstShown(members, selected, room)
  const shown = members.slice(first, first + room)
  const rest = members.length - shown.length
  const table = shown.map((member) => row(member, members, member.name === selected, paint))
  const logRows = Math.max(1, rows - FIXED_ROWS - shown.length)
  const log = scene.lines
    .slice(-logRows)
    .map(({ at, text }) => `${paint('dim', new Date(at).toLocaleTimeString('en-GB'))}  ${printable(text)}`)
  const up = members.filter(({ condition }) => condition === 'running').length
  const help = keys.map(([key, does]) => `${paint('bold', key)} ${does}`).join('  ')
  return [
    `${paint('bold', 'hearsay')}  ${up} member${up === 1 ? '' : 's'}${scene.page ? `  Open ${paint('cyan', scene.page)}` : ''}`,
    paint('dim', scene.subtitle ?? ''),
    paint(
      'dim',
      `↕ ${'member'.padEnd(6)} ${'process'.padEnd(9)} ${'value'.padEnd(8)} status seen by the others${rest > 0 ? `   (${rest} more)` : ''}`,
    ),
    ...table,
    paint('dim', '─'.repeat(columns)),
    ...log,
    ...Array.from({ length: logRows - log.length }, () => ''),
    scene.isAutomatic
      ? paint('dim', 'The demo kills and stalls members by itself, until you press a key.')
      : (scene.store ?? ''),
    help,
  ].map((line) => fit(line, columns))
}

/** The demo writes the names of colours, but the visitor can write any value. */
const isStyle = (value: unknown): value is Style & string =>
  typeof value === 'string' && Object.keys(inspect.colors).includes(value)

function row(
  member: ShownMember,
  all: readonly ShownMember[],
  isSelected: boolean,
  paint: (style: Style, text: string) => string,
): string {
  const { name, condition, side } = member
  const value = member.values.get(COLOUR_KEY)
  const seen = all
    .filter((other) => other.name !== name && !hasEnded(other) && other.condition !== 'starting')
    .map(({ statuses }) => paint(...signs[statuses.get(name) ?? 'unknown']))
  const state = `${condition}${side > 0 ? ` ${'◀▶'[side - 1]}` : ''}`.padEnd(10)
  const shownValue = isStyle(value) ? paint(value, value.padEnd(8)) : printable(value || '–').padEnd(8)
  const text = `${name.padEnd(6)} ${condition === 'running' ? state : paint(condition === 'killed' ? 'red' : 'yellow', state)}${hasEnded(member) ? ' '.repeat(8) : shownValue} ${seen.join(all.length > 20 ? '' : ' ')}`
  return isSelected ? `${paint('bold', '▸')} ${text}` : `  ${text}`
}

/** Returns the index of the first visible member, scrolling so that the selected member is visible. */
function firstShown(members: readonly ShownMember[], selected: string | undefined, room: number): number {
  const index = members.findIndex(({ name }) => name === selected)
  return Math.max(0, Math.min(index - room + 1, members.length - room))
}

/** Truncates a line that is too wide. A truncated line loses its colours. */
function fit(line: string, columns: number): string {
  const plain = stripVTControlCharacters(line)
  return plain.length <= columns ? line : `${plain.slice(0, columns - 1)}…`
}

/** Minimum interval between two redraws. */
const REFRESH_INTERVAL_MS = 80

const ENTER = '\x1b[?1049h\x1b[?25l'
const LEAVE = '\x1b[?25h\x1b[?1049l'

/** Draws on the terminal's alternate screen and reads keys. Closing it restores the terminal. */
export class Screen {
  readonly #input: ReadStream
  readonly #output: WriteStream
  readonly #draw: () => readonly string[]
  #timer: NodeJS.Timeout | undefined
  #isClosed = false

  /** `draw` returns the lines of a frame. `onKey` receives the name of each key, such as `^c` for Ctrl-C. */
  constructor(input: ReadStream, output: WriteStream, draw: () => readonly string[], onKey: (key: string) => void) {
    this.#input = input
    this.#output = output
    this.#draw = draw
    output.write(ENTER)
    output.on('resize', this.refresh)
    emitKeypressEvents(input)
    input.setRawMode(true)
    input.on('keypress', (text: string | undefined, key: { name?: string; ctrl?: boolean }) =>
      onKey(key.ctrl ? `^${key.name}` : (key.name ?? text ?? '')),
    )
    input.resume()
    // Leave raw mode even after a crash, or the terminal would no longer echo input.
    process.once('exit', () => this.close())
    this.refresh()
  }

  /** Schedules a redraw. */
  readonly refresh = (): void => {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined
      if (this.#isClosed) return
      // Overwrites the previous frame line by line, to avoid flicker.
      this.#output.write(`\x1b[H${this.#draw().join('\x1b[K\r\n')}\x1b[K\x1b[J`)
    }, REFRESH_INTERVAL_MS)
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    clearTimeout(this.#timer)
    this.#output.off('resize', this.refresh)
    this.#input.setRawMode(false)
    this.#input.pause()
    this.#output.write(LEAVE)
  }
}
