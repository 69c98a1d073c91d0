/** Topics, requests, presence and Socket.IO rooms, each on two connected nodes. */
import assert from 'node:assert/strict'
import { createAdapter } from '@hearsay/socket.io-adapter'
import { Server } from 'socket.io'
import { type Collections, editedIndex, fill, HOUR_MS, keepReading, startPair, until } from '../collection.ts'

export const messaging: Collections = {
  topics: {
    items: 'topics',
    sizes: [500, 50_000],
    async prepare(size) {
      const [one, two] = await startPair()
      await fill(size, (at) => two.topic(`topic-${at}`).subscribe(() => {}))
      return {
        publish: (turn) => one.topic(`topic-${editedIndex(turn, size)}`).publish(turn),
        'subscribe and unsubscribe': async (turn) => (await two.topic(`new-${turn}`).subscribe(() => {})).unsubscribe(),
      }
    },
  },
  subscriptions: {
    items: 'subscriptions of one topic',
    sizes: [200, 20_000],
    async prepare(size) {
      const [node] = await startPair()
      const subscribe = () => node.topic('topic').subscribe(() => {})
      await fill(size, subscribe)
      return { 'subscribe and unsubscribe': async () => (await subscribe()).unsubscribe() }
    },
  },
  handlers: {
    items: 'request handlers',
    sizes: [200, 20_000],
    async prepare(size) {
      const [one, two] = await startPair()
      await fill(size, (at) => two.handle(`name-${at}`, (body) => body))
      return {
        request: (turn) => one.request(two.name, `name-${editedIndex(turn, size)}`, turn),
        'add and remove one': (turn) => two.handle(`new-${turn}`, (body) => body)(),
      }
    },
  },
  requests: {
    items: 'requests in flight',
    sizes: [200, 20_000],
    async prepare(size) {
      const [one, two] = await startPair()
      const unanswered: unknown[] = []
      two.handle('hang', () => new Promise((resolve) => unanswered.push(resolve)))
      two.handle('echo', (body) => body)
      await fill(size, (at) => void one.request(two.name, 'hang', at, { timeoutMs: HOUR_MS }))
      await until(() => unanswered.length === size)
      return { request: (turn) => one.request(two.name, 'echo', turn) }
    },
  },
  presence: {
    items: 'presence entries',
    sizes: [1000, 100_000],
    async prepare(size) {
      const [one, two] = await startPair()
      const room = one.presence('room')
      keepReading(two.presence('room').watch())
      await fill(size, (at) => room.track(`user-${at}`, { device: 'phone' }))
      await until(() => two.presence('room').size === size)
      let guest = room.track('guest')
      const replaceGuest = (key: string): string => {
        guest.untrack()
        guest = room.track(key, { device: 'phone' })
        return key
      }
      return {
        'logout, login and `get()`': (turn) => assert(room.get(replaceGuest(`guest-${turn}`))),
      }
    },
  },
  'presence-names': {
    items: 'presence names, each with a watcher',
    sizes: [200, 20_000],
    async prepare(size) {
      const [one, two] = await startPair()
      await fill(size, (at) => keepReading(two.presence(`room-${at}`).watch()))
      const handles = Array.from({ length: size }, (_, at) => one.presence(`room-${at}`).track('user'))
      await until(() => two.presence(`room-${size - 1}`).has('user'))
      return { 'update an entry': (turn) => handles[editedIndex(turn, size)]!.update(turn) }
    },
  },
  'socket.io': {
    items: 'Socket.IO rooms',
    sizes: [500, 50_000],
    async prepare(size) {
      const [one, two] = (await startPair()).map((node) => new Server({ adapter: createAdapter(node) }).sockets)
      await fill(size, (at) => two!.adapter.addAll(`socket-${at}`, new Set([`room-${at}`])))
      return { 'broadcast to one': (turn) => one!.to(`room-${editedIndex(turn, size)}`).emit('event', turn) }
    },
  },
}
