/** One connection to PostgreSQL, independent of the driver. */

/** A connection that the caller uses exclusively until it is closed. */
export interface Connection {
  /**
   * Whether the connection is from the application's pool. If so, its session state is unknown and it is returned after
   * each use.
   */
  readonly isBorrowed: boolean
  /** Aborts when the connection has failed or was closed. */
  readonly closed: AbortSignal
  /** Runs the application's hooks for new connections. Absent if there are none. */
  readonly runHooks?: (() => Promise<void>) | undefined
  /** The backend process ID that the server reported at login. A pooler reports a fake one. */
  readonly announcedPid: number | undefined
  onNotification: (channel: string, payload: string) => void
  /**
   * Sends statements in one message, as one transaction. Resolves to the text column `value` of the last statement's
   * rows.
   */
  query(text: string): Promise<readonly string[]>
  /**
   * Marks the connection as idle or in use. An idle connection does not keep the process alive, if the driver supports
   * that.
   */
  setIdle(isIdle: boolean): void
  /**
   * Closes the connection. With `isReusable`, a borrowed connection is returned to its pool instead of being destroyed.
   */
  close(isReusable?: boolean): void
}

/** Opens a connection. Aborting `signal` cancels the attempt if the driver supports that. */
export type Connector = (signal: AbortSignal) => Promise<Connection>

export const valuesOf = (rows: readonly unknown[]): readonly string[] =>
  rows.map((row) => String((row as { readonly value: unknown }).value))

export const ignore = (): void => {}
