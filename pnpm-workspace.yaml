packages:
  - packages/*
  - packages/{extensions,operations,support}/*
  - apps/*
  - docs
  - tests/*
  - tests/{programs,simulations}/*
  - examples/*
  - tooling/*

# Tests and configurations may import any package of the workspace, as they may Vitest and tsup. Declaring those would
# form cycles, because the test kit depends on the packages whose tests use it.
publicHoistPattern: ["@hearsay/*", replicated-store, rooms]

# One version of everything. The root manifest states its versions itself, because npm also installs it. It has two
# versions of TypeScript: 7 checks types and writes declarations, and 6 has the JavaScript API with which scripts read
# our sources. The database tests state the earlier major versions of the clients that `@hearsay/lease` supports.
catalog:
  "@bufbuild/protobuf": 2.17.0
  "@exodus/bytes": 1.16.0
  "@fastify/reply-from": 12.9.2
  "@fastify/websocket": 11.3.8
  "@hono/node-server": 2.2.1
  "@keyv/test-suite": 2.1.2
  "@kubernetes/client-node": 2.0.3
  "@msgpack/msgpack": 3.1.6
  "@nestjs/common": 12.9.0
  "@nestjs/core": 12.9.0
  "@nestjs/schedule": 12.0.5
  "@opentelemetry/api": 1.10.0
  "@opentelemetry/context-async-hooks": 3.2.0
  "@opentelemetry/core": 3.2.0
  "@opentelemetry/instrumentation-net": 0.71.0
  "@opentelemetry/sdk-trace": 3.2.0
  # The predecessor of sdk-trace, which the programs of the release import.
  "@opentelemetry/sdk-trace-node": 2.12.2
  "@prometheus-io/client": 0.16.1
  "@seriousme/openapi-schema-validator": 2.12.0
  "@socket.io/redis-adapter": 8.3.0
  "@socket.io/redis-emitter": 5.1.0
  "@socket.io/redis-streams-adapter": 0.3.1
  "@types/express": 5.0.6
  "@types/express-session": 1.19.0
  "@types/pg": 8.23.1
  "@types/ws": 8.18.2
  ajv: 8.21.0
  ajv-formats: 3.0.1
  axe-core: 4.14.2
  cache-manager: 8.0.1
  # The major version that etcd3 depends on, since it takes its policies.
  cockatiel: 3.2.1
  commander: 15.1.0
  connect-redis: 11.0.0
  esbuild: 0.28.2
  etcd3: 1.1.2
  eventsource-parser: 4.1.5
  express: 5.3.0
  express-rate-limit: 8.7.6
  express-session: 1.19.0
  fastest-levenshtein: 1.0.16
  fastify: 5.12.13
  github-slugger: 2.0.0
  hono: 5.0.10
  ioredis: 6.2.0
  keyv: 6.3.0
  # The major version that @keyv/test-suite is written for.
  keyv-5: npm:keyv@5.6.0
  # A driver that `sqliteStorage` supports, and that an example of the release imports.
  libsql: 0.5.29
  lru-cache: 11.6.15
  markdown-it: 15.3.0
  moleculer: 0.15.2
  # It defines the bytes of values, on which members must agree. 2.1.6 encodes dates from 2106 to 2514 differently.
  # 2.1.6 encodes the dates from 2106 to 2514 differently. The encoding of a value identifies it in a stored set.
  msgpackr: 2.1.3
  nats: 2.29.3
  node-cron: 4.7.0
  pg: 8.23.1
  pm2: 7.1.5
  playwright-core: 1.66.1
  postgres: 4.4.0
  # The predecessor of @prometheus-io/client. Applications pass its registries, and the release imports it.
  prom-client: 15.1.3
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
  tsup: 9.0.0
  undici: 8.14.1
  ws: 8.23.4
  yaml: 2.9.1
  arktype: 3.0.11
  valibot: 1.6.0
  yjs: 13.6.33
  zod: 4.7.4

# Every native part arrives as a prebuilt optional package: nothing may run or download at install time.
allowBuilds: { esbuild: false, pnpm: false, protobufjs: false }
strictDepBuilds: true
overrides:
  # The root manifest has the same name and version, for installs from the git URL.
  "@hearsay/node": link:apps/node
  msgpackr>msgpackr-extract: "-"
  # Moleculer needs ioredis only for its Redis modules, which the benchmark does not load.
  moleculer>ioredis:peer: "6"
  # sdk-trace-node and its dependencies predate this version of the API.
  "@opentelemetry/*>@opentelemetry/api:peer": ^1.10.0
  # The suite imports none of these: it is passed our Vitest, and each version of Keyv.
  "@keyv/test-suite>sqlite3": "-"
  "@keyv/test-suite>vitest": "-"
  "@keyv/test-suite>@vitest/coverage-v8": "-"
  "@keyv/test-suite>keyv:peer": "6"
engineStrict: true
strictPeerDependencies: true
# The installed pnpm is used. `devEngines` in package.json says the same to a pnpm that builds hearsay as a git
# dependency. It would otherwise download the pinned version, which fails behind a mirror that serves no signatures.
pmOnFail: ignore
# Otherwise each of the scripts that turbo runs at once may start an install of its own.
verifyDepsBeforeRun: false
updateNotifier: false
# Some dependencies ship instructions for editors, which every install would offer to link.
skills: { dirs: [] }
minimumReleaseAgeExclude:
  - zod@4.7.4
