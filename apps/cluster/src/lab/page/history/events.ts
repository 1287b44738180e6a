import { html, type TemplateResult } from "lit-html";
import type { Election, Report, View } from "../../view/view.ts";
import { terms, termWords, timeOf } from "../words.ts";

const kept = 200;
const shown = 10;

interface Event {
  readonly at: number;
  readonly kind: string;
  readonly words: string;
}

/** The known events by time and text. The page stores them, because a node loses its own record when it is killed. */
const events = new Map<string, Event>();

/** Describes a role change. Returns undefined if a node only follows a new leader, which is not shown. */
function wordsOf(
  { id, consensus }: Report,
  { role, term }: Election,
  before: Election | undefined,
): string | undefined {
  const when = `${terms[consensus]} ${termWords(term, consensus)}`;
  if (role === "leader") return `${id} leads in ${when}`;
  if (role === "candidate") return `${id} asks for votes in ${when}`;
  if (role === "pre-candidate") return `${id} asks whether it would get votes`;
  return before?.role === "leader" ? `${id} is no longer the leader` : undefined;
}

function learn({ nodes, lab }: View): void {
  const add = (event: Event): void => {
    events.set(`${event.at} ${event.words}`, event);
  };

  for (const { report } of nodes)
    report?.elections.forEach((election, i, all) => {
      const words = wordsOf(report, election, all[i - 1]);
      if (words !== undefined) add({ at: election.at, kind: election.role, words });
    });
  for (const { at, what } of lab?.faults ?? []) add({ at, kind: "fault", words: what });
  const oldest = [...events].sort(([, a], [, b]) => a.at - b.at).slice(0, -kept);
  for (const [key] of oldest) events.delete(key);
}

/** Elections and faults, the newest first. */
export function history(view: View): TemplateResult {
  learn(view);
  const newest = [...events.values()].sort((a, b) => b.at - a.at).slice(0, shown);
  if (newest.length === 0) return html`<p class="quiet">Nothing yet.</p>`;
  return html`<ol class="events">
    ${newest.map(({ at, kind, words }) => html`<li class=${kind}><time>${timeOf(at)}</time> <span>${words}</span></li>`)}
  </ol>`;
}
