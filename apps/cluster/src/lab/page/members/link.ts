import { html, nothing, svg, type TemplateResult } from "lit-html";
import type { NodeView, View } from "../../view/view.ts";
import { act, changed, singleClick } from "../actions.ts";
import type { Place } from "../drawing/circle.ts";
import { isCut } from "./places.ts";

const gripWidth = 9;
const slowMs = 300;

/** The state of a link, as seen from both of its ends. */
type LinkState = "whole" | "slow" | "one-way" | "broken" | "unknown";

const linkWords: Readonly<Record<LinkState, string>> = {
  whole: "connected",
  slow: "slowed",
  "one-way": "works in one direction only",
  broken: "disconnected",
  unknown: "unknown",
};

/** The fault that a click on a link injects. */
type LinkFault = "cut" | "slow";

let fault: LinkFault = "cut";

function slowed({ lab }: View, one: NodeView, other: NodeView): number {
  return (lab?.slowed ?? []).find(([from, to]) => from === one.id && to === other.id)?.[2] ?? 0;
}

export function linkOf(view: View, one: NodeView, other: NodeView): LinkState {
  if (isCut(view, one.id, other.id)) return "broken";
  if (!one.report || !other.report) return "unknown";
  const seen = [one.report.links[other.id], other.report.links[one.id]];
  const broken = seen.filter((ms) => ms === null).length;
  if (broken > 0) return broken === 2 ? "broken" : "one-way";
  if (slowed(view, one, other) > 0) return "slow";
  return seen.some((ms) => ms !== undefined) ? "whole" : "unknown";
}

function trip(one: NodeView, other: NodeView): string {
  const ms = one.report?.links[other.id] ?? other.report?.links[one.id];
  return typeof ms === "number" ? `, ${ms.toFixed(1)} ms round trip` : "";
}

/** Returns the corners of a strip around a link, which is wide enough to be clicked. */
function around(a: Place, b: Place): string {
  const length = Math.hypot(b.x - a.x, b.y - a.y) || 1;
  const [x, y] = [((a.y - b.y) / length) * gripWidth, ((b.x - a.x) / length) * gripWidth];
  return [a.x + x, a.y + y, b.x + x, b.y + y, b.x - x, b.y - y, a.x - x, a.y - y].join(" ");
}

/** The effect of a click on a link: removes the link's fault if it has one, and injects a fault otherwise. */
function next(view: View, one: NodeView, other: NodeView): { readonly verb: string; readonly path: string } {
  const pair = `${one.id}/${other.id}`;
  if (isCut(view, one.id, other.id) || slowed(view, one, other) > 0)
    return { verb: "heal", path: `heal/${pair}` };
  return fault === "cut"
    ? { verb: "cut", path: `cut/${pair}` }
    : { verb: "slow", path: `slow/${pair}/${slowMs}` };
}

export function drawLink(view: View, one: NodeView, other: NodeView, a: Place, b: Place): TemplateResult {
  const state = linkOf(view, one, other);
  const [x, y] = [(a.x + b.x) / 2, (a.y + b.y) / 2];
  const cross = state === "broken" || state === "one-way";
  const ms = slowed(view, one, other);
  const drawing = svg`<line x1=${a.x} y1=${a.y} x2=${b.x} y2=${b.y} />
    ${cross ? svg`<path class="break" d="M${x - 6} ${y - 6}l12 12m0 -12l-12 12" />` : nothing}
    ${state === "slow" ? svg`<text x=${x} y=${y + 4}>+${ms} ms</text>` : nothing}`;
  const title = `${one.id} – ${other.id}: ${linkWords[state]}${trip(one, other)}`;
  if (view.lab === undefined) return svg`<g class="link ${state}"><title>${title}</title>${drawing}</g>`;
  const { verb, path } = next(view, one, other);
  const change = (): Promise<void> => act(path);
  const onKey = (event: KeyboardEvent): void => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    void change();
  };
  return svg`<g
    class="link ${state}"
    role="button"
    tabindex="0"
    aria-label="${verb} the link ${one.id}–${other.id}"
    @click=${singleClick(change)}
    @keydown=${onKey}
  >
    <title>${title}. Click to ${verb} it.</title>
    <polygon class="grip" points=${around(a, b)} />
    ${drawing}
  </g>`;
}

/** Lets the user choose the fault that a click on a link injects. */
export function faultChoice(): TemplateResult {
  const choice = (value: LinkFault, words: string): TemplateResult => {
    const choose = (): void => {
      fault = value;
      changed();
    };
    return html`<label><input type="radio" name="fault" .checked=${fault === value} @change=${choose} /> ${words}</label>`;
  };
  return html`<p class="hint quiet">Drag a node out of the ring to disconnect it from the others.</p>
    <div class="hint quiet" role="radiogroup" aria-label="What a click on a link does">
      A click on a link ${choice("cut", "cuts it")} ${choice("slow", `slows it by ${slowMs} ms`)}
    </div>`;
}
