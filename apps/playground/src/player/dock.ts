// The bar at the bottom: the caption, and the controls of time.
import { html, nothing, type TemplateResult } from "lit-html";
import { live } from "lit-html/directives/live.js";
import { button } from "./inspector.ts";
import type { Playback } from "./playback.ts";
import type { Sight } from "./sight.ts";

const speeds = [0.25, 0.5, 1, 2, 4];

const icons = {
  start: "M3 3h2v10H3zM13 3v10L6 8z",
  back: "M10.5 2.5 12 4 8 8l4 4-1.5 1.5L5 8z",
  forward: "M5.5 2.5 4 4l4 4-4 4 1.5 1.5L11 8z",
  play: "M4 2.5v11L13.5 8z",
  pause: "M4 3h3v10H4zM9 3h3v10H9z",
};

const icon = (name: keyof typeof icons): TemplateResult =>
  html`<svg viewBox="0 0 16 16" aria-hidden="true"><path d=${icons[name]} /></svg>`;

const iconButton = (name: keyof typeof icons, label: string, key: string, act: () => void): TemplateResult =>
  html`<button type="button" class="icon" aria-label=${label} title="${label} (${key})" @click=${act}>${icon(name)}</button>`;

const showVerdict = (): void => document.querySelector(".verdict")?.scrollIntoView({ block: "center" });

/** `hint` is shown until the first caption. */
export function dock(
  { recording, frame, at, controls, timeOf }: Sight,
  playback: Playback,
  hint: string,
): TemplateResult {
  const { captions, from } = recording;
  const index = captions.findLastIndex((caption) => caption.at <= at);
  const { isPlaying, end, waitLeft } = playback;
  const label = isPlaying ? "Pause" : at === end && end < recording.to ? "Play on" : "Play";
  const chapter = ({ at }: { at: number }, i: number): TemplateResult =>
    html`<button type="button" aria-label="Caption ${i + 1}" aria-current=${i === index} @click=${() => playback.pause(at)}>${i + 1}</button>`;
  return html`<div class="dock">
    ${waitLeft > 0 ? html`<div class="waiting" style="scale: ${waitLeft} 1"></div>` : nothing}
    <button type="button" class="brief ${frame.verdict.ok ? "good" : "bad"}" @click=${showVerdict}>${frame.verdict.ok ? "✓" : "✗"} ${frame.verdict.text}</button>
    <div class="caption">
      <p aria-live="polite">${captions[index]?.text ?? hint}</p>
      ${controls?.undo ? button("Undo", controls.undo) : nothing}
      ${captions.length > 0 ? html`<div class="chapters">${captions.map(chapter)}</div>` : nothing}
    </div>
    <div class="transport">
      <button type="button" class="play" title="${label} (Space)" @click=${() => playback.toggle()}>${icon(isPlaying ? "pause" : "play")}${label}</button>
      ${iconButton("start", "Go to the start", "Home", () => playback.rewind())}
      ${iconButton("back", "Step back", "←", () => playback.stepBack())}
      ${iconButton("forward", "Step", "→", () => playback.step())}
      <input
        type="range"
        aria-label="Time"
        aria-valuetext=${timeOf(at)}
        min=${from}
        max=${end}
        step="any"
        .value=${live(String(at))}
        @input=${({ target }: Event) => playback.pause((target as HTMLInputElement).valueAsNumber)}
      />
      <time>${timeOf(at)}</time>
      <select aria-label="Speed" @change=${({ target }: Event) => (playback.speed = Number((target as HTMLSelectElement).value))}>
        ${speeds.map((speed) => html`<option value=${speed} ?selected=${speed === playback.speed}>${speed}×</option>`)}
      </select>
    </div>
  </div>`;
}
