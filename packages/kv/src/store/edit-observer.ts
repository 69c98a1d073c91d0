/** Turns the findings about an update function into the warnings of its store. */
import type { ProblemLogger } from '@hearsay/runtime'
import type { TypeRules } from '../rules/type-rules.ts'
import { type CopyEdits, hasUnseen } from '../values/edited-copies.ts'
import type { UpdateObserver } from '../values/update-calls.ts'
import type { WarnOfKey } from './warnings.ts'

/** Observes one attempt of an `update` or `cas` of a built-in type. */
export class EditObserver implements UpdateObserver {
  readonly logger: Pick<ProblemLogger, 'warn'>
  /** Whether the result is an edit of an outdated copy that removes parts which the copy never had. */
  removesUnseen = false
  readonly #warn: WarnOfKey
  readonly #key: string
  readonly #rules: TypeRules

  constructor(logger: Pick<ProblemLogger, 'warn'>, warn: WarnOfKey, key: string, rules: TypeRules) {
    this.logger = logger
    this.#warn = warn
    this.#key = key
    this.#rules = rules
  }

  onUnused(): void {
    this.#warn('unused-edit', this.#key)
  }

  /** Reports and undoes an assignment such as `map[name] = 1`, which only the readers in this process would see. */
  onUnchanged(input: object): void {
    const { type, stateClass, traits } = this.#rules
    if (input.constructor !== stateClass) return
    const model = input === type.empty() ? Reflect.construct(stateClass, []) : type.empty()
    let wasAssigned = traits.undoAssignment?.(input) ?? false
    // Counting first is several times faster than looking up each name.
    if (Object.keys(input).length > Object.keys(model).length)
      for (const name in input) if (!(name in model) && Reflect.deleteProperty(input, name)) wasAssigned = true
    if (wasAssigned) this.#warn('assigned-property', this.#key)
  }

  onEditedCopy(input: object, output: object, edits: CopyEdits): void {
    const { stateClass, traits } = this.#rules
    // A value of another type is rejected when it is written.
    if (stateClass && output instanceof stateClass)
      this.removesUnseen = hasUnseen(traits.removedBy?.(input, output) ?? [], edits)
  }
}
