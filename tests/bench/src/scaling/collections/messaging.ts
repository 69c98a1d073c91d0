/** Topics, requests, presence and Socket.IO rooms, each on two connected nodes. */
import assert from 'node:assert/strict'
import { defineRequest } from '@hearsay/node'
import { createAdapter } from '@hearsay/socket.io-adapter'
import { Server } from 'socket.io'
import {
  type Collections,
  editedIndex,
  fill,
  firstOf,
  HOUR_MS,
  idOf,
  keepReading,
  startPair,
  until,
  whole,
} from '../collection.ts'
import { monitoring } from '../interfaces.ts'

export const messaging: Collections = {
  topics: {
    items: 'topics',
    size: 50_000,
    async prepare(size) {
      const [one, two] = await startPair()
      await fill(size, (at) => two.topic(`topic-${at}`).subscribe(() => {}))
      return {
        '`HearsayNode.topic`, `Topic.publish`': (turn) => one.topic(`topic-${editedIndex(turn, size)}`).publish(turn),
        '`Topic.subscribe`, `Subscription.unsubscribe`': async (turn) =>
          (await two.topic(`new-${turn}`).subscribe(() => {})).unsubscribe(),
        ...monitoring(two),
      }
    },
  },
  subscriptions: {
    items: 'subscriptions of one topic',
    size: 20_000,
    async prepare(size) {
      const [node] = await startPair()
      const subscribe = () => node.topic('topic').subscribe(() => {})
      await fill(size, subscribe)
      return {
        '`Topic.subscribe`, `Subscription.unsubscribe`': async () => (await subscribe()).unsubscribe(),
        ...whole({ '`Topic.publish`': (turn) => node.topic('topic').publish(turn) }),
      }
    },
  },
  handlers: {
    items: 'request handlers',
    size: 20_000,
    async prepare(size) {
      const [one, two] = await startPair()
      await fill(size, (at) => two.handle(`name-${at}`, (body) => body))
      const nameOf = (turn: number) => `name-${editedIndex(turn, size)}`
      return {
        '`HearsayNode.request`': (turn) => one.request(two.name, nameOf(turn), turn),
        '`HearsayNode.notify`': (turn) => one.notify(two.name, nameOf(turn), turn),
        '`HearsayNode.rpc`, `Rpc.request`': (turn) =>
          one.rpc(defineRequest<number>(nameOf(turn))).request(two.name, turn),
        '`Rpc.notify`': (turn) => one.rpc(defineRequest<number>(nameOf(turn))).notify(two.name, turn),
        '`Rpc.handle`': (turn) => two.rpc(defineRequest(`new-${turn}`)).handle((body) => body)(),
        ...monitoring(two),
        '`HearsayNode.handle`': (turn) => two.handle(`new-${turn}`, (body) => body)(),
      }
    },
  },
  requests: {
    items: 'requests in flight',
    size: 20_000,
    async prepare(size) {
      const [one, two] = await startPair()
      const unanswered: unknown[] = []
      two.handle('hang', () => new Promise((resolve) => unanswered.push(resolve)))
      two.handle('echo', (body) => body)
      await fill(size, (at) => void one.request(two.name, 'hang', at, { timeoutMs: HOUR_MS }))
      await until(() => unanswered.length === size)
      return { '`HearsayNode.request`': (turn) => one.request(two.name, 'echo', turn) }
    },
  },
  presence: {
    items: 'presence entries',
    size: 100_000,
    async prepare(size) {
      const [one, two] = await startPair()
      const room = one.presence('room')
      keepReading(two.presence('room').watch())
      await fill(size, (at) => room.track(`user:${idOf(at)}`, { device: 'phone' }))
      await until(() => two.presence('room').size === size)
      let guest = room.track('guest')
      const replaceGuest = (key: string): string => {
        guest.untrack()
        guest = room.track(key, { device: 'phone' })
        return key
      }
      return {
        '`Presence.track`, `PresenceHandle.untrack`, `Presence.get`': (turn) =>
          assert(room.get(replaceGuest(`guest-${turn}`))),
        '`HearsayNode.presence`, `Presence.has`': (turn) =>
          assert(one.presence('room').has(`user:${idOf(turn % size)}`)),
        ...monitoring(two),
        ...whole({
          '`Presence.list` after a change': (turn) => assert(replaceGuest(`guest-${turn}`) && room.list().size > size),
          '`Presence.watch`': () => firstOf(room.watch()),
        }),
      }
    },
  },
  'presence-names': {
    items: 'presence names, each with a watcher',
    size: 20_000,
    async prepare(size) {
      const [one, two] = await startPair()
      await fill(size, (at) => keepReading(two.presence(`room-${at}`).watch()))
      const handles = Array.from({ length: size }, (_, at) => one.presence(`room-${at}`).track('user'))
      await until(() => two.presence(`room-${size - 1}`).has('user'))
      return { '`PresenceHandle.update`': (turn) => handles[editedIndex(turn, size)]!.update(turn), ...monitoring(two) }
    },
  },
  'socket.io': {
    items: 'Socket.IO rooms',
    size: 50_000,
    async prepare(size) {
      const [one, two] = (await startPair()).map((node) => new Server({ adapter: createAdapter(node) }).sockets)
      await fill(size, (at) => two!.adapter.addAll(`socket-${at}`, new Set([`room-${at}`])))
      return { 'broadcast to one': (turn) => one!.to(`room-${editedIndex(turn, size)}`).emit('event', turn) }
    },
  },
}
