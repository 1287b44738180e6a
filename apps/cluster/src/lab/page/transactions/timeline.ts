import type { Step } from "@coterie/commit";
import { html, nothing, svg, type TemplateResult } from "lit-html";
import { timeOf } from "../words.ts";

const rowHeight = 26;
const barHeight = 17;
/** The width of the column with the names. Like positions on the time axis, it is a percentage of the diagram's width. */
const namesWidth = 17;
const wordsWidth = 8;

type Looks = "work" | "vote" | "blocked" | "good" | "bad";

/** The appearance and label of each state. A participant that has promised to commit is blocked until the decision arrives. */
const states: Readonly<Record<string, readonly [looks: Looks, words: string]>> = {
  working: ["work", "works"],
  "read-only": ["work", "has only read"],
  preparing: ["vote", "prepares"],
  voting: ["vote", "asks for votes"],
  deciding: ["vote", "decides"],
  prepared: ["blocked", "blocked"],
  "in-doubt": ["blocked", "in doubt"],
  committing: ["good", "commits"],
  committed: ["good", "committed"],
  aborting: ["bad", "aborts"],
  aborted: ["bad", "aborted"],
  forcing: ["bad", "forced"],
  forced: ["bad", "forced"],
};

export function tookMs(steps: readonly Step[]): number {
  return steps.at(-1)!.at - steps[0]!.at;
}

/** A diagram of one transaction, with a row for the coordinator and for each participant. */
export function timeline(steps: readonly Step[]): TemplateResult {
  const rows = [...Map.groupBy(steps, ({ node, participant = "" }) => `${node} ${participant}`)];
  const coordinator = steps.find(({ participant }) => participant === undefined);
  const start = steps[0]!.at;
  const took = Math.max(1, tookMs(steps));
  const end = start + took * 1.12;
  const along = (at: number): number => namesWidth + ((100 - namesWidth) * (at - start)) / (end - start);
  const bar = (step: Step, until: number, y: number): TemplateResult => {
    const [looks, words] = states[step.state] ?? ["work", step.state];
    const [from, to] = [along(step.at), along(until)];
    return svg`<g class="step ${looks}">
      <title>${words}, ${until - step.at} ms</title>
      <rect x="${from}%" y=${y} width="${Math.max(0.4, to - from)}%" height=${barHeight} />
      ${to - from > wordsWidth ? svg`<svg x="${from}%" y=${y} width="${to - from}%" height=${barHeight}><text x="4" y="13">${words}</text></svg>` : nothing}
    </g>`;
  };
  return html`<figure class="timeline" title=${steps[0]!.transaction}>
    <figcaption>${coordinator ? `${coordinator.node} coordinates, ` : ""}${timeOf(start)}, ${took.toLocaleString("en")} ms</figcaption>
    <svg width="100%" height=${rows.length * rowHeight} role="img" aria-label="The steps of the transaction">
      ${rows.map(
        ([name, own], row) => svg`<g>
          <text x="0" y=${row * rowHeight + 14}>${name}</text>
          ${own.map((step, i) => bar(step, own[i + 1]?.at ?? end, row * rowHeight))}
        </g>`,
      )}
    </svg>
  </figure>`;
}
