import type { Step } from "@coterie/commit";
import { html, nothing, type TemplateResult } from "lit-html";
import type { LabView } from "../../view/view.ts";
import { ask, button, changed } from "../actions.ts";
import { count } from "../words.ts";
import { timeline, tookMs } from "./timeline.ts";

const askEveryMs = 1_000;
const kept = 100;
const [latestShown, longestShown] = [2, 2];
/** Transactions that take less time than this are not listed among the longest. */
const longMs = 150;

const known = new Map<string, Map<string, Step>>();
let askedAt = 0;

/** Requests the latest transaction steps, and merges them with the known steps. */
async function learn(): Promise<void> {
  if (performance.now() - askedAt < askEveryMs) return;
  askedAt = performance.now();
  const answer = await ask("lab/bank/steps").catch(() => undefined);
  for (const step of ((await answer?.json()) ?? []) as readonly Step[]) {
    const steps = known.get(step.transaction) ?? new Map<string, Step>();
    steps.set(`${step.node} ${step.participant} ${step.state} ${step.at}`, step);
    known.set(step.transaction, steps);
  }
  for (const id of [...known.keys()].slice(0, -kept)) known.delete(id);
  changed();
}

/** The transfers. Leaves out attempts that no branch has prepared. */
function all(): (readonly Step[])[] {
  const steps = Array.from(known.values(), (own) => [...own.values()].sort((a, b) => a.at - b.at));
  return steps.filter((own) => own.some(({ state }) => state === "committed" || state === "prepared"));
}

/** The state of the transfers, and diagrams of the latest and of the longest transactions. */
export function transactions({ bank }: LabView): TemplateResult {
  if (bank.isOn) void learn();
  const steps = all();
  const latest = steps.slice(-latestShown).reverse();
  const longest = steps
    .filter((own) => !latest.includes(own) && tookMs(own) > longMs)
    .sort((a, b) => tookMs(b) - tookMs(a))
    .slice(0, longestShown);
  const total =
    bank.missingCents === 0
      ? `The sum of all balances was checked ${count(bank.sums, "time")}, and was always 0.00.`
      : `MONEY IS MISSING: the sum of all balances was ${(bank.missingCents / 100).toFixed(2)}, not 0.00.`;
  const none = bank.isOn ? "The first transfers are under way." : "There are no transfers yet.";
  return html`<div class="load">
      <p>
        ${bank.moved > 0 ? html`<strong>${count(bank.moved, "transfer")}.</strong> ${bank.sums > 0 ? total : nothing}` : none}
      </p>
      ${bank.isOn ? button("Stop the transfers", "bank/off") : button("Start transfers", "bank/on")}
    </div>
    ${latest.length > 0 ? html`<h3>The latest transactions</h3>` : nothing} ${latest.map(timeline)}
    ${longest.length > 0 ? html`<h3>The longest transactions</h3>` : nothing} ${longest.map(timeline)}`;
}
