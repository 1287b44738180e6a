import { linksOf, type Protocol, protocols } from "../page/protocols.ts";

function card({ name, title, purpose }: Protocol, hasPlayground: boolean): string {
  const links = linksOf(name, hasPlayground);
  return `<li>
<p><a class="name" href="${links[0]!.href}">${title}</a> <span class="purpose">${purpose}</span></p>
<p class="links">${links.map(({ text, label, href }) => `<a href="${href}" aria-label="${label}">${text}</a>`).join(" ")}</p>
</li>`;
}

/** The top of the page. It is plain HTML, so that it shows before the scripts have loaded and while no node answers. */
export function introduction(hasPlayground: boolean): string {
  return `<header class="introduction" data-has-playground="${hasPlayground}">
<div class="masthead">
<h1><img src="page/icon.svg" alt="">Coterie</h1>
<nav aria-label="Site">${hasPlayground ? '<a href="docs/playground/raft/">Playground</a> ' : ""}<a href="docs/">Manual</a></nav>
</div>
<p class="tagline"><strong>Coterie is a set of distributed protocols for Node.js, each in its own package.</strong>
Compose them yourself, or use the <a href="docs/cluster/README.md">jobs, locks, queues and shared data</a> that are built from them.</p>
<ul class="protocols" aria-label="Protocols">${protocols.map((one) => card(one, hasPlayground)).join("")}</ul>
</header>`;
}
