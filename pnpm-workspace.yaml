packages: [packages/*, apps/*, docs, tests/*, tests/programs/*, tests/simulations/*, examples/*, tooling/*]

# Tests and configurations may import any package of the workspace, as they may Vitest and tsup. Declaring those would
# form cycles, because the test kit depends on the packages whose tests use it.
publicHoistPattern: ["@hearsay/*"]

# One version of everything, in one place.
catalog:
  "@arethetypeswrong/cli": 0.18.5
  "@biomejs/biome": 2.6.8
  "@bufbuild/buf": 1.75.0
  "@bufbuild/protobuf": 2.13.0
  "@bufbuild/protoc-gen-es": 2.13.0
  "@changesets/cli": 2.31.1
  "@exodus/bytes": 1.16.0
  "@fastify/websocket": 11.3.8
  "@hono/node-server": 2.1.8
  # The next major version needs Node.js 22.19.
  "@kubernetes/client-node": 1.4.0
  "@msgpack/msgpack": 3.1.3
  # The next major version has a dependency that needs Node.js 22.
  "@nestjs/common": 11.2.14
  "@nestjs/core": 11.2.14
  "@nestjs/schedule": 12.0.2
  # The SDK does not accept the next minor version yet.
  "@opentelemetry/api": 1.9.1
  # The next minor version needs Node.js 22.
  "@opentelemetry/instrumentation-net": 0.67.0
  "@opentelemetry/sdk-trace-node": 2.12.2
  "@seriousme/openapi-schema-validator": 2.11.0
  "@socket.io/redis-adapter": 8.3.0
  "@socket.io/redis-emitter": 5.1.0
  "@socket.io/redis-streams-adapter": 0.3.1
  "@types/express": 5.0.6
  "@types/node": 26.6.13
  "@types/pg": 8.23.1
  "@types/ws": 8.18.2
  ajv: 8.20.0
  ajv-formats: 3.0.1
  axe-core: 4.14.1
  # Of etcd3, which takes its policies.
  cockatiel: 3.2.1
  commander: 14.0.3
  esbuild: 0.27.7
  etcd3: 1.1.2
  # The next major version needs Node.js 22.
  eventsource-parser: 3.0.6
  express: 5.3.0
  express-rate-limit: 8.7.6
  fast-check: 4.10.2
  fastest-levenshtein: 1.0.16
  fastify: 5.12.10
  github-slugger: 2.0.0
  hono: 4.13.19
  ioredis: 6.2.0
  # SQLite for Node.js 20, with binaries that ship through npm.
  libsql: 0.5.29
  lru-cache: 11.5.3
  markdown-it: 15.0.3
  # The next minor version needs Node.js 22.
  moleculer: 0.14.35
  msgpackr: 2.1.3
  nats: 2.29.3
  node-cron: 4.6.0
  pg: 8.23.1
  pm2: 7.0.4
  pnpm: 10.34.9
  playwright-core: 1.65.1
  postgres: 4.3.0
  prom-client: 15.1.3
  publint: 0.3.25
  redis: 6.4.0
  reflect-metadata: 0.2.2
  rxjs: 7.8.2
  selfsigned: 5.5.0
  snappyjs: 0.7.0
  socket.io: 4.8.4
  # A range, so that applications get the copy of their socket.io, which uWebSockets.js may have changed.
  socket.io-adapter: ^2.5.4
  socket.io-client: 4.8.4
  socket.io-msgpack-parser: 3.0.2
  socket.io-parser: ^4.2.8
  # The oldest version that the adapter is for.
  socket.io-oldest: npm:socket.io@4.3.1
  tsup: 8.5.1
  turbo: 2.11.11
  typescript: 6.0.3
  # The native compiler checks types and writes declarations. It has no API, which the scripts that read our sources need.
  typescript7: npm:typescript@7.0.2
  # The next major version needs Node.js 22.19.
  undici: 7.30.5
  vitest: 4.1.12
  ws: 8.23.4
  yaml: 2.9.1
  arktype: 2.2.10
  valibot: 1.5.0
  yjs: 13.6.33
  zod: 4.6.7

# Every native part arrives as a prebuilt optional package: nothing may run or download at install time.
allowBuilds: { esbuild: false, "@bufbuild/buf": false, protobufjs: false }
strictDepBuilds: true
# The second: its later versions need a newer Node than we promise.
overrides: { "msgpackr>msgpackr-extract": "-", "fastify>light-my-request": 6.6.0 }
engineStrict: true
strictPeerDependencies: true
# Moleculer needs ioredis only for its Redis modules, which the benchmark does not load.
peerDependencyRules: { allowedVersions: { "moleculer>ioredis": "6" } }
managePackageManagerVersions: false
# The same for pnpm 11 and newer.
pmOnFail: ignore
confirmModulesPurge: false
updateNotifier: false
