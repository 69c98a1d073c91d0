/** Remembers the members that died rather than left, which the member list soon forgets. */

/** Maximum number of members remembered. One is enough for a warning, which names them. */
const MAX_FAILED_MEMBERS = 10
/** A failure that precedes another member's leave by this long is not the reason why this member ends up alone. */
const UNRELATED_AFTER_MS = 600_000

export class FailedMembers {
  readonly #failedAtMs = new Map<string, number>()

  changed(type: 'join' | 'fail' | 'leave', member: string, now: number): void {
    const failed = this.#failedAtMs
    failed.delete(member)
    if (type === 'fail') failed.set(member, now)
    for (const [name, atMs] of failed)
      if (failed.size > MAX_FAILED_MEMBERS || (type === 'leave' && now - atMs >= UNRELATED_AFTER_MS))
        failed.delete(name)
  }

  names(): string[] {
    return [...this.#failedAtMs.keys()]
  }
}
