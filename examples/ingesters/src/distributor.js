import { Limits, limits, push, query, Samples } from './contracts.js'
import { HttpError, serve } from './http.js'
import { leave, memberlist, ring, store } from './member.js'

const MAX_TENANTS_WITH_LIMITS = 1000 // each has a key in the store, which clients must not be able to fill

const server = await serve(Number(process.env.HTTP_PORT ?? 8080), {
  async 'PUT /limits'({ tenant, body }) {
    const key = store.key(limits.for(tenant))
    if (key.get() === undefined && store.keys('limits/').length >= MAX_TENANTS_WITH_LIMITS)
      throw new HttpError(409, `at most ${MAX_TENANTS_WITH_LIMITS} tenants can have limits of their own`)
    await key.set(Limits.parse(body))
  },

  async 'POST /samples'({ tenant, body }) {
    const samples = Samples.parse(body)
    const { shardSize, maxSamplesPerPush } = store.key(limits.for(tenant)).get() ?? Limits.parse({})
    if (samples.length > maxSamplesPerPush) throw new HttpError(429, `at most ${maxSamplesPerPush} samples per push`)
    const shard = ring.shard(tenant, shardSize)
    await shard.rpc(push).batch(samples, { key: ({ series }) => `${tenant}/${series}`, headers: { tenant } })
  },

  async 'GET /samples'({ tenant, series }) {
    const responses = await ring.rpc(query).all(series, { headers: { tenant } })
    const byTime = new Map(responses.flat().map((sample) => [sample.time, sample]))
    return [...byTime.values()].sort((a, b) => a.time - b.time)
  },
})

for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => {
    server.close(leave)
    setTimeout(() => server.closeAllConnections(), 5000).unref() // the deadline for running requests
  })
console.log(`${memberlist.name} is ready at http://127.0.0.1:${server.address().port}`)
