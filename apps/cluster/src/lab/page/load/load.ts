import { html, nothing, type TemplateResult } from "lit-html";
import type { LabView, LoadView } from "../../view/view.ts";
import { act, button, singleClick } from "../actions.ts";
import { count, verdictWords } from "../words.ts";
import { Chart } from "./chart.ts";

const rate = new Chart("calls per second", [{ label: "calls/s", colour: "--lead" }]);
const latency = new Chart("latency in milliseconds", [
  { label: "median", colour: "--good" },
  { label: "p99", colour: "--warn" },
]);

/** Whether this page has started the load that runs. */
let isOwn = false;
let wasOn = false;

/** Starts the load. It stops when this page is closed, at the latest. */
export function startLoad(): Promise<void> {
  isOwn = true;
  return act("load/on");
}

addEventListener("pagehide", () => {
  if (isOwn) void fetch("lab/load/off", { method: "POST", keepalive: true }).catch(() => {});
});

function verdict({ isOn, verdict: judged, calls, unknown, proof }: LoadView): TemplateResult {
  if (judged === undefined)
    return html`<p class="verdict quiet">
      Clients write and read through all nodes while you inject faults, and their history is checked.
    </p>`;
  return html`<p class="verdict ${judged}">
      <strong class="number">${count(calls, "call")},</strong> <strong>${verdictWords[judged]}</strong>${isOn ? "" : ", at the end"}
    </p>
    <p class="quiet">
      ${unknown > 0 ? `${count(unknown, "write")} without a response, which may have happened or not. ` : ""}
      ${proof ? html`A diagram of the violation is in <code>${proof}</code>.` : nothing}
    </p>`;
}

/** Shows the load's throughput and latency, with marks for faults, and the checker's verdict. */
export function load({ load: seen, faults }: LabView): TemplateResult {
  const { samples } = seen;
  if (wasOn && !seen.isOn) isOwn = false;
  wasOn = seen.isOn;
  rate.show(
    samples.map(({ at }) => at),
    [samples.map(({ callsPerSecond }) => callsPerSecond)],
    faults,
  );
  latency.show(
    samples.map(({ at }) => at),
    [samples.map(({ medianMs }) => medianMs), samples.map(({ slowMs }) => slowMs)],
    faults,
  );
  return html`<div class="load">
      <div>${verdict(seen)}</div>
      ${seen.isOn ? button("Stop the load", "load/off") : html`<button type="button" @click=${singleClick(startLoad)}>Start a load</button>`}
    </div>
    <div class="charts" ?hidden=${samples.length < 2}>${rate.element} ${latency.element}</div>`;
}
