import { html, type TemplateResult } from "lit-html";
import type { View } from "../view/view.ts";
import { linksOf } from "./protocols.ts";
import { consensusOf } from "./words.ts";

/** Stands for Raft or Paxos, whichever the cluster runs. */
const consensus = "consensus";

const packages = {
  members: [consensus, "gossip"],
  load: ["checker", consensus],
  elections: [consensus],
  messages: ["clocks", "gossip", "transport"],
  log: [consensus],
  keys: ["store", consensus],
  events: [consensus],
  text: ["crdt"],
  ring: ["hashing"],
  transactions: ["commit"],
} satisfies Record<string, readonly string[]>;

export type SectionId = keyof typeof packages;

/** Names the packages whose work a section shows, with their links. */
export function packagesOf(section: SectionId, view: View): TemplateResult {
  const hasPlayground = document.querySelector('[data-has-playground="true"]') !== null;
  // The table of members shows the failure detector, which has its own page.
  const links = (name: string) =>
    linksOf(name, hasPlayground, section === "members" && name === "gossip" ? "swim" : undefined);
  const item = (name: string): TemplateResult =>
    html`<li>
      <code>@coterie/${name}</code>
      ${links(name).map(({ text, label, href }) => html`<a href=${href} aria-label=${label}>${text}</a> `)}
    </li>`;
  return html`<ul class="packages">${packages[section].map((name) => item(name === consensus ? consensusOf(view) : name))}</ul>`;
}
