/** The flags of dskit's `kvstore` block, under the names that Loki has for its ingesters. */
import { type Flag, flagGroup } from './flag.ts'
import { type Kind, text } from './kinds.ts'

/** Values stay text until their store is selected: settings of a store that is not in use must not stop hearsayd. */
const textAs = (placeholder: string): Kind<string> => ({ ...text, placeholder })
const boolText: Kind<string> = { ...textAs('bool'), isBoolean: true }
const listText: Kind<string> = { ...textAs('list'), fold: (values) => values.join() }
const secretText: Kind<string> = { ...textAs('secret'), show: (value) => (value === '' ? '' : 'masked') }

const setting = (kind: Kind<string>, help: string, defaultText?: string): Omit<Flag<string>, 'group'> => ({
  kind,
  help,
  // `kvstore.ts` reads the blocks of a file, since each ring can have its own.
  yaml: false,
  ...(defaultText && { defaultText }),
})

export const kvstoreFlags = flagGroup('Rings in etcd or Consul (in a file: the kvstore block of a ring)', {
  'ring.prefix': setting(
    text,
    'With -ring.store: the rings whose keys start with this text are shown; -ring.key includes it',
    'collectors/',
  ),
  'consul.hostname': setting(text, 'Address of Consul; https://host:port for TLS', 'localhost:8500'),
  'consul.acl-token': setting(secretText, 'ACL token for Consul', 'the variable CONSUL_HTTP_TOKEN'),
  'consul.client-timeout': setting(textAs('duration'), 'Time limit of a request to Consul', '5s'),
  'consul.consistent-reads': setting(boolText, "Watch rings on Consul's leader only"),
  'consul.watch-rate-limit': setting(textAs('number'), 'Blocking queries per second of each watch; 0: no limit', '1'),
  'consul.watch-burst-size': setting(textAs('int'), 'Blocking queries that may follow each other without a pause', '5'),
  'etcd.endpoints': setting(listText, 'Addresses of the members of etcd; repeatable'),
  'etcd.dial-timeout': setting(textAs('duration'), 'Time limit of a request to etcd, including failover', '5s'),
  'etcd.username': setting(text, 'User in etcd'),
  'etcd.password': setting(secretText, 'Password of that user'),
  'etcd.tls-enabled': setting(boolText, 'Connect to etcd with TLS'),
  'etcd.tls-ca-path': setting(text, 'File with the certificate authorities of etcd', 'those of Node.js'),
  'etcd.tls-cert-path': setting(text, 'File with the client certificate for etcd'),
  'etcd.tls-key-path': setting(text, 'File with the key of that certificate'),
  'etcd.tls-server-name': setting(text, 'Name that the certificates of etcd must have', 'the host of each endpoint'),
  'multi.primary': setting(textAs('store'), 'With the store multi: the one that is read and written'),
  'multi.secondary': setting(textAs('store'), 'With the store multi: the other one'),
  'multi.mirror-enabled': setting(boolText, 'Copy each write to the secondary store'),
  'multi.mirror-timeout': setting(textAs('duration'), 'How long a write waits for its copy', '2s'),
  'runtime-config.file': setting(
    listText,
    'YAML files whose multi_kv_config switches the store multi at run time; runtime_config.file in a file',
  ),
})
