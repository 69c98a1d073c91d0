/** The flags of dskit's `kvstore` block, under the names that Loki has for its ingesters. */
import { type Flag, flagGroup } from './flag.ts'
import { type Kind, text } from './kinds.ts'

/**
 * A flag type that stays unparsed until its store is selected, so that the settings of an unused store cannot prevent
 * startup.
 */
const textAs = (placeholder: string): Kind<string> => ({ ...text, placeholder })
const boolText: Kind<string> = { ...textAs('bool'), isBoolean: true }
const listText: Kind<string> = { ...textAs('list'), fold: (values) => values.join() }
const secretText: Kind<string> = { ...textAs('secret'), show: (value) => (value === '' ? '' : 'masked') }

const setting = (kind: Kind<string>, help: string, defaultText?: string): Omit<Flag<string>, 'group'> => ({
  kind,
  help,
  // The YAML blocks are parsed separately in `kvstore.ts`, since each ring can have its own.
  yaml: false,
  ...(defaultText && { defaultText }),
})

export const kvstoreFlags = flagGroup('Rings in etcd or Consul (in a file: the kvstore block of a ring)', {
  'ring.prefix': setting(
    text,
    'With -ring.store, show the rings whose keys start with this prefix; -ring.key must include the prefix',
    'collectors/',
  ),
  'consul.hostname': setting(text, 'Address of Consul; https://host:port for TLS', 'localhost:8500'),
  'consul.acl-token': setting(secretText, 'ACL token for Consul', 'CONSUL_HTTP_TOKEN_FILE or CONSUL_HTTP_TOKEN'),
  'consul.client-timeout': setting(textAs('duration'), 'Timeout for a request to Consul', '5s'),
  'consul.consistent-reads': setting(boolText, "Watch rings on Consul's leader only"),
  'consul.watch-rate-limit': setting(textAs('number'), 'Blocking queries per second of each watch; 0: no limit', '1'),
  'consul.watch-burst-size': setting(textAs('int'), 'Maximum burst of blocking queries', '5'),
  'etcd.endpoints': setting(listText, 'Addresses of the members of etcd; repeatable'),
  'etcd.dial-timeout': setting(textAs('duration'), 'Timeout for a request to etcd, including failover', '5s'),
  'etcd.username': setting(text, 'User name for etcd'),
  'etcd.password': setting(secretText, 'Password for etcd'),
  'etcd.tls-enabled': setting(boolText, 'Connect to etcd with TLS'),
  'etcd.tls-ca-path': setting(text, 'CA certificate file for etcd', 'those of Node.js'),
  'etcd.tls-cert-path': setting(text, 'File with the client certificate for etcd'),
  'etcd.tls-key-path': setting(text, 'Private key file for the etcd client certificate'),
  'etcd.tls-server-name': setting(text, "Server name expected in etcd's certificates", 'the host of each endpoint'),
  'multi.primary': setting(textAs('store'), 'Primary backend of the multi store, used for reads and writes'),
  'multi.secondary': setting(textAs('store'), 'Secondary backend of the multi store'),
  'multi.mirror-enabled': setting(boolText, 'Copy each write to the secondary store'),
  'multi.mirror-timeout': setting(textAs('duration'), 'Timeout for mirroring a write', '2s'),
  'runtime-config.file': setting(
    listText,
    'YAML files whose multi_kv_config reconfigures the multi store at run time; runtime_config.file in a configuration file',
  ),
})
