/** The rooms: each lives on one replica, which numbers its posts, saves them and publishes them. */
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { counter, defineKey, defineTopic, fnv1a32 } from '@hearsay/node'
import { shardedState } from '@hearsay/sharding'

/**
 * @typedef {{ id: string, author: string, text: string }} Draft The sender chooses `id`, and keeps it for retries.
 * @typedef {Draft & { position: number, previousId?: string }} Post Positions count from 0 in each room, without
 *   holes. `previousId` is the id of the post before. Imported posts lack it.
 * @typedef {{ version: number, posts: Post[] }} Room The number of saved posts, and the most recent posts.
 * @typedef {Awaited<ReturnType<typeof openRooms>>} Rooms
 */

export const MAX_TEXT_BYTES = 10_000
/** Number of saved posts that a room keeps in memory, and that one read returns. */
const PAGE_SIZE = 100
/** Bounds the unsaved posts of a room, and so the size of a save. */
const MAX_QUEUED_CALLS = 500
/** Time after which a read is answered from memory alone. */
const LATEST_TIMEOUT_MS = 500
const RATE_WINDOW_MS = 10_000
/** Number of counters to which authors are hashed, so that made-up names cannot fill the store. */
const RATE_COUNTERS = 16_384

/** @type {import('@hearsay/node').TopicDefinition<Post[]>} */
const newPosts = defineTopic('posts')
const postCounts = defineKey('post-counts', { type: counter })

/** @param {Post[]} posts */
const nextPosition = (posts) => (posts.at(-1)?.position ?? -1) + 1

/**
 * @param {import('@hearsay/node').HearsayNode} node
 * @param {import('./database.js').Database} database
 * @param {number} rateLimit Maximum posts per author and window.
 */
export async function openRooms(node, database, rateLimit) {
  /** @param {string} name */
  const topic = (name) => node.topic(newPosts.for(name))

  const rooms = await shardedState(node, 'rooms', {
    version: 'version',
    reads: ['read'],
    maxQueuedCalls: MAX_QUEUED_CALLS,

    /** @returns {Promise<Room>} */
    async load(name) {
      const posts = await database.latest(name, PAGE_SIZE)
      return { version: nextPosition(posts), posts }
    },

    async save(name, room) {
      const unsaved = room.posts.filter(({ position }) => position >= room.version)
      if (!(await database.insert(name, unsaved))) return false
      room.version = nextPosition(room.posts)
      room.posts = room.posts.slice(-PAGE_SIZE)
      // Not awaited, because the room would wait for its slowest subscriber. Feeds recover from a lost publish.
      topic(name).publish(unsaved).catch(console.error)
      return true
    },

    // A room runs one method at a time, so these do no I/O.
    methods: {
      /**
       * @param {Room} room
       * @param {Draft} draft
       */
      append(room, draft) {
        const earlier = room.posts.find(({ id }) => id === draft.id)
        const position = earlier?.position ?? nextPosition(room.posts)
        if (!earlier) room.posts.push({ ...draft, position, previousId: room.posts.at(-1)?.id ?? '' })
        return { position, heldBy: node.name }
      },

      /**
       * @param {Room} room
       * @param {number} from
       */
      read(room, from) {
        const posts = room.posts.filter(({ position }) => position >= from).slice(0, PAGE_SIZE)
        return { posts, end: nextPosition(room.posts), heldBy: node.name }
      },
    },
  })

  return {
    topic,
    /** @param {string} name */
    presence: (name) => node.presence(`rooms/${name}`),

    /**
     * Resolves once the post is in the database.
     * @param {string} name
     * @param {Omit<Draft, 'id'> & { id?: string }} draft
     * @returns {Promise<{ position: number, heldBy?: string, isRepeat?: true }>}
     */
    async post(name, draft) {
      const key = node.kv.key(postCounts.for(String(fnv1a32(draft.author) % RATE_COUNTERS)))
      const { value: count } = await key.update((count) => count.add(1, { windowMs: RATE_WINDOW_MS }))
      if (count.value > rateLimit) {
        const message = `The limit is ${rateLimit} posts in ${RATE_WINDOW_MS / 1000} seconds. Wait a moment.`
        throw Object.assign(new Error(message), { code: 'RATE_LIMITED', statusCode: 429 })
      }
      async function append() {
        // An id that the room has forgotten would fail the save, and with it the other posts of the batch.
        const stored = draft.id && (await database.find(name, draft.id).catch(console.error))
        if (stored) return /** @type {const} */ ({ position: stored.position, isRepeat: true })
        return rooms.for(name).append({ id: randomUUID(), ...draft })
      }
      // After NOT_SAVED, the room is loaded again.
      return append().catch((error) => (error.code === 'NOT_SAVED' ? append() : Promise.reject(error)))
    },

    /**
     * Returns the page of posts that ends just before a position. Readers only know the positions of saved posts.
     * @param {string} name
     * @param {number} before
     */
    readEarlier: (name, before) => database.read(name, Math.max(0, before - PAGE_SIZE), Math.min(before, PAGE_SIZE)),

    /**
     * Returns a page of consecutive posts, and in `end` the position of the room's next post.
     * @param {string} name
     * @param {number} [from] The first position. Default: that of the oldest post in memory.
     * @param {string} [previousId] The id that the reader has at `from - 1`.
     */
    async read(name, from, previousId) {
      // Starts one post early, to verify that the reader has the same history.
      const overlap = from ? 1 : 0
      // The save of a crashed replica can commit after the room was loaded again, so the database may be ahead.
      const latest = await Promise.race([database.latest(name, 1).catch(console.error), sleep(LATEST_TIMEOUT_MS)])
      const held = await rooms.for(name).read((from ?? 0) - overlap)
      const page = { ...held, end: Math.max(held.end, nextPosition(latest ?? [])) }
      const first = from ?? page.posts[0]?.position ?? 0
      /** @param {Post[]} posts */
      const continues = (posts) =>
        posts.length >= overlap + (first < page.end ? 1 : 0) &&
        posts.every(({ position }, index) => position === first - overlap + index) &&
        (!from || !previousId || posts[0]?.id === previousId)
      const posts = continues(page.posts) ? page.posts : await database.read(name, first - overlap, PAGE_SIZE)
      if (continues(posts)) return { ...page, posts: posts.slice(overlap) }
      const message = 'The database has lost posts of this room. Check whether you need to send yours again.'
      throw Object.assign(new Error(message), { code: 'NO_SUCH_POST' })
    },
  }
}
