/** Resolves with whether a leave has rejected because of unconfirmed writes. Other errors are rethrown. */
export const losesWrites = (leaving: Promise<unknown>): Promise<boolean> =>
  leaving.then(
    () => false,
    (error: unknown) => Object(error).code === 'WRITES_UNCONFIRMED' || Promise.reject(error),
  )
