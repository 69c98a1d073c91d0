/** Mutants of streams, each with the scripted test that kills it. */
import type { TestedMutant } from './killing-tests.ts'
import { code, condition } from './mutant.ts'

const file = 'tests/simulations/scripted/test/streams/streams.sim.test.ts'

export const streamMutants: readonly TestedMutant[] = [
  {
    name: 'cut taken for the end',
    wrong: 'a reader sees the end of a stream that was cut',
    at: 'fail-cut-stream',
    change: code('this.push(null)'),
    file,
    title: "by its signal aborts the handler's",
  },
  {
    name: 'finish without confirmation',
    wrong: 'a writer finishes before the peer has received its data',
    at: 'await-received',
    change: code('void done()'),
    file,
    title: 'does not finish an upload that never arrived',
  },
  {
    name: 'plain text after a first key',
    wrong: 'a stream that was opened without a key goes on after its member has got one',
    at: 'cut-plain-stream',
    change: condition(false),
    file,
    title: 'by a first key sends no more plain text',
  },
]
