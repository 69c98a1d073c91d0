/** For the other packages of hearsay. These names may change with any version. */
export * from './msgpack.ts'
export { asReceived } from './text.ts'
