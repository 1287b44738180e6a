import { html, nothing, render, type TemplateResult } from "lit-html";
import { keyed } from "lit-html/directives/keyed.js";
import { frameAt, type Panel, type Recording } from "../recording.ts";
import { dock } from "./dock.ts";
import { faultControl, faultList } from "./faults.ts";
import { button, events, inspector, transit } from "./inspector.ts";
import { menu, placeMenu } from "./menu.ts";
import { history, legend, stages } from "./network.ts";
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
  /** Whether playing stops at each caption, instead of going on after the time to read it. */
  stopsAtCaptions(): boolean;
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
  /** The open menu. It belongs to one moment, and closes when the time moves. */
  #menu:
    | { readonly anchor: HTMLElement | SVGElement; readonly at: number; readonly wasPlaying: boolean }
    | undefined;

  constructor(element: HTMLElement, options: PlayerOptions, show: Show) {
    this.#element = element;
    this.#options = options;
    this.#show = show;
    this.#paced = asItIs(show.recording);
    this.playback = new Playback(show.recording, () => this.#draw(), options.stopsAtCaptions);
    addEventListener("keydown", (event) => this.#onKey(event));
    addEventListener("resize", () => this.#draw());
    // The menu grows when the reader opens its list of links.
    element.addEventListener("toggle", () => this.#draw(), { capture: true });
    for (const type of ["pointerdown", "focusin"])
      addEventListener(type, (event) => this.#dismissMenu(event));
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
    this.#menu = undefined;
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
    if (key === "Escape" && this.#menu) this.#closeMenu();
    else if (key === "ArrowRight") this.playback.step();
    else if (key === "ArrowLeft") this.playback.stepBack();
    else if (key === "Home") this.playback.rewind();
    else if (key === " " && !target.matches("button, summary, [type=checkbox]")) this.playback.toggle();
    else return;
    event.preventDefault();
  }

  #choose(choice: Choice, { currentTarget }: Event): void {
    const anchor = currentTarget as HTMLElement | SVGElement;
    if (anchor === this.#menu?.anchor) {
      this.#closeMenu();
      return;
    }
    const { at, isPlaying } = this.playback;
    this.#choice = choice;
    this.#menu = this.#show.controls && { anchor, at, wasPlaying: this.#menu?.wasPlaying ?? isPlaying };
    this.playback.pause();
    if (this.#menu) this.#element.querySelector<HTMLElement>(".menu")!.focus({ preventScroll: true });
    else this.#inspector.scrollIntoView({ block: "nearest" });
  }

  get #inspector(): HTMLElement {
    return this.#element.querySelector(".inspector")!;
  }

  /** Gives the focus back, and plays on if the menu has paused the run. */
  #closeMenu(): void {
    const { anchor, wasPlaying } = this.#menu!;
    this.#menu = undefined;
    anchor.focus({ preventScroll: true });
    if (wasPlaying) this.playback.play();
    else this.#draw();
  }

  /** Closes the menu if the reader turns to something other than the nodes. The run stays paused. */
  #dismissMenu({ target }: Event): void {
    if (this.#menu === undefined || (target as Element).closest(".menu, .node")) return;
    this.#menu = undefined;
    this.#draw();
  }

  #drawMenu(sight: Sight, controls: Controls): TemplateResult {
    return menu(sight, {
      ...controls,
      act: (...action) => {
        this.#closeMenu();
        controls.act(...action);
      },
      close: () => this.#closeMenu(),
      inspect: () => this.#inspector.focus(),
    });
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
    const { at, isPlaying } = this.playback;
    if (this.#menu && (isPlaying || at !== this.#menu.at)) {
      const { anchor } = this.#menu;
      this.#menu = undefined;
      anchor.focus({ preventScroll: true });
    }
    const { controls, hintAt, topics = this.#topics } = this.#show;
    const { drawPanel, timeOf } = this.#options;
    const sight: Sight = {
      recording,
      at,
      controls,
      frame: frameAt(recording, at),
      choice: this.#choice,
      isMenuOpen: this.#menu !== undefined,
      choose: (choice, event) => this.#choose(choice, event),
      colourOf: (topic) => `topic-${topics.indexOf(topic) % colours}`,
      timeOf: (at) => timeOf(toRun(at)),
    };
    const { verdict, panels } = sight.frame;
    const [first, beside, ...others] = panels.map(
      (panel) => html`<section class="panel">${drawPanel?.(panel)}</section>`,
    );
    const joint = controls?.commands.filter(({ isJoint }) => isJoint) ?? [];
    const hasDiagram = recording.groups.flatMap(({ nodes }) => nodes).length <= lanesMax;
    render(
      html`${dock(sight, this.playback, hintAt(this.at))}
        <div class="column">
          <div class="pair">
            <section class="network">
              <div class="buttons own">${joint.map(({ verb, label }) => button(label, () => controls!.act(verb)))}</div>
              ${stages(sight)}
              ${controls && this.#menu ? keyed(this.#menu, this.#drawMenu(sight, controls)) : nothing}
              ${faultList(sight)}
              ${controls ? html`<div class="tools">${legend(sight)}${faultControl(controls)}</div>` : nothing}
              ${this.#filter(sight)}
            </section>
            ${beside}
          </div>
          ${hasDiagram ? html`<section class="history"><h2>Time diagram <span class="quiet">time runs to the right</span></h2>${history(sight, narrow.matches ? 6_000 : 12_000)}</section>` : nothing}
          <section class="log">${events(sight)}</section>
        </div>
        <div class="column">
          <p class="verdict ${verdict.ok ? "good" : "bad"}" role="status"><b>${verdict.ok ? "✓ Checker" : "✗ Violation"}</b> <span>${verdict.text}</span></p>
          ${others} ${first}
          <section class="inspector" tabindex="-1" aria-label="Details">${inspector(sight)}</section>
          <section class="log">${transit(sight)}</section>
        </div>`,
      this.#element,
    );
    if (this.#menu) placeMenu(this.#element, this.#menu.anchor);
  }
}
