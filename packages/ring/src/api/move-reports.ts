/**
 * The status of a member's moves in the form that observers such as `hearsay doctor` receive: JSON, one ring a line.
 */
import type { MoveStatus } from '../moves/ring-moves.ts'

/** Maximum number of characters in a member's report of its moves. Rings that do not fit are left out. */
const MAX_MOVE_REPORT_LENGTH = 65_536

/** Encodes the statuses by ring key. */
export function encodeMoveReport(statuses: Iterable<readonly [string, MoveStatus]>): string {
  let report = ''
  for (const [ring, status] of statuses) {
    const line = `${JSON.stringify({ ring, ...status })}\n`
    if (report.length + line.length <= MAX_MOVE_REPORT_LENGTH) report += line
  }
  return report
}

/** Returns the statuses by ring key. Malformed lines are skipped. */
export const decodeMoveReport = (report: string): ReadonlyMap<string, MoveStatus> =>
  new Map(report.slice(0, MAX_MOVE_REPORT_LENGTH).split('\n').flatMap(decodeLine))

function decodeLine(line: string): [string, MoveStatus][] {
  try {
    // A member of release 0.3 reports neither of the last two, and one instance for a move.
    const { ring, move: given, waiting, unavailable, behind = [], copies = { count: 0, most: 0 } } = JSON.parse(line)
    const move = given && { instances: [given.instance], ...given }
    const texts = [
      ring,
      ...waiting,
      ...unavailable,
      ...behind,
      ...(move ? [move.kind, move.instance, move.member, ...move.instances] : []),
    ]
    const counts = [
      copies.count,
      copies.most,
      ...(move?.progress ? [move.progress.items, move.progress.bytes, move.progress.share ?? 0] : []),
    ]
    const isValid =
      [waiting, unavailable, behind, move?.instances ?? []].every(Array.isArray) &&
      texts.every((text) => typeof text === 'string')
    return isValid && counts.every(Number.isFinite)
      ? [[ring, { waiting, unavailable, behind, copies, ...(move && { move }) }]]
      : []
  } catch {
    return []
  }
}
