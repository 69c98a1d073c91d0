// Goal: users on two servers share one chat, which survives a killed server. Method: real clients, and the chat as a
// user starts it.
import { io } from 'socket.io-client'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { startChat } from './start-chat.js'

let chat
const sockets = []
beforeAll(async () => {
  chat = await startChat()
})
afterAll(async () => {
  for (const socket of sockets) socket.disconnect()
  await chat?.end()
})

/** Connects a client that records the messages and the latest user list. */
function enter(name, { url }) {
  const socket = io(url, { transports: ['websocket'], forceNew: true, reconnection: false, auth: { name } })
  sockets.push(socket)
  const person = { say: (text) => socket.emit('say', text), heard: [], there: undefined }
  socket.on('said', (said) => person.heard.push(said))
  socket.on('there', ({ people, servers }) => {
    person.there = {
      people: people.map((each) => `${each.name} on ${each.server}`).sort(),
      servers: Object.keys(servers).sort(),
    }
  })
  return person
}

it('two servers share one chat, which continues after one server is killed', async () => {
  const [one, two] = chat.servers
  const [ada, bob] = [enter('Ada', one), enter('Bob', two)]
  const both = { people: ['Ada on one', 'Bob on two'], servers: ['one', 'two'] }
  for (const person of [ada, bob]) await expect.poll(() => person.there).toEqual(both)

  bob.say('<b>hello</b>')
  const said = [{ name: 'Bob', server: 'two', text: '<b>hello</b>' }]
  for (const person of [ada, bob]) await expect.poll(() => person.heard).toEqual(said)

  process.kill(two.pid, 'SIGKILL')
  const left = { people: ['Ada on one'], servers: ['one'] }
  await expect.poll(() => ada.there, { timeout: 30_000 }).toEqual(left)
})
