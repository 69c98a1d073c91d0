/** Internals for the other packages of hearsay. They may change with every release. */

export { MAX_WAITING_MESSAGES } from './api/message-readers.ts'
export { SocketDuplex } from './streams/socket-duplex.ts'
