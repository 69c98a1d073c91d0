/** Internal API for the other hearsay packages. It may change in any version. */
export * from './msgpack.ts'
export { asReceived } from './text.ts'
