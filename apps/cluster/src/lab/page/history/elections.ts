import { html, nothing, svg, type TemplateResult } from "lit-html";
import type { NodeView, View } from "../../view/view.ts";
import { consensusOf, terms, termWords } from "../words.ts";

const windowMs = 60_000;
/** Heights are in pixels; positions on the time axis are percentages of the width. */
const rowHeight = 26;
const nameWidth = 9;
const wordsWidth = 16;

/** A period in which a node has one role, from `at` to its next phase. The role is `silent` while the node does not respond. */
interface Phase {
  readonly at: number;
  readonly role: string;
  readonly term: number;
}

/** The known phases by node. The page stores them, because a node loses its own record when it is killed. */
const phases = new Map<string, Phase[]>();

const heights: Readonly<Record<string, number>> = {
  follower: 3,
  "pre-candidate": 9,
  candidate: 14,
  leader: 20,
};

function learn({ id, report }: NodeView, now: number): readonly Phase[] {
  const known = phases.get(id) ?? [];
  for (const { at, role, term } of report?.elections ?? [])
    if (!known.some((phase) => phase.at === at && phase.role === role)) known.push({ at, role, term });
  known.sort((a, b) => a.at - b.at);
  const last = known.at(-1);
  if (report === undefined) {
    if (last?.role !== "silent") known.push({ at: now, role: "silent", term: 0 });
  } else if (last?.role !== report.role) known.push({ at: now, role: report.role, term: report.term });
  // Keeps the last phase that began before the window, because it is the node's role at the window's start.
  const begun = known.findLastIndex(({ at }) => at <= now - windowMs);
  const kept = known.slice(Math.max(0, begun));
  phases.set(id, kept);
  return kept;
}

/** Returns the position of a point in time on the time axis, in percent of the width. */
function along(at: number, now: number): number {
  const share = Math.min(1, Math.max(0, (at - now + windowMs) / windowMs));
  return nameWidth + (100 - nameWidth) * share;
}

/** Draws a phase as a bar. The bar's height shows the role, so that the diagram does not depend on colours. */
function bar(view: View, { at, role, term }: Phase, until: number, y: number, now: number): TemplateResult {
  const [from, to] = [along(at, now), along(until, now)];
  const height = heights[role] ?? 0;
  const named = `${terms[consensusOf(view)]} ${termWords(term, consensusOf(view))}`;
  const words = role === "silent" ? "no answer" : role === "leader" ? `leads, ${named}` : "";
  const middle = y + rowHeight / 2;
  return svg`<g class="phase ${role}">
    <title>${role === "silent" ? "no answer" : `${role}, ${named}`}</title>
    <rect x="${from}%" y=${middle - height / 2} width="${Math.max(0.3, to - from)}%" height=${height} />
    ${words && to - from > wordsWidth ? svg`<text x="${from + 1}%" y=${middle + 4}>${words}</text>` : nothing}
  </g>`;
}

function row(view: View, node: NodeView, y: number, now: number): TemplateResult {
  const known = learn(node, now);
  return svg`<g>
    <text class="name" x="0" y=${y + rowHeight / 2 + 5}>${node.id}</text>
    ${known.map((phase, i) => bar(view, phase, known[i + 1]?.at ?? now, y, now))}
  </g>`;
}

/** The role of each node during the last minute, with marks for faults. */
export function elections(view: View): TemplateResult {
  const now = Date.now();
  const height = view.nodes.length * rowHeight;
  const faults = (view.lab?.faults ?? []).filter(({ at }) => at > now - windowMs);
  return html`<svg class="elections" width="100%" height=${height} role="img" aria-label="Leaders of the last minute">
    ${faults.map(
      ({ at, what }) =>
        svg`<line class="fault" x1="${along(at, now)}%" x2="${along(at, now)}%" y1="0" y2=${height}><title>${what}</title></line>`,
    )}
    ${view.nodes.map((node, i) => row(view, node, i * rowHeight, now))}
  </svg>`;
}
