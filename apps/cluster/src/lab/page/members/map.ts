import { html, nothing, svg, type TemplateResult } from "lit-html";
import type { NodeView, View } from "../../view/view.ts";
import type { Place } from "../drawing/circle.ts";
import { leaderOf, roleOf, terms, termWords } from "../words.ts";
import { draggedTo, dragging } from "./drag.ts";
import { drawLink, linkOf } from "./link.ts";
import { height, isAbove, placesOf, width } from "./places.ts";

const nodeRadius = 50;

/** Draws a dot that moves from the leader to a follower, to show replication. */
function drawFlow(from: Place, to: Place, order: number): TemplateResult {
  const path = `M${from.x} ${from.y}L${to.x} ${to.y}`;
  return svg`<circle class="flow" r="4">
    <animateMotion path=${path} dur="0.9s" begin="${order * 0.07}s" repeatCount="indefinite" />
  </circle>`;
}

function drawNode(view: View, node: NodeView, at: Place, leads: boolean): TemplateResult {
  const role = roleOf(view, node);
  const { report } = node;
  const term = report && `${terms[report.consensus]} ${termWords(report.term, report.consensus)}`;
  const outside = isAbove(at) ? -nodeRadius - 11 : nodeRadius + 25;
  const drawing = svg`<circle r=${nodeRadius} />
    <text class="id" y="-5">${node.id}</text>
    <text class="role" y="18">${role}</text>
    ${term ? svg`<text class="term" y=${outside}>${term}</text>` : nothing}`;
  const looks = `node ${role} ${leads ? "leads" : ""}`;
  const place = `translate(${at.x} ${at.y})`;
  if (view.lab === undefined) return svg`<g class=${looks} transform=${place}>${drawing}</g>`;
  const { down, move, up } = dragging(view, node.id);
  return svg`<g
    class="${looks} movable"
    transform=${place}
    @pointerdown=${down}
    @pointermove=${move}
    @pointerup=${up}
    @pointercancel=${up}
  >${drawing}</g>`;
}

/** Draws the members in a ring, with the links between them. `isBusy`: entries are being replicated. */
export function map(view: View, isBusy: boolean): TemplateResult {
  const { nodes } = view;
  const known = placesOf(view);
  const places = nodes.map(({ id }) => draggedTo(id) ?? known.get(id)!);
  const leader = nodes.findIndex(({ id }) => id === leaderOf(view)?.id);
  const reached = nodes.flatMap((node, i) =>
    i !== leader && leader >= 0 && ["whole", "slow"].includes(linkOf(view, nodes[leader]!, node)) ? [i] : [],
  );
  return html`<svg class="map" viewBox="0 0 ${width} ${height}" role="group" aria-label="The members and their links">
    ${nodes.flatMap((one, i) =>
      nodes.slice(i + 1).map((other, j) => drawLink(view, one, other, places[i]!, places[i + 1 + j]!)),
    )}
    ${isBusy ? reached.map((i) => drawFlow(places[leader]!, places[i]!, i)) : nothing}
    ${nodes.map((node, i) => drawNode(view, node, places[i]!, i === leader))}
  </svg>`;
}
