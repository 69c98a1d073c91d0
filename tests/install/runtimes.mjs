// The code that depends on the runtime, with the installed packages on Node.js, on Deno and on Bun.

import assert from 'node:assert/strict'
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { check } from '@hearsay/test-kit/reports/check.mjs'
import {
  checkDenials,
  checkQuickStart,
  daemonFlags,
  floodAcceptQueue,
  restrict,
} from '@hearsay/test-kit/runtimes/runtimes-permissions.mjs'
import { HEARSAY, HEARSAYD, PROGRAM, Processes } from '@hearsay/test-kit/runtimes/runtimes-process.mjs'
import {
  checkClientCertificates,
  checkMutualTlsCluster,
  checkServerCertificates,
  createCertificates,
} from '@hearsay/test-kit/runtimes/runtimes-tls.mjs'

/** Checks Node.js, and optionally Deno and Bun. `folder` has the packages installed; its parent takes temporary files. */
export async function checkRuntimes(folder, { withDenoAndBun }) {
  copyFileSync(new URL(`../kit/runtimes/${PROGRAM}`, import.meta.url), join(folder, PROGRAM))
  const certificates = await createCertificates(folder)
  const own = [process.execPath]
  const runtimes = [{ name: 'Node.js', command: own, node: process.execPath }]
  if (withDenoAndBun) await check('fetch Deno and Bun', () => runtimes.push(...fetchDenoAndBun(`${folder}-runtimes`)))
  for (const { name, command, node } of runtimes) {
    const checks = {
      'mutual TLS admits only valid clients': (processes) => checkClientCertificates(processes, command, certificates),
      'a dial explains why TLS failed': (processes) =>
        checkServerCertificates(processes, command, certificates, { hasCipherSuites: name !== 'Deno' }),
      'members with mutual TLS form a cluster': (processes) =>
        checkMutualTlsCluster(processes, command, command, certificates),
      'IPv6 addresses have their canonical form': (processes) => checkAddresses(processes, command),
      'the daemon and the CLI run without runtime warnings': (processes) =>
        checkDaemon(processes, node ? [node, '--pending-deprecation'] : command),
      ...(node
        ? nodeChecks(node, folder, certificates)
        : {
            'admits a member on Node.js': (processes) => checkMutualTlsCluster(processes, command, own, certificates),
            'joins a member on Node.js': (processes) => checkMutualTlsCluster(processes, own, command, certificates),
          }),
    }
    for (const [title, work] of Object.entries(checks))
      await check(`${name}: ${title}`, () => Processes.during(folder, work))
  }
}

/** Simulates a release of Node.js that has removed the private `TLSSocket.ssl`. */
const WITHOUT_SSL_FIELD = `data:text/javascript,import { TLSSocket } from 'node:tls'
  Object.defineProperty(TLSSocket.prototype, 'ssl', { get() {}, set() {} })`.replace('\n', ';')

function nodeChecks(node, folder, certificates) {
  const commands = restrict(node, folder)
  return {
    'mutual TLS works without private fields': (processes) =>
      checkClientCertificates(processes, [node, '--import', WITHOUT_SSL_FIELD], certificates),
    'the quick start runs with dataDir under the permission model': (processes) => checkQuickStart(processes, commands),
    'a denied permission names its flag': (processes) => checkDenials(processes, commands),
    'a full accept queue adds handles, or says why it cannot': async (processes) => {
      const [denied, allowed] = await Promise.all([
        floodAcceptQueue(processes, commands.online),
        floodAcceptQueue(processes, [...commands.online, '--allow-child-process']),
      ])
      assert.match(denied, /HEARSAY_ACCEPT_BACKLOG/)
      assert.match(denied, /--allow-child-process/)
      assert.equal(allowed, '"duplicated"')
    },
  }
}

function fetchDenoAndBun(into) {
  mkdirSync(into, { recursive: true })
  // Bun's install script puts its executable in place.
  writeFileSync(join(into, 'package.json'), JSON.stringify({ private: true, allowScripts: { bun: true, deno: true } }))
  run('npm', ['install', '--no-audit', '--no-fund', '--loglevel=error', 'deno', 'bun'], into)
  // Uses the executable directly, because the child of the package's launcher would outlive a SIGKILL.
  const deno = run(join(into, 'node_modules/.bin/deno'), ['eval', 'console.log(Deno.execPath())'], into).trim()
  return [
    { name: 'Deno', command: [deno, 'run', '--allow-all'] },
    { name: 'Bun', command: [join(into, 'node_modules/.bin/bun')] },
  ]
}

/** The examples of RFC 5952, section 4, and an IPv4-mapped address. */
async function checkAddresses(processes, command) {
  const forms = {
    '2001:0DB8::0001': '2001:db8::1',
    '2001:db8:0:0:1:0:0:1': '2001:db8::1:0:0:1',
    '2001:db8::1:1:1:1:1': '2001:db8:0:1:1:1:1:1',
    '::FFFF:c000:0201': '192.0.2.1',
  }
  const program = processes.scenario(command, 'addresses', { ips: Object.keys(forms) })
  assert.deepEqual(await program.next(), Object.values(forms))
}

async function checkDaemon(processes, command) {
  const port = await freePort()
  const cli = async (...args) => {
    const started = processes.start([...command, HEARSAY, ...args, '--http', `http://127.0.0.1:${port}`])
    return { status: await started.exited(), stdout: started.stdout, stderr: started.stderr }
  }
  assert.match((await cli('members')).stderr, /\(connection refused\)/)

  writeFileSync(join(processes.folder, 'latin1.yaml'), Buffer.from('name: caf\xe9\n', 'latin1'))
  const misconfigured = processes.start([...command, HEARSAYD, '-config.file=latin1.yaml'])
  assert.equal(await misconfigured.exited(), 2)
  assert.match(misconfigured.stderr, /is not UTF-8/)

  const flags = [...daemonFlags(port), '-memberlist.nodename=daemon', `-data-dir=data-${port}`]
  const daemon = processes.start([...command, HEARSAYD, ...flags])
  await daemon.until(() =>
    fetch(`http://127.0.0.1:${port}/metrics`).then(
      ({ ok }) => ok,
      () => false,
    ),
  )
  const { status, stdout, stderr } = await cli('members')
  assert.deepEqual([status, stderr], [0, ''])
  assert.match(stdout, /daemon/)
  assert.equal(await daemon.terminate(), 0, daemon.output)
  assert.doesNotMatch(daemon.output, /Warning\b|\(node:\d+\)/)
}
