/** The push/pull state buffers that a delegate has marked to be sent without compression. */
const marked = new WeakSet<Uint8Array>()

/** Marks a state whose compression would block the event loop and save little. */
export const markUncompressed = (state: Uint8Array): void => void marked.add(state)

export const isMarkedUncompressed = (state: Uint8Array): boolean => marked.has(state)
