/** One connection to PostgreSQL, independent of the driver. */

/** A connection that nobody else uses until it is closed. */
export interface Connection {
  /** It came from the application's pool, so its session state is unknown and it must be returned after each use. */
  readonly isBorrowed: boolean
  /** Aborts when the connection has failed or was closed. */
  readonly closed: AbortSignal
  /** Runs the application's hooks for new connections. Absent if there are none. */
  readonly runHooks?: (() => Promise<void>) | undefined
  /** The process id that the peer announced at login. A pooler makes one up. */
  readonly announcedPid: number | undefined
  onNotification: (channel: string, payload: string) => void
  /** Sends statements in one message, as one transaction. Resolves to the text column `value` of the last statement's rows. */
  query(text: string): Promise<readonly string[]>
  /** An idle connection does not keep the process alive, where the driver supports that. */
  setIdle(isIdle: boolean): void
  /** `isReusable` returns a borrowed connection to its pool instead of destroying it. */
  close(isReusable?: boolean): void
}

/** Opens a connection. When `signal` aborts, an attempt that can be cancelled is. */
export type Connector = (signal: AbortSignal) => Promise<Connection>

export const valuesOf = (rows: readonly unknown[]): readonly string[] =>
  rows.map((row) => String((row as { readonly value: unknown }).value))

export const ignore = (): void => {}
