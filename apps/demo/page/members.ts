/** The list of members, each with its controls. */
import { hasEnded } from '../src/member-state.ts'
import type { DemoJson, MemberJson } from '../src/page/state.ts'
import { perform } from './client.ts'
import { byId, element, enable, keeper, mark, onPress, say } from './dom.ts'
import { describe, type Opinion, opinionsOf, worst } from './opinions.ts'

const controls = [
  ['kill', 'Kill', 'End the process without warning, like kill -9'],
  ['stop', 'Stop', 'Hand the keys over, and leave gracefully'],
  ['restart', 'Restart', 'Start a new process under this name'],
  ['stall', 'Stall', 'Freeze the process for a few seconds'],
] as const

const showRows = keeper<readonly [MemberJson, readonly Opinion[]], HTMLElement>(byId('members'), {
  key: ([{ name }]) => name,
  make([{ name }]) {
    const buttons = controls.map(([action, label, title]) => {
      const button = element(
        'button',
        { type: 'button', class: action, title, 'aria-label': `${label} ${name}` },
        label,
      )
      onPress(button, () => perform({ do: action, member: name }))
      return button
    })
    return element(
      'li',
      { 'data-member': name },
      element('a', { class: 'name', target: '_blank', title: `Open the live page of ${name}` }, name),
      element('span', { class: 'condition' }),
      element('span', { class: 'seen' }),
      element('span', { class: 'buttons' }, ...buttons),
    )
  },
  update(row, [{ condition, pagePort }, given]) {
    const part = (name: string): Element => row.querySelector(`.${name}`)!
    if (pagePort === undefined) part('name').removeAttribute('href')
    else mark(part('name'), 'href', `http://${location.hostname}:${pagePort}/`)
    say(part('condition'), condition)
    mark(part('condition'), 'class', `condition ${condition}`)
    say(part('seen'), condition === 'starting' ? '' : describe(given, hasEnded({ condition })))
    mark(part('seen'), 'class', `seen ${worst(given)}`)
    enable(part('kill'), !hasEnded({ condition }))
    enable(part('stop'), condition === 'running')
    enable(part('restart'), condition !== 'starting')
    enable(part('stall'), condition === 'running')
  },
})

export function showMembers({ members }: DemoJson): void {
  showRows(members.map((member) => [member, opinionsOf(member, members)]))
}
