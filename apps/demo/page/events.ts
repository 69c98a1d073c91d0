/** The event log, newest first. */
import { clock } from '@hearsay/admin/page/format.ts'
import type { LogLine } from '../src/event-log.ts'
import type { DemoJson } from '../src/page/state.ts'
import { byId, element, keeper } from './dom.ts'

/** Returns a function that displays lines in a list, each after its time. */
export const timedList = (list: Element, format: (at: number) => string): ((lines: readonly LogLine[]) => void) =>
  keeper<LogLine, HTMLElement>(list, {
    key: ({ at, text }) => `${at} ${text}`,
    make: ({ at, text }) => element('li', {}, element('span', {}, format(at)), element('span', {}, text)),
  })

const showLines = timedList(byId('events'), clock)

export const showEvents = ({ lines }: DemoJson): void => showLines(lines.toReversed())
