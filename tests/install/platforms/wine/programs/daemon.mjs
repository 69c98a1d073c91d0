// `npm run hearsayd` in the clone joins a node, and serves its HTTP API.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { get } from 'node:http'
import { createInterface } from 'node:readline'
import { createNode } from '@hearsay/node'
import { until } from './until.mjs'

const node = await createNode({ name: 'a', bindAddress: '127.0.0.1', bindPort: 0 })
const flags = `--memberlist.nodename=daemon --memberlist.bind-addr=127.0.0.1 --memberlist.join=${node.address}`
const daemon = spawn(`npm run -s hearsayd -- ${flags}`, {
  cwd: '../hearsay',
  shell: true,
  stdio: ['ignore', 'pipe', 'inherit'],
})
daemon.on('exit', (code) => assert.fail(`the daemon exited with ${code}`))
// Wine's cmd.exe first echoes a comment of npm.cmd.
const ready = await new Promise((resolve) =>
  createInterface({ input: daemon.stdout }).on('line', (line) => line.startsWith('{') && resolve(line)),
)
await until(() => node.members().some(({ name, status }) => name === 'daemon' && status === 'alive'))

const { http, tokenFile } = JSON.parse(ready)
const headers = { authorization: `Bearer ${readFileSync(tokenFile, 'utf8').trim()}` }
const [response] = await once(get(http, { agent: false, headers }), 'response')
assert.equal(response.statusCode, 200)
console.log('done')
// Wine has no Ctrl-C without a console. The daemon ends with the process namespace.
process.exit()
