/**
 * Installs Consul. The global setup imports this, and cannot resolve the sources of our packages, so it imports none.
 */
import { programOf } from '../processes/programs.ts'

export const consulProgram = (): string => programOf('consul', { conda: ['consul'] })
