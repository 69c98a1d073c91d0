// The public calls, routes and commands that the table leaves out, by reason.

export const unsized = {
  'It reads or sets a few fields, and no collection.': [
    'GET /live',
    'GET /api/v1/config',
    'HearsayNode.sends',
    'KvStore.type',
    'KvStore.delegate',
    'Ring.lifecyclerMetrics',
    'Ring.shutdown',
    'Register.set',
    'Register.clear',
  ],
  'It returns fixed content.': [
    'GET /api/v1/openapi.json',
    'GET /assets/page.js',
    'GET /assets/page.css',
    'GET /assets/icon.svg',
    'hearsay help',
    'hearsay kv help',
  ],
  'It adds or removes one listener, of which a program has a few.': [
    'HearsayNode.on',
    'HearsayNode.once',
    'HearsayNode.off',
    'HearsayNode.messages',
    'KvStore.on',
    'KvStore.off',
  ],
  'Its size is that of the configuration, or of one packet.': [
    'GET /api/v1/keys',
    'POST /api/v1/keys',
    'HearsayNode.seeds',
    'hearsay keys',
    'hearsay keygen',
    'hearsay decode',
  ],
  'It runs once, when a process starts or stops.': [
    'hearsay run',
    'HearsayNode.close',
    'KvStore.finishJoin',
    'KvStore.useHints',
    'KvStore.quiesce',
    'KvStore.close',
    'Ring.close',
    'Leases.close',
  ],
}
