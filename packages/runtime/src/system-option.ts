/** Lets one `system` object serve every layer. */

/** `Options` whose `system` may return wall-clock time as a plain number, as that of membership does, instead of a branded one. */
export type WithPlainClock<Options extends { readonly system?: object | undefined }> = Omit<Options, 'system'> & {
  /** Clocks, timers and random numbers. Default: those of Node.js. */
  readonly system?: (Omit<NonNullable<Options['system']>, 'wallNow'> & { wallNow(): number }) | undefined
}
