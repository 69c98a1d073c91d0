/** Types that allow the same `system` object to be passed to every package. */

/**
 * A `System` whose wall clock returns a plain number instead of a branded one, like the system of the membership
 * package.
 */
type PlainClock<Branded> = Omit<Branded, 'wallNow'> & { wallNow(): number }

/** `Options` whose `system` may have a plain wall clock. */
export type WithPlainClock<Options extends { readonly system?: object | undefined }> = Omit<Options, 'system'> & {
  /** Clocks, timers and random numbers. Default: those of Node.js. */
  readonly system?: PlainClock<NonNullable<Options['system']>> | undefined
}
