/** Schema of a swarm case. */
import { among, atLeast, type Form, flag, misfit, whole } from '../command-line/form.ts'
import { planField } from '../command-line/plan-form.ts'
import { type Case, profiles, type TuningChoice } from './case.ts'

const tuningForm: Form<TuningChoice> = {
  preset: among('lan', 'local', 'wan'),
  indirectChecks: whole(),
  streamFallback: flag,
  reclaimMs: atLeast(0),
  rejoinMs: atLeast(0),
}

/** See {@link Case}. */
export const caseForm: Form<Case> = {
  seed: whole(),
  shape: among('storm', 'fair', 'calm', 'one-link', 'deaf', 'slander'),
  profile: among(...profiles),
  nodes: whole(1),
  formed: flag,
  tuning: (value) => misfit(value, tuningForm) === undefined,
  plan: planField,
}
