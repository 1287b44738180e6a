import { html, nothing, render, type TemplateResult } from "lit-html";
import type { View } from "../view/view.ts";
import { about } from "./about.ts";
import { button, fail, onActed, troubleNow } from "./actions.ts";
import { pads } from "./documents/pads.ts";
import { elections } from "./history/elections.ts";
import { history } from "./history/events.ts";
import { logs } from "./history/logs.ts";
import { groups } from "./keys/groups.ts";
import { keys } from "./keys/keys.ts";
import { placement } from "./keys/placement.ts";
import { lookAgain } from "./keys/watched.ts";
import { load } from "./load/load.ts";
import { faultChoice } from "./members/link.ts";
import { reachesMajority } from "./members/majority.ts";
import { map } from "./members/map.ts";
import { members } from "./members/members.ts";
import { packagesOf, type SectionId } from "./packages.ts";
import { replay } from "./story/replay.ts";
import { story } from "./story/story.ts";
import { transactions } from "./transactions/transactions.ts";
import { count, lastOf, leaderOf, terms, termWords } from "./words.ts";

const place = document.getElementById("page")!;
/** If the page gets no message for this long, it considers the server unreachable. */
const silenceMs = 4_000;

let view: View | undefined;
let heardAt = performance.now();
/** The last index of the longest log in the previous view. */
let reached = 0;
let isBusy = false;

const isSilent = (): boolean => performance.now() - heardAt > silenceMs;

function summary(seen: View): string {
  const leader = leaderOf(seen);
  const answering = seen.nodes.filter(({ report }) => report).length;
  if (isSilent())
    return "The state of the cluster is unknown. This page shows the last state that it has received.";
  if (answering === 0) return `None of the ${count(seen.nodes.length, "node")} answers`;
  const answers = `${answering} of ${seen.nodes.length} nodes answer`;
  if (leader && seen.lab && !reachesMajority(seen.lab, leader.id, leader.voters))
    return `${leader.id} considers itself the leader, but cannot reach a majority · ${answers}`;
  const leads = leader
    ? `${leader.id} leads in ${terms[leader.consensus]} ${termWords(leader.term, leader.consensus)}`
    : "No leader: writes are not possible now";
  return `${leads} · ${answers}`;
}

function trouble({ lab }: View): TemplateResult | typeof nothing {
  if (isSilent())
    return html`<span>The server does not answer. If it was stopped, run <code>coterie ${lab ? "start" : "node"}</code> again: this page then reconnects.</span>`;
  if (troubleNow() === "") return nothing;
  return html`<span>${troubleNow()}</span> <button type="button" @click=${() => fail("")}>Close</button>`;
}

/** A section of the page. */
interface Part {
  /** One word, which is also used as the section's anchor. */
  readonly id: SectionId;
  readonly title: string;
  readonly about: TemplateResult | typeof nothing;
  readonly body: TemplateResult;
}

function overview(seen: View): TemplateResult {
  const { lab } = seen;
  const isBroken = lab !== undefined && lab.cuts.length + lab.slowed.length > 0;
  return html`<section class="overview" id="members">
    <div>
      <div class="title">
        <h2>Members</h2>
        <span>
          ${isBroken ? button("Heal all links", "heal") : nothing} ${lab ? button("Add a node", "add") : nothing}
        </span>
      </div>
      <p class="about">${about.members(seen)}</p>
      ${packagesOf("members", seen)}
      ${members(seen, reached)}
      <p class="words quiet">${about.words(seen)}</p>
    </div>
    <div class="drawing">${map(seen, isBusy)} ${lab ? faultChoice() : nothing}</div>
  </section>`;
}

function partsOf(seen: View): readonly Part[] {
  const { lab } = seen;
  const hasAnswer = seen.nodes.some(({ report }) => report !== undefined);
  const part = (id: SectionId, title: string, words: Part["about"], body: TemplateResult): Part => ({
    id,
    title,
    about: words,
    body,
  });
  return [
    ...(lab ? [part("load", "Is the cluster linearizable?", about.load(), load(lab))] : []),
    part("elections", "Leaders of the last minute", about.elections(seen), elections(seen)),
    ...(lab ? [part("messages", "Messages", about.messages(), html`${replay.show(seen)}`)] : []),
    part("log", "The nodes' logs", about.log(seen), logs(seen)),
    part(
      "keys",
      hasAnswer ? count(seen.keys.count, "key") : "Keys: no node answers",
      about.keys(),
      html`${keys(seen)} ${groups(seen)}`,
    ),
    part("events", "Elections and faults", nothing, history(seen)),
    ...(seen.hasDocuments ? [part("text", "A shared text", about.text(lab !== undefined), pads(seen))] : []),
    part("ring", "Distribution of keys", about.ring(), placement(seen)),
    ...(lab ? [part("transactions", "Transactions", about.transactions(), transactions(lab))] : []),
  ];
}

function page(seen: View): TemplateResult {
  const parts = partsOf(seen);
  return html`<div class="live">
      <h2>Live cluster “${seen.cluster}”</h2>
      <p class="summary" role="status">${summary(seen)}</p>
      <p class="trouble" role="alert">${trouble(seen)}</p>
      <nav aria-label="Parts of this page">
        ${["members", ...parts.map(({ id }) => id)].map((id) => html`<a href="#${id}">${id}</a>`)}
      </nav>
    </div>
    <main class=${isSilent() ? "outdated" : ""}>
      ${seen.lab ? story(seen) : nothing}
      ${overview(seen)}
      ${parts.map(
        ({ id, title, about: words, body }) =>
          html`<section id=${id}>
            <h2>${title}</h2>
            ${words === nothing ? nothing : html`<p class="about">${words}</p>`}
            ${packagesOf(id, seen)} ${body}
          </section>`,
      )}
    </main>`;
}

function draw(): void {
  if (view === undefined) return;
  document.title = `Coterie · ${view.cluster}`;
  render(page(view), place);
}

function receive({ data }: MessageEvent<string>): void {
  const seen = JSON.parse(data) as View;
  const before = view === undefined ? lastOf(seen) : lastOf(view);
  isBusy = lastOf(seen) > before;
  reached = before;
  view = seen;
  heardAt = performance.now();
  draw();
  void lookAgain();
}

/** A browser keeps a page that the reader has left, for its Back button. A few open streams would use up its connections. */
function listenUntilLeft(): void {
  const stream = new EventSource("live");
  stream.onmessage = receive;
  heardAt = performance.now();
  addEventListener("pagehide", () => stream.close(), { once: true });
}

listenUntilLeft();
addEventListener("pageshow", ({ persisted }) => persisted && listenUntilLeft());
onActed(draw);
setInterval(draw, 1_000);
