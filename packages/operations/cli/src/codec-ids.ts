/** The codec ids of the built-in types, which never change. Importing the types would slow down every `kv` command. */
export const codecIds = {
  register: 'hearsay.register',
  lastWriterMap: 'hearsay.lastWriterMap',
  orSet: 'hearsay.orSet',
  counter: 'hearsay.counter',
} as const
