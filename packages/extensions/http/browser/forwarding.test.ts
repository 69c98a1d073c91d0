// Goal: a browser and the application see the same through a member that is not the owner as on the owner itself.
import { createHash } from 'node:crypto'
import { createServer, type IncomingMessage, type Server } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { openBrowser } from '@hearsay/test-kit/processes/chromium.mjs'
import { expect, it, onTestFinished } from 'vitest'
import { WebSocketServer } from 'ws'
import { Members } from '../test/members.ts'

const script = `
  const results = []
  for (const init of [{}, { method: 'HEAD' }, { method: 'POST', body: new Blob(['é'.repeat(500000)]) }, {}]) {
    const response = await fetch('/rooms/a@é/echo', init)
    results.push([response.status, [...response.headers], await response.text()])
  }
  results.push(await fetch('/rooms/a/cut').then((response) => response.text()).catch((error) => error.name))
  const events = new EventSource('/rooms/a/events')
  results.push(await new Promise((resolve) => (events.onmessage = ({ data }) => resolve(data))))
  events.close()
  const socket = new WebSocket('/rooms/a', 'chat')
  socket.onopen = () => socket.send('hello')
  socket.onmessage = ({ data }) => (results.push(data, socket.protocol), socket.close(4000))
  results.push(await new Promise((resolve) => (socket.onclose = ({ code, wasClean }) => resolve([code, wasClean]))))
  return results`

it('Chromium sees no difference in pages, uploads, cookies, event streams and WebSockets', async () => {
  const sights: string[] = []
  const see = (name: string, { method, url, rawHeaders }: IncomingMessage): void => {
    // The port and the key of a WebSocket differ between the visits.
    const fields = rawHeaders.join('\n').replace(/127\.0\.0\.1:\d+|[\w+/]{22}==/g, '')
    if (url !== '/favicon.ico') sights.push(`${name} ${method} ${url}\n${fields}`)
  }
  function application(name: string): Server {
    const server = createServer(async (request, response) => {
      see(name, request)
      response.sendDate = false
      const digest = createHash('sha256').update(await buffer(request))
      if (request.url!.endsWith('/cut')) response.write('half', () => response.destroy())
      else if (request.url!.endsWith('/events'))
        response.setHeader('Content-Type', 'text/event-stream').write(`data: ${name}\n\n`)
      else response.writeHead(200, ['Set-Cookie', 'a=1', 'Set-Cookie', 'b=2']).end(digest.digest('hex'))
    })
    new WebSocketServer({ server }).on('connection', (socket, request) => {
      see(name, request)
      socket.on('message', (data) => socket.send(`${name} ${data}`))
    })
    return server
  }
  await using members = new Members(application)
  const browser = await openBrowser()
  onTestFinished(() => browser.close())
  const visits = []
  for (const { port } of Object.values(await members.pair())) {
    const page = await browser.newPage()
    await page.goto(`http://127.0.0.1:${port}/rooms/a`)
    visits.push({ results: await page.evaluate<unknown[]>(`(async () => {${script}})()`), sights: sights.splice(0) })
  }
  expect(visits[1]).toEqual(visits[0])
  expect(visits[0]!.results.slice(4)).toEqual(['TypeError', 'owner', 'owner hello', 'chat', [4000, true]])
})
