/** Validates the `bindPortRange` option, and binds the first free port of the range. */
import type { OptionProblem } from '@hearsay/runtime'
import { shown } from '@hearsay/runtime/internal'
import { isPortDenied, isPortInUse, TransportError } from '../errors.ts'
import type { PortRange } from '../transport.ts'
import type { BindOptions } from './bind-options.ts'

/** Maximum number of ports in `bindPortRange`. A starting member contacts each of them. @limit */
export const MAX_PORT_RANGE_SIZE = 256

const isPort = (value: unknown): value is number =>
  Number.isInteger(value) && Number(value) >= 1 && Number(value) <= 65_535

/**
 * Validates `bindPortRange`, including its combination with the other port options. Returns an empty list if it is
 * valid.
 */
export function portRangeProblems({
  bindPortRange,
  bindPort,
  advertisePort,
}: Pick<BindOptions, 'bindPortRange' | 'bindPort' | 'advertisePort'>): readonly OptionProblem[] {
  if (bindPortRange === undefined) return []
  const problem = (message: string): OptionProblem[] => [{ path: 'bindPortRange', message }]
  const { first, last, ...unknown } = Object(bindPortRange) as Partial<PortRange>
  if (!isPort(first) || !isPort(last) || Object.keys(unknown).length > 0)
    return problem(
      `must be two ports from 1 to 65535, such as { first: 7946, last: 7961 }, not ${shown(bindPortRange)}`,
    )
  if (last < first) return problem(`must not end before it begins: ${last} is below ${first}`)
  const size = last - first + 1
  if (size > MAX_PORT_RANGE_SIZE) return problem(`must have at most ${MAX_PORT_RANGE_SIZE} ports, not ${size}`)
  if (bindPort !== undefined) return problem('cannot be combined with a fixed port (bindPort, -memberlist.bind-port)')
  if (!advertisePort) return []
  return problem(
    'cannot be combined with an advertised port (advertisePort, -memberlist.advertise-port): each member advertises the port that it binds',
  )
}

/**
 * Calls `bind` for one port after the other until one is free. Binding is the only test, so processes that start
 * together need no coordination. Ports that are in use or denied are skipped. Rejects with `PORT_RANGE_FULL`, with
 * `PERMISSION_DENIED` if every port is denied, or with any other error of `bind`.
 */
export async function bindFirstFree<Bound>(
  { first, last }: PortRange,
  bind: (port: number) => Promise<Bound>,
): Promise<Bound> {
  let cause: unknown
  for (let port = first; port <= last; port++) {
    try {
      return await bind(port)
    } catch (error) {
      if (isPortInUse(error)) cause = error
      else if (isPortDenied(error)) cause ??= error
      else throw error
    }
  }
  if (isPortDenied(cause)) throw cause
  const message =
    `All ports from ${first} to ${last} are in use: widen the range (bindPortRange, -memberlist.bind-port-range). ` +
    'It needs a port for each process, and old and new processes overlap during a reload.'
  throw new TransportError('PORT_RANGE_FULL', message, undefined, { cause })
}
