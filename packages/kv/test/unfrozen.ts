/**
 * Returns a copy of a machine's state that can be edited without an update function, even after a read has frozen it.
 */
export const unfrozen = <State>(state: State): State =>
  Object.create(Object.getPrototypeOf(state), Object.getOwnPropertyDescriptors(state))
