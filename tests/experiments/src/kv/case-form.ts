/** Schema of a case of the store simulation. */
import { among, atLeast, type Form, flag, whole } from '../command-line/form.ts'
import { planField } from '../command-line/plan-form.ts'
import type { KvCase } from './case.ts'

/** See {@link KvCase}. */
export const kvCaseForm: Form<KvCase> = {
  seed: whole(),
  nodes: whole(1),
  formed: flag,
  bytes: flag,
  preset: among('lan', 'local'),
  gossips: flag,
  pushPullMs: atLeast(0),
  keptMs: atLeast(0),
  skewMs: atLeast(0),
  snapshotMs: atLeast(1),
  restored: atLeast(0),
  inboxPairsPerKey: whole(1),
  mergeSliceMs: atLeast(0),
  connected: atLeast(0),
  edits: whole(),
  calmEdits: whole(),
  plan: planField,
}
