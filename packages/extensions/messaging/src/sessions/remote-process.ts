/** The state of another member's process, as observed on its connections. */
export interface RemoteProcess {
  readonly run: string
  /** When the process closed its last connection abruptly, as in a crash, or `undefined` if it has connected since. */
  readonly closedAtMs: number | undefined
  /** Whether the process is known to send messages. */
  readonly hasSent: boolean
}

export interface ReplacedProcess extends RemoteProcess {
  /** Whether broadcasts or topic messages for the process are discarded along with its session. */
  readonly lacksBroadcasts: boolean
}
