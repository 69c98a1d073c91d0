/**
 * `GET /`: the HTML skeleton of the live page, which its script populates. Without JavaScript it shows a table of the
 * members.
 */

import type { AdminNode } from '../admin-node.ts'
import { sortedByName } from '../api/members.ts'
import { presenceCard, requestsCard, shardingCard, topicsCard } from './application-cards.ts'
import { html, page, table } from './html.ts'

export function livePage(node: AdminNode, hasConfig: boolean): Response {
  return page({ title: node.name, body: frame(node, hasConfig), script: 'assets/page.js', className: 'waiting' })
}

const frame = (node: AdminNode, hasConfig: boolean) => html`<header class="top">
<p class="brand"><img src="assets/icon.svg" alt="">hearsay</p>
<p id="node-name">${node.name}</p>
<p id="node-address">${node.address}</p>
<p id="connection">connecting</p>
</header>
<main>
<section id="glance" aria-label="At a glance">
<div role="status">
<h1><i class="lamp"></i><span id="verdict-headline">${node.name}</span></h1>
<p id="verdict-detail"></p>
</div>
<dl class="numbers">
<div><dt>Propagation delay</dt><dd class="value" id="spread">–</dd><dd class="note" id="spread-note"></dd></div>
<div><dt>Round trip</dt><dd class="value" id="rtt">–</dd><dd class="note" id="rtt-note"></dd></div>
<div><dt>Messages per second</dt><dd class="value" id="messages">–</dd><dd class="note" id="messages-note"></dd>${curve('messages-curve')}</div>
<div><dt>Traffic per second</dt><dd class="value" id="bytes">–</dd><dd class="note" id="bytes-note"></dd>${curve('bytes-curve')}</div>
</dl>
</section>
${withoutScript(node)}
<div class="cards">
<div>
<section id="members" class="card" aria-labelledby="members-title">
<header><h2 id="members-title">Members</h2><span class="quiet" id="member-counts"></span><label hidden><input id="member-search" type="search" placeholder="Find a member" aria-label="Find a member"></label></header>
<div id="member-field" role="img" aria-label="Status of each member"></div>
<div class="scroll" tabindex="0" role="group" aria-labelledby="members-title">
<table>
<thead><tr><th scope="col">Name</th><th scope="col">State</th><th scope="col" class="wide">Address</th><th scope="col" class="number">Round trip</th></tr></thead>
<tbody id="member-rows"></tbody>
</table>
<p id="member-none" class="none" hidden>No member matches.</p>
</div>
</section>
${shardingCard}
${requestsCard}
<section id="rings" class="card" aria-labelledby="rings-title" hidden>
<header><h2 id="rings-title">Ring</h2><span class="quiet" id="ring-summary"></span><select id="ring-choice" aria-label="Select a ring"></select></header>
<div class="ring">
<figure>
<svg id="ring-picture" viewBox="-100 -100 200 200" role="img" aria-label="Ring"><g id="ring-drawing"></g><text id="ring-count" y="6"></text><text id="ring-noun" class="noun" y="22"></text></svg>
<figcaption><span id="ring-legend"></span><span class="zone">, with one circle per zone</span>.</figcaption>
</figure>
<div id="ring-table" class="scroll" tabindex="0" role="group" aria-label="Instances of the ring">
<table>
<thead><tr><th id="ring-first" scope="col">Instance</th><th id="ring-second" scope="col" class="zone wide">Zone</th><th scope="col">State</th><th id="ring-last" scope="col" class="number">Serves</th></tr></thead>
<tbody id="ring-instances"></tbody>
</table>
</div>
</div>
<footer><a id="ring-link" class="button" href="./">View or forget instances</a></footer>
</section>
<section id="keys" class="card" aria-labelledby="keys-title">
<header><h2 id="keys-title">Keys</h2><span class="quiet" id="key-counts"></span></header>
<div class="scroll" tabindex="0" role="group" aria-labelledby="keys-title">
<table>
<thead><tr><th scope="col">Key</th><th scope="col" class="number">Size</th><th scope="col" class="number">Changed</th></tr></thead>
<tbody id="key-rows"></tbody>
</table>
</div>
</section>
</div>
<div>
<section id="timeline" class="card" aria-labelledby="timeline-title">
<header><h2 id="timeline-title">Timeline</h2></header>
<p id="event-none" class="none">No membership events have been recorded.</p>
<div class="scroll" tabindex="0" role="group" aria-labelledby="timeline-title"><ol id="event-rows"></ol></div>
</section>
${topicsCard}
${presenceCard}
<section id="changes" class="card" aria-labelledby="changes-title">
<header><h2 id="changes-title">Recent changes</h2></header>
<p id="change-none" class="none">No key has changed since this page was opened.</p>
<div class="scroll" tabindex="0" role="group" aria-labelledby="changes-title"><ol id="change-rows"></ol></div>
</section>
</div>
</div>
<footer class="bottom"><a href="memberlist">memberlist</a><a href="metrics">metrics</a>${hasConfig ? html`<a href="api/v1/config">configuration</a>` : ''}<a href="api/v1/openapi.json">API</a></footer>
</main>`

const curve = (id: string) =>
  html`<svg class="curve" viewBox="0 0 60 32" preserveAspectRatio="none" aria-hidden="true"><path id="${id}"/></svg>`

const withoutScript = (node: AdminNode) =>
  html`<noscript>${table(
    'Members',
    ['Name', 'Address', 'State'],
    sortedByName(node.members()).map(({ name, address, status }) => [name, address, status]),
  )}</noscript>`

export const pageIcon = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32"><g fill="none" stroke="#3f8f73" stroke-width="2.5"><path d="M16 8 8 23h16z"/></g><g fill="#58c791"><circle cx="16" cy="8" r="5"/><circle cx="8" cy="23" r="5"/><circle cx="24" cy="23" r="5"/></g></svg>
`
