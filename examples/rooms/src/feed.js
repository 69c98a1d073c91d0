/** Delivers every post of a room to one client, once and in order. */
/** @import { Post, Rooms } from './rooms.js' */

/** A save can commit without being published, and no later post may follow to reveal the hole. */
const POLL_INTERVAL_MS = 3000

/**
 * Runs until `signal` aborts. Rejects if the room cannot be read, or has another history than the client.
 * @param {Rooms} rooms
 * @param {string} name
 * @param {object} client
 * @param {number | undefined} client.from The first position that the client lacks, unless it is new.
 * @param {string | undefined} client.previousId The id of the client's last post.
 * @param {(posts: Post[]) => Promise<unknown>} client.onPosts
 * @param {(heldBy: string) => void} client.onCaughtUp
 * @param {AbortSignal} client.signal
 */
export async function follow(rooms, name, { from, previousId, onPosts, onCaughtUp, signal }) {
  let next = from
  let lastId = previousId
  let requestCatchUp = () => {}

  /** @param {Post[]} posts Consecutive posts, of which the client may already have some. */
  async function deliver(posts) {
    const start = posts.findIndex(({ position }) => position === next)
    if (next === undefined || start < 0) return requestCatchUp()
    next += posts.length - start
    lastId = posts.at(-1)?.id
    await onPosts(posts.slice(start))
  }

  /** @param {Post[]} posts */
  function onPublished(posts) {
    if (posts[0]?.previousId === (lastId ?? '')) void deliver(posts)
    else requestCatchUp()
  }

  async function catchUp() {
    while (!signal.aborted) {
      const { posts, end, heldBy } = await rooms.read(name, next, lastId)
      next ??= posts[0]?.position ?? end
      if (next < end) await deliver(posts)
      if (next >= end) return onCaughtUp(heldBy)
    }
  }

  // Subscribes before the first read, so that no post falls between the two. The listener returns no promise, because a
  // slow client must not delay the publisher.
  await rooms.topic(name).subscribe(onPublished, { onGap: () => requestCatchUp(), signal })
  const poll = setInterval(() => requestCatchUp(), POLL_INTERVAL_MS)
  signal.addEventListener('abort', () => requestCatchUp())
  try {
    while (!signal.aborted) {
      // Created first, so that a request during a catch-up causes another one.
      const request = new Promise((resolve) => {
        requestCatchUp = () => resolve(undefined)
      })
      await catchUp()
      await request
    }
  } finally {
    clearInterval(poll)
  }
}
