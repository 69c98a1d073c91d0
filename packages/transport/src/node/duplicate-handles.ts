/**
 * Duplicates the handle of a listening socket. Node.js has no `dup`, but a handle that is sent over an IPC channel arrives as a new file
 * descriptor. So a short-lived child process gets the handle and sends it back several times. The child never accepts a connection.
 */
import { type ChildProcess, type SendHandle, spawn } from 'node:child_process'
import type { Server } from 'node:net'
import { basename } from 'node:path'

/** The program of the child. It exits when it is killed, or when its parent has exited. */
const ECHO_HANDLE = `process.on('message', (count, handle) => { while (count-- > 0) process.send('handle', handle) })`

/** A native handle, which `Server.listen` accepts. */
export interface ListeningHandle {
  close(): void
}

export interface DuplicationEvents {
  /** A duplicate arrived, about one in each turn of the event loop. The callee has to close it. */
  onHandle(handle: ListeningHandle): void
  /** Fewer duplicates than requested were made, such as where the process may not start another one. */
  onError(error: Error): void
}

/** Starts to make `count` duplicates. Never throws. The result cancels it, and resolves when the child holds the socket no longer. */
export function duplicateHandles(server: Server, count: number, events: DuplicationEvents): () => Promise<void> {
  // The native handle, since a child that is sent the server itself would accept connections from it. The field is private.
  const { _handle: nativeHandle } = server as Server & { _handle?: SendHandle }
  let child: ChildProcess
  try {
    if (!nativeHandle) throw new Error('this runtime does not expose the handle of a listening socket')
    child = spawnEcho()
  } catch (error) {
    events.onError(error as Error)
    return () => Promise.resolve()
  }
  let missing = count
  const stop = (): void => {
    missing = 0
    child.kill('SIGKILL')
  }
  const fail = (error: Error): void => {
    if (missing > 0) events.onError(error)
    stop()
  }
  const ended = new Promise<void>((resolve) => {
    child.on('error', (error) => {
      fail(error)
      if (child.pid === undefined) resolve()
    })
    child.once('close', () => {
      fail(new Error('the process that duplicates the listening socket exited early'))
      resolve()
    })
  })
  child.on('message', (_message, received) => {
    const handle = received as ListeningHandle | undefined
    if (handle === undefined) return
    if (missing === 0) return handle.close()
    if (--missing === 0) stop()
    events.onHandle(handle)
  })
  child.once('spawn', () => missing > 0 && child.send(count, nativeHandle))
  return () => {
    stop()
    return ended
  }
}

function spawnEcho(): ChildProcess {
  // In a single executable application or in Electron, this would start the application again.
  if (!/^node(js)?[\d.-]*$/.test(basename(process.execPath)))
    throw new Error(`${process.execPath} is not known to be Node.js`)
  return spawn(process.execPath, ['-e', ECHO_HANDLE], {
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    // Preloaded modules and inspector ports belong to the application.
    env: { ...process.env, NODE_OPTIONS: '' },
  })
}
