/** The empty cards of the application. The page's script fills and reveals those that are in use. */
import { RECENT_MS } from '../overview/recent.ts'
import { type Html, html } from './html.ts'

const card = (id: string, title: string, scope: string, content: Html, legend: string): Html =>
  html`<section id="${id}" class="card application" aria-labelledby="${id}-title" hidden>
<header><h2 id="${id}-title">${title}</h2><span class="quiet">${scope}</span></header>
${content}
<p><span id="${id}-summary"></span> ${legend}</p>
</section>`

const figures = (label: string, first: string, ...others: readonly string[]): Html =>
  html`<div class="scroll" tabindex="0" role="group" aria-label="${label}"><table>
<thead><tr><th scope="col">${first}</th>${others.map((name) => html`<th scope="col" class="number">${name}</th>`)}</tr></thead>
<tbody></tbody>
</table></div>`

const recently = `the last ${RECENT_MS / 1000}\u00a0s`

export const shardingCard: Html = card(
  'sharding',
  'Sharded states',
  'whole cluster',
  html`<div id="sharded-states"></div><template id="sharded-state"><div><h3></h3> <p></p>${figures('Hosts', 'Host', 'Keys', 'Calls/s', 'Errors', 'Unsaved keys', 'Handovers in\u00a0/\u00a0out')}</div></template>`,
  `Calls and errors cover ${recently}. Errors count at the caller. Handovers count shards since the host started.`,
)

export const requestsCard: Html = card(
  'requests',
  'Requests',
  'this node',
  figures('Requests by name', 'Name', 'Calls/s', 'Errors', 'p99'),
  `Figures cover ${recently}, or the time since this page was opened.`,
)

export const topicsCard: Html = card(
  'topics',
  'Topics',
  'this node',
  figures('Subscribed topics', 'Topic', 'Subscribers', 'Received/s', 'Gaps'),
  `Rates cover ${recently}.`,
)

export const presenceCard: Html = card(
  'presence',
  'Presence',
  'whole cluster',
  figures('Presence by name', 'Name', 'Keys present'),
  '',
)
