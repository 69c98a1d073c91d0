/** The format of a run's trace. */

export interface TraceLine {
  readonly atMs: number
  readonly text: string
  /** Whether the line is about an ordinary call or message, and is printed only on request. */
  readonly isTraffic?: boolean
}

export const timeText = (ms: number): string => `${(ms / 1000).toFixed(3)} s`

export const lineText = ({ atMs, text }: TraceLine): string => `${timeText(atMs).padStart(10)}  ${text}`
