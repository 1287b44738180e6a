import { html, nothing, render, type TemplateResult } from "lit-html";
import { frameAt, type Panel, type Recording } from "../recording.ts";
import { dock } from "./dock.ts";
import { button, events, inspector, transit } from "./inspector.ts";
import { history, stages } from "./network.ts";
import { Playback } from "./playback.ts";
import type { Choice, Controls, Sight } from "./sight.ts";

/** A recording on the player's time axis, and the conversions from and to the time of the run. */
export interface Paced {
  readonly recording: Recording;
  toRun(at: number): number;
  fromRun(ms: number): number;
}

export interface Show {
  readonly recording: Recording;
  /** All topics of the page. A topic's position selects its colour. Default: the topics of the recording. */
  readonly topics?: readonly string[];
  /** The text for a time of the run that has no caption. */
  hintAt(ms: number): string;
  readonly controls?: Controls;
}

export interface PlayerOptions {
  /** The name of the filter. */
  readonly topics: string;
  timeOf(ms: number): string;
  drawPanel?(panel: Panel): TemplateResult;
  /** By default, the player's time is the time of the run. */
  pace?(recording: Recording): Paced;
}

const colours = 6;
/** With more nodes, a time diagram is unreadable. */
const lanesMax = 16;
const narrow = matchMedia("(max-width: 60rem)");

const asItIs = (recording: Recording): Paced => ({ recording, toRun: (at) => at, fromRun: (ms) => ms });

/** Plays recordings in an element, for as long as the page is open. */
export class Player {
  readonly playback: Playback;
  readonly #element: HTMLElement;
  readonly #options: PlayerOptions;
  #show: Show;
  #paced: Paced;
  /** The topics in the filter. Each keeps its position when an action changes the run. */
  #topics: string[] = [];
  #hidden = new Set<string>();
  #choice: Choice = { node: "" };

  constructor(element: HTMLElement, options: PlayerOptions, show: Show) {
    this.#element = element;
    this.#options = options;
    this.#show = show;
    this.#paced = asItIs(show.recording);
    this.playback = new Playback(show.recording, () => this.#draw());
    addEventListener("keydown", (event) => this.#onKey(event));
    narrow.addEventListener("change", () => this.#draw());
  }

  /** The time of the run that is shown. */
  get at(): number {
    return this.#paced.toRun(this.playback.at);
  }

  /** Shows another run, paused at the time `ms`. */
  open(show: Show, ms: number, hidden: readonly string[] = []): void {
    this.#topics = [];
    this.#hidden = new Set(hidden);
    this.#choice = { node: show.recording.groups[0]!.nodes[0]! };
    this.update(show, ms);
    this.playback.pause();
  }

  /** Shows a run that differs from the current one only after the time `ms`. */
  update(show: Show, ms: number): void {
    const { recording } = show;
    const { pace = asItIs } = this.#options;
    this.#show = show;
    this.#topics = [...new Set([...this.#topics, ...recording.messages.map(({ topic }) => topic)])];
    this.#paced = pace({
      ...recording,
      messages: recording.messages.filter(({ topic }) => !this.#hidden.has(topic)),
    });
    this.playback.load(this.#paced.recording, this.#paced.fromRun(ms));
    this.#draw();
  }

  #onKey(event: KeyboardEvent): void {
    const { key, altKey, ctrlKey, metaKey, defaultPrevented } = event;
    const target = event.target as Element;
    if (altKey || ctrlKey || metaKey || defaultPrevented || target.matches("select")) return;
    if (key === "ArrowRight") this.playback.step();
    else if (key === "ArrowLeft") this.playback.stepBack();
    else if (key === "Home") this.playback.pause(this.#paced.recording.from);
    else if (key === " " && !target.matches("button, summary, [type=checkbox]")) this.playback.toggle();
    else return;
    event.preventDefault();
  }

  #choose(choice: Choice): void {
    this.#choice = choice;
    this.playback.pause();
    this.#element
      .querySelector(".inspector h2")
      ?.scrollIntoView({ block: narrow.matches ? "center" : "nearest" });
  }

  #filter({ colourOf }: Sight): TemplateResult {
    const toggle = (topic: string): void => {
      if (!this.#hidden.delete(topic)) this.#hidden.add(topic);
      this.update(this.#show, this.at);
    };
    if (this.#topics.length < 2 && this.#hidden.size === 0) return html``;
    return html`<div class="filter" role="group" aria-label=${this.#options.topics}>
      <span class="quiet">${this.#options.topics}</span>
      ${this.#topics.map(
        (topic) =>
          html`<label class=${colourOf(topic)}><input type="checkbox" .checked=${!this.#hidden.has(topic)} @change=${() => toggle(topic)} />${topic}</label>`,
      )}
    </div>`;
  }

  #draw(): void {
    const { recording, toRun } = this.#paced;
    const { at } = this.playback;
    const { controls, hintAt, topics = this.#topics } = this.#show;
    const { drawPanel, timeOf } = this.#options;
    const sight: Sight = {
      recording,
      at,
      controls,
      frame: frameAt(recording, at),
      choice: this.#choice,
      choose: (choice) => this.#choose(choice),
      colourOf: (topic) => `topic-${topics.indexOf(topic) % colours}`,
      timeOf: (at) => timeOf(toRun(at)),
    };
    const { verdict, panels } = sight.frame;
    const [first, ...others] = panels.map(
      (panel) => html`<section class="panel">${drawPanel?.(panel)}</section>`,
    );
    const joint = controls?.commands.filter(({ isJoint }) => isJoint) ?? [];
    const hasDiagram = recording.groups.flatMap(({ nodes }) => nodes).length <= lanesMax;
    const faults = recording.spans.filter(({ kind, from, to }) => kind === "fault" && from <= at && at < to);
    render(
      html`${dock(sight, this.playback, hintAt(this.at))}
        <div class="column">
          ${others.length > 0 ? html`<div class="pair">${others}</div>` : nothing}
          <section class="network">
            <div class="buttons own">${joint.map(({ verb, label }) => button(label, () => controls!.act(verb)))}</div>
            ${stages(sight)} ${this.#filter(sight)}
            ${faults.map(({ text }) => html`<p class="bad">Fault: ${text}</p>`)}
          </section>
          ${hasDiagram ? html`<section class="history"><h2>Time diagram <span class="quiet">time runs to the right</span></h2>${history(sight, narrow.matches ? 6_000 : 12_000)}</section>` : nothing}
          <section class="log">${events(sight)}</section>
        </div>
        <div class="column">
          <p class="verdict ${verdict.ok ? "good" : "bad"}" role="status"><b>${verdict.ok ? "✓ Checker" : "✗ Violation"}</b> <span>${verdict.text}</span></p>
          ${first}
          <section class="inspector">${inspector(sight)}</section>
          <section class="log">${transit(sight)}</section>
        </div>`,
      this.#element,
    );
  }
}
