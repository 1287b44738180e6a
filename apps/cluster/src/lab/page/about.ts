import { html, type TemplateResult } from "lit-html";
import type { View } from "../view/view.ts";
import { consensusOf, terms } from "./words.ts";

/** A link to a page of the documentation. */
function link(words: string, page: string): TemplateResult {
  return html`<a href="docs/${page}">${words}</a>`;
}

/** The name of the consensus protocol, with a link. */
function consensus(view: View): TemplateResult {
  return consensusOf(view) === "paxos"
    ? link("Paxos", "paxos/INTERNALS.md")
    : link("Raft", "raft/INTERNALS.md");
}

/** Short explanations of the page's sections. */
export const about = {
  members: (view: View): TemplateResult =>
    html`${consensus(view)} elects the leader; ${link("SWIM gossip", "gossip/INTERNALS.md")} detects failed nodes.`,
  words: (view: View): TemplateResult =>
    html`Each election begins a new <dfn>${terms[consensusOf(view)]}</dfn>. In a <dfn>pre-vote</dfn>, a node first asks
    whether it could win. A log entry is <dfn>committed</dfn> once a majority has stored it.`,
  load: (): TemplateResult =>
    html`Checked by the algorithm of Wing, Gong and Lowe, which searches for a ${link("linearization", "checker/docs/linearizability.md")}.`,
  elections: (view: View): TemplateResult =>
    html`A node that receives nothing from a leader asks the others for votes, and becomes the leader once it has a majority
    (${consensus(view)}). The height of a bar shows the node's role: follower, candidate or leader.`,
  log: (view: View): TemplateResult =>
    html`A column is one position in the log of ${consensus(view)}. An entry is committed once a majority has stored it:
    then its square is filled.`,
  keys: (): TemplateResult =>
    html`Every node applies the same log to the same ${link("state machine", "state-machine/README.md")}.`,
  text: (isTwice: boolean): TemplateResult =>
    html`Several people can write here at the same time, even while nodes are disconnected: their edits are merged, with the
    same result on every node (${link("conflict-free replicated data", "crdt/INTERNALS.md")}).
    ${isTwice ? "Disconnect the two nodes on the map, write on both sides, and heal the links." : ""}`,
  messages: (): TemplateResult =>
    html`Time runs from left to right, and a line is a message. Each carries a ${link("vector clock", "clocks/INTERNALS.md")}:
    click one, and messages that may have caused it stay dark, those that it may have caused are blue, and the others are
    concurrent. A cross marks a message that was not received. A dotted line that ends half-way marks an unknown arrival: a
    node loses its record of messages when it stops. A rumor spreads by ${link("rumor mongering", "gossip/INTERNALS.md")}: a node that has received it sends it to
    others, until those know it already.`,
  ring: (): TemplateResult =>
    html`In this cluster every node has all keys. With too many keys for that, ${link("consistent hashing", "hashing/INTERNALS.md")}
    maps each key to a point on a circle, and thus to a node. A node that joins only takes over its own keys.`,
  transactions: (): TemplateResult =>
    html`Money moves between two stores by ${link("two-phase commit", "commit/INTERNALS.md")}: first all stores promise, then
    all commit. A store that has promised is blocked until it knows the decision. Kill a node, and see which stores wait.`,
} as const;
