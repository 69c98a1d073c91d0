/** The live page's DOM helpers, and those for controls. */
import { mark, say } from '@hearsay/admin/page/dom.ts'
import type { MemberJson } from '../src/page/state.ts'

export { byId, element, keeper, mark, say, shape } from '@hearsay/admin/page/dom.ts'

/** Unlike `disabled`, this keeps the keyboard's focus on a button that its own action has made unavailable. */
export const enable = (button: Element, isEnabled: boolean): void => mark(button, 'aria-disabled', String(!isEnabled))

export const isEnabled = (button: Element): boolean => button.getAttribute('aria-disabled') !== 'true'

export function onPress(button: Element, listener: () => void): void {
  button.addEventListener('click', () => isEnabled(button) && listener())
}

export function onSubmit(form: HTMLFormElement, listener: () => void): void {
  form.addEventListener('submit', (event) => {
    event.preventDefault()
    if (isEnabled(submitButton(form))) listener()
  })
}

export const submitButton = (form: HTMLFormElement): Element => form.querySelector('[type=submit]')!

export const field = (form: HTMLFormElement, name: string): HTMLInputElement =>
  form.elements.namedItem(name) as HTMLInputElement

/** Lists the members in a form's `member` field. If the selected one is not running, selects one that is. */
export function offerMembers(form: HTMLFormElement, members: readonly MemberJson[]): void {
  const select = form.elements.namedItem('member') as HTMLSelectElement
  for (const [index, { name, condition }] of members.entries()) {
    const option = select.options[index] ?? select.appendChild(new Option(name, name))
    say(option, condition === 'running' ? name : `${name} (${condition})`)
    option.disabled = condition !== 'running' && condition !== 'starting'
  }
  const running = members.find(({ condition }) => condition === 'running')
  if (running && select.selectedOptions[0]?.disabled) select.value = running.name
}
