// The control for the level of random faults, and the faults of the moment that is shown.
import { html, nothing, type TemplateResult } from "lit-html";
import type { Span } from "../recording.ts";
import type { Controls, Sight } from "./sight.ts";

export const faultsOf = ({ recording, at }: Sight): Span[] =>
  recording.spans.filter(({ kind, from, to }) => kind === "fault" && from <= at && at < to);

export function faultControl({ faults, faultLevels, setFaults }: Controls): TemplateResult | typeof nothing {
  if (faultLevels.length < 2) return nothing;
  return html`<label class="quiet">Random faults
    <select @change=${({ target }: Event) => setFaults(faultLevels[(target as HTMLSelectElement).selectedIndex]!.name)}>
      ${faultLevels.map(({ name, label, about }) => html`<option value=${name} title=${about} .selected=${name === faults}>${label}</option>`)}
    </select>
  </label>`;
}

/** The list keeps its room while it is empty, so that the page does not jump at each fault. */
export function faultList(sight: Sight): TemplateResult | typeof nothing {
  if (!sight.recording.spans.some(({ kind }) => kind === "fault")) return nothing;
  return html`<ul class="faults" aria-label="Current faults">${faultsOf(sight).map(({ text }) => html`<li>${text}</li>`)}</ul>`;
}
