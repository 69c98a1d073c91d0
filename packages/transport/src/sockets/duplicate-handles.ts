/**
 * Duplicates the handle of a listening socket. Node.js has no `dup`, but a handle sent over an IPC channel arrives as a
 * new file descriptor. A short-lived child process therefore receives the handle and sends it back several times. The
 * child never accepts a connection. This is for Unix only: Windows needs no duplicates.
 */
import type { ChildProcess, SendHandle } from 'node:child_process'
import type { Server } from 'node:net'
import { basename } from 'node:path'

/** The script of the child process, which runs until it is killed or its parent exits. */
const ECHO_HANDLE = `process.on('message', (count, handle) => { while (count-- > 0) process.send('handle', handle) })`

/** A native handle, which `Server.listen` accepts. */
export interface ListeningHandle {
  close(): void
}

export interface DuplicationEvents {
  /** Called for each duplicate, about once per event loop turn. The callee must close the handle. */
  onHandle(handle: ListeningHandle): void
  /** Called if not all duplicates could be created, for example because spawning processes is not permitted. */
  onError(error: Error): void
}

/**
 * Starts creating `count` duplicates. Never throws. Returns a function that cancels the operation and resolves once the
 * child process has released the socket.
 */
export function duplicateHandles(server: Server, count: number, events: DuplicationEvents): () => Promise<void> {
  // Send the private native handle, since a child that receives the server itself would accept connections from it.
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
  const { spawn } = process.getBuiltinModule('node:child_process')
  return spawn(process.execPath, ['-e', ECHO_HANDLE], {
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    // Clear NODE_OPTIONS, so that the child does not load the application's preloaded modules or open its inspector
    // port. Parsing extra certificates can take longer than the rest of its life.
    env: { ...process.env, NODE_OPTIONS: '', NODE_EXTRA_CA_CERTS: undefined },
  })
}
