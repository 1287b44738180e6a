// Draws what a page shows in addition to its nodes and messages.
import { hashCircle } from "@coterie/demo/drawing/hash-circle.ts";
import { logTable } from "@coterie/demo/drawing/log-table.ts";
import { HashRing } from "@coterie/hashing";
import { html, nothing, svg, type TemplateResult } from "lit-html";
import { guard } from "lit-html/directives/guard.js";
import type { Cell, Panel, Series } from "../recording.ts";

const drawCell = (cell: Cell): TemplateResult =>
  typeof cell === "string" ? html`<td>${cell}</td>` : html`<td class=${cell.tone ?? ""}>${cell.text}</td>`;

function drawChart(rounds: number, series: readonly Series[]): TemplateResult {
  const x = (round: number): number => 42 + (Math.min(round, rounds) / rounds) * 308;
  const y = (share: number): number => 150 - share * 140;
  const points = (pairs: Series["measured"]): string =>
    pairs.map(([round, share]) => `${x(round)},${y(share)}`).join(" ");
  return html`<svg class="chart" viewBox="0 0 360 186" role="img" aria-label="The share of nodes with the update after each round">
      ${[0, 0.5, 1].map((share) => svg`<line x1=${x(0)} x2=${x(rounds)} y1=${y(share)} y2=${y(share)} /><text x="36" y=${y(share) + 4} text-anchor="end">${share * 100} %</text>`)}
      ${Array.from({ length: rounds + 1 }, (_, round) => svg`<text x=${x(round)} y="166" text-anchor="middle">${round}</text>`)}
      <text x=${x(rounds / 2)} y="182" text-anchor="middle">rounds since the write</text>
      ${series.map(({ measured, formula }, i) => svg`<g class="topic-${i}"><polyline class="formula" points=${points(formula)} /><polyline points=${points(measured)} /></g>`)}
    </svg>
    <p class="legend">${series.map(({ label }, i) => html`<span class="topic-${i}">${label}</span>`)}</p>`;
}

function drawContent(panel: Panel): TemplateResult {
  switch (panel.kind) {
    case "logs":
      return logTable(panel.caption, panel.rows);
    case "chart":
      return drawChart(panel.rounds, panel.series);
    case "ring":
      return hashCircle(new HashRing(panel.members, panel.options), panel.all, panel.keys, panel.moved);
    case "table":
      return html`<table class="plain">
        <thead><tr>${panel.head.map((name) => html`<th scope="col">${name}</th>`)}</tr></thead>
        <tbody>
          ${panel.rows.map((row) => html`<tr>${row.map(drawCell)}</tr>`)}
          ${panel.rows.length === 0 ? html`<tr><td class="quiet" colspan=${panel.head.length}>None so far.</td></tr>` : nothing}
        </tbody>
      </table>`;
  }
}

export function drawPanel(panel: Panel): TemplateResult {
  return html`<h2>${panel.title}</h2>
    ${guard([panel], () => drawContent(panel))}
    ${panel.about ? html`<p class="about">${panel.about}</p>` : nothing}`;
}
