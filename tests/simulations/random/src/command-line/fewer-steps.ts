/** Shrinks a case that violates an invariant. */

/** Removes halves, quarters and so on of the steps, as long as the case still fails. */
export async function withFewerSteps<Case extends { readonly steps: readonly unknown[] }>(
  each: Case,
  fails: (candidate: Case) => boolean | Promise<boolean>,
): Promise<Case> {
  let best = each
  for (let size = Math.ceil(best.steps.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2))
    for (let at = 0; at < best.steps.length;) {
      const candidate = { ...best, steps: best.steps.filter((_, index) => index < at || index >= at + size) }
      if (await fails(candidate)) best = candidate
      else at += size
    }
  return best
}
