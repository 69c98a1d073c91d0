// Goal: invalid options and arguments are rejected before anything is sent, and no error message contains a secret.
import { inspect } from 'node:util'
import { expect, it } from 'vitest'
import { createEtcdClient, type EtcdClient } from '../src/index.ts'
import { settingsOf } from '../src/options.ts'

const endpoints = ['127.0.0.1:1']
const notPem = '-----BEGIN PRIVATE KEY-----\nhunter2\n-----END PRIVATE KEY-----'

it.each([
  ['http://root:hunter2@127.0.0.1:1', 'options must be an object with `endpoints`'],
  [{}, 'endpoints must be an array of 1 to 64 URLs'],
  [{ endpoints: 'root:hunter2@127.0.0.1' }, 'endpoints must be an array'],
  [{ endpoint: endpoints }, 'did you mean endpoints?'],
  [{ endpoints: ['http://root:hunter2@127.0.0.1:1'] }, 'endpoints[0] must not contain credentials'],
  [{ endpoints: [...endpoints, ''] }, 'endpoints[1] must be one address'],
  [{ endpoints: ['127.0.0.1:1,127.0.0.1:2'] }, 'endpoints[0] must be one address'],
  [{ endpoints: ['unix:///run/etcd'] }, 'endpoints[0] must be one address'],
  [{ endpoints: ['http://127.0.0.1:1'], tls: {} }, 'endpoints[0] must start with https://'],
  [{ endpoints, password: 'hunter2' }, 'username and password must be given together'],
  [{ endpoints, username: 'root', password: ['hunter2'] }, 'password must be a non-empty string'],
  [{ endpoints, tls: notPem }, 'tls must be an object'],
  [{ endpoints, tls: { ca: 'ca.crt' } }, 'tls.ca must be PEM content'],
  [{ endpoints, tls: { key: notPem } }, 'tls.cert and tls.key must be given together'],
  [{ endpoints, tls: { cert: notPem, key: notPem } }, 'tls has an invalid certificate or key'],
  [{ endpoints, timeoutMs: 0 }, 'timeoutMs must be a number'],
])('createEtcdClient rejects the invalid options %j', async (options, message) => {
  const error = await (async () => createEtcdClient(options as never))().catch((error) => error)
  expect(error).toMatchObject({ code: 'CONFIG_INVALID', message: expect.stringContaining(message) })
  expect(inspect(error)).not.toContain('hunter2')
})

it.each([
  ['etcd-0', undefined, 'etcd-0', 2379, false],
  [' etcd-0:4001', {}, 'etcd-0', 4001, true],
  ['http://etcd-0:80/', undefined, 'etcd-0', 80, false],
  ['https://etcd-0:443', undefined, 'etcd-0', 443, true],
  ['https://[::1]', undefined, '::1', 2379, true],
])('parses the endpoint %s', (text, tls, host, port, isSecure) => {
  const [endpoint] = settingsOf({ endpoints: [text], tls }).endpoints
  expect([endpoint?.host, endpoint?.port, endpoint?.tls !== undefined]).toEqual([host, port, isSecure])
})

it.each<[string, (client: EtcdClient) => Promise<unknown>]>([
  ['either key or prefix', (client) => client.delete({ prefix: undefined as never })],
  ['either key or prefix', (client) => client.watch('k' as never).next()],
  ['key must not be empty', (client) => client.put('', 'v')],
  ['value must be a string', (client) => client.put('k', 1 as never)],
  ['did you mean lease?', (client) => client.put('k', 'v', { leas: 1n } as never)],
  ['must be a 64-bit bigint', (client) => client.renewLease(1 as never)],
  ['must be a positive integer', (client) => client.grantLease(0.5)],
  ['exactly one of', (client) => client.txn({ compare: [{ key: 'k' } as never], success: [] })],
  ['must be range, put or delete', (client) => client.txn({ compare: [], success: [{ key: 'k' } as never] })],
])('the client rejects an invalid argument: %s', async (message, call) => {
  await expect(call(createEtcdClient({ endpoints }))).rejects.toMatchObject({
    code: 'CONFIG_INVALID',
    message: expect.stringContaining(message),
  })
})
