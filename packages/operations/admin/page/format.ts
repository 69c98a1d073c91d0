/** Formats numbers and times for display. */

/** Formats a number as an integer, with narrow spaces as thousands separators. */
export const count = (value: number): string => Math.round(value).toLocaleString('en-US').replaceAll(',', '\u202f')

/** Formats a count with its noun, such as `1 member` or `3 members`. */
export const counted = (value: number, noun: string): string => `${count(value)} ${noun}${value === 1 ? '' : 's'}`

/** Formats a size in B, kB or MB. */
export function bytes(value: number): string {
  if (value < 1000) return `${Math.round(value)} B`
  const [size, unit] = value < 1e6 ? [value / 1e3, 'kB'] : [value / 1e6, 'MB']
  return `${size < 10 ? size.toFixed(1) : count(size)} ${unit}`
}

/** Formats a time in the browser's time zone. The date is included unless it is today. */
export function clock(at: string | number): string {
  const moment = new Date(at)
  const isToday = moment.toDateString() === new Date().toDateString()
  const day = isToday ? '' : `${moment.toLocaleDateString('en-GB', { day: 'numeric', month: 'short' })} `
  return `${day}${moment.toLocaleTimeString('en-GB', { hour: '2-digit', minute: '2-digit', second: '2-digit' })}`
}

/** Formats a fraction from 0 to 1 as a percentage. */
export const percent = (share: number): string => {
  const value = share * 100
  return `${value === 0 || value >= 10 ? Math.round(value) : value.toFixed(1)}\u202f%`
}

/** Formats a rate, with decimals if it is low. `null` means that it is not known yet. */
export function rate(perSecond: number | null): string {
  if (perSecond === null) return '–'
  return perSecond === 0 || perSecond >= 10 ? count(perSecond) : perSecond.toFixed(perSecond < 0.1 ? 2 : 1)
}
