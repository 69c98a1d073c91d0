/** The current code as a bundle of its own, so that it is loaded in the same way as a release. */
export * from '@hearsay/node'
