/** The type of the streams that our packages hand to an application. */
import type { Duplex as NodeDuplex } from 'node:stream'

/** Has no members if Node's types are not installed. */
interface Resolved extends NodeDuplex {}

/**
 * Node's `Duplex`. In a project without `@types/node`, that type is `any`, and `skipLibCheck` hides the error. This one
 * then fails at each use, with the remedy in the message.
 */
export type Duplex = 'write' extends keyof Resolved ? NodeDuplex : { readonly 'install @types/node': never }
