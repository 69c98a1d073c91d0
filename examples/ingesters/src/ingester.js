import { push, query } from './contracts.js'
import { leave, memberlist, messaging, ring } from './member.js'
import { openSampleLog } from './sample-log.js'

const log = await openSampleLog(`data/${memberlist.name}/samples.jsonl`)
messaging.rpc(push).handle((samples, { headers }) => log.append(headers.tenant, samples))
messaging.rpc(query).handle((series, { headers }) => log.read(headers.tenant, series))

await ring.join({ keepOnLeave: true })
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, leave)
console.log(`${memberlist.name} is ready at ${memberlist.address}`)
