/** One server of the chat: `node server.js NAME HTTP_PORT GOSSIP_PORT [ADDRESS OF ANOTHER]`. */
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createNode } from '@hearsay/node'
import { createAdapter } from '@hearsay/socket.io-adapter'
import { Server } from 'socket.io'

const [name, httpPort, gossipPort, ...join] = process.argv.slice(2)
const node = await createNode({
  name,
  bindAddress: '127.0.0.1',
  bindPort: Number(gossipPort),
  join,
  encryptionKeys: process.env.CLUSTER_KEY,
})

const page = readFileSync(new URL('page.html', import.meta.url))
const server = createServer((_request, response) => {
  response.writeHead(200, { 'content-type': 'text/html; charset=utf-8' }).end(page)
})
const io = new Server(server, { adapter: createAdapter(node) })
await io.of('/').adapter.init()
await new Promise((resolve) => server.listen(Number(httpPort), '127.0.0.1', resolve))
const url = `http://127.0.0.1:${server.address().port}`
// Publishes this server's URL, so that pages can fail over to it when their own server is gone.
await node.publish('chat', url)

/** Sends the list of users on all servers to the clients of this server. */
async function tellWhoIsThere() {
  try {
    const people = (await io.fetchSockets()).map(({ data }) => data)
    io.local.emit('there', { servers: Object.fromEntries(node.published('chat')), people })
  } catch (error) {
    console.error(`${name}: ${error.message}`) // another server did not respond in time
  }
}
const somebodyChanged = () => {
  io.serverSideEmit('changed')
  void tellWhoIsThere()
}
io.on('changed', tellWhoIsThere)
node.on('member', tellWhoIsThere)

const textOf = (value, maxLength) => (typeof value === 'string' ? value.trim().slice(0, maxLength) : '')

io.on('connection', (socket) => {
  const rename = (text) => {
    socket.data = { name: textOf(text, 30) || 'nobody', server: name }
    somebodyChanged()
  }
  rename(socket.handshake.auth.name)
  socket.on('name', rename)
  socket.on('say', (text) => {
    if (textOf(text, 1000) !== '') io.emit('said', { ...socket.data, text: textOf(text, 1000) })
  })
  socket.on('disconnect', somebodyChanged)
})

for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, async () => {
    setTimeout(() => server.closeAllConnections(), 1000).unref() // browsers keep spare connections open
    await io.close()
    await node.leave().catch((error) => {
      console.error(error.message) // says if writes were lost
      process.exitCode = 1
    })
  })
console.log(JSON.stringify({ name, url, gossip: node.address, pid: process.pid }))
