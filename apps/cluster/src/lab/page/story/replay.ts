import { html, nothing, render, type TemplateResult } from "lit-html";
import type { View } from "../../view/view.ts";
import { attempt } from "../actions.ts";
import { count } from "../words.ts";
import { arrivalWords, type Message } from "./messages.ts";
import { diagramOf, stageOf } from "./scene-drawings.ts";
import { lastElection, lastMoment, lastWonAt, rumor, type Scene } from "./scenes.ts";

/** The duration of a replay. */
export const playMs = 9_000;
const linesShown = 7;

/** Whether the user wants no animations. */
export const isStill = (): boolean => matchMedia("(prefers-reduced-motion: reduce)").matches;

/** Replays the messages of a short time in slow motion. Draws its own frames, without redrawing the whole page. */
class Replay {
  readonly element: HTMLElement = document.createElement("div");
  #view: View | undefined;
  #scene: Scene | undefined;
  #share = 1;
  #lastFrame: number | undefined;
  #chosen: Message | undefined;
  /** How the scene was found. */
  #find: (view: View) => Promise<Scene> = lastElection;
  #wonAt = -1;

  show(view: View): HTMLElement {
    const isFirst = this.#view === undefined;
    this.#view = view;
    if (isFirst) this.#draw();
    const wonAt = lastWonAt(view);
    if (wonAt > this.#wonAt) {
      this.#wonAt = wonAt;
      void this.#followElection(view);
    }
    return this.element;
  }

  /** Plays the last election. */
  playElection(): Promise<void> {
    return this.#open(lastElection)();
  }

  /** Shows a new election, unless the user has chosen another kind of scene. */
  async #followElection(view: View): Promise<void> {
    const scene = await lastElection(view).catch(() => undefined);
    if (scene === undefined || this.#find !== lastElection) return;
    this.#scene = scene;
    this.#chosen = undefined;
    this.#draw();
  }

  readonly #open = (find: (view: View) => Promise<Scene>) => () =>
    attempt(async () => {
      this.#scene = await find(this.#view!);
      this.#find = find;
      this.#chosen = undefined;
      this.#share = isStill() ? 1 : 0;
      if (isStill()) this.#draw();
      else this.#play();
    });

  #play(): void {
    if (this.#share >= 1) this.#share = 0;
    this.#lastFrame = performance.now();
    requestAnimationFrame(this.#frame);
  }

  readonly #frame = (now: number): void => {
    if (this.#lastFrame === undefined) return;
    this.#share = Math.min(1, this.#share + Math.max(0, now - this.#lastFrame) / playMs);
    this.#lastFrame = this.#share < 1 ? now : undefined;
    this.#draw();
    if (this.#lastFrame !== undefined) requestAnimationFrame(this.#frame);
  };

  #pause(): void {
    this.#lastFrame = undefined;
    this.#draw();
  }

  #draw(): void {
    const scene = this.#scene;
    render(
      html`<div class="scenes">
          <button type="button" @click=${this.#open(lastElection)}>The last election</button>
          <button type="button" @click=${this.#open(lastMoment)}>The last messages</button>
          <button type="button" @click=${this.#open(rumor)}>Start a rumor</button>
        </div>
        ${scene ? this.#scenePlayer(scene) : nothing}`,
      this.element,
    );
  }

  #scenePlayer(scene: Scene): TemplateResult {
    const at = scene.from + this.#share * (scene.to - scene.from);
    const isPlaying = this.#lastFrame !== undefined;
    const move = ({ target }: Event): void => {
      this.#share = (target as HTMLInputElement).valueAsNumber;
      this.#pause();
    };
    const choose = (message: Message): void => {
      this.#chosen = this.#chosen === message ? undefined : message;
      this.#draw();
    };
    const lengthMs = scene.to - scene.from;
    return html`<p class="reel">
        <strong>${scene.title}:</strong> ${count(scene.messages.length, "message")} in ${lengthMs.toFixed(lengthMs < 20 ? 1 : 0)} ms
        <button type="button" @click=${() => (isPlaying ? this.#pause() : this.#play())}>${isPlaying ? "Pause" : "Play"}</button>
        <input type="range" min="0" max="1" step="any" .value=${String(this.#share)} aria-label="the moment that is shown" @input=${move} />
      </p>
      <div class="replay">
        ${stageOf(scene, at)}
        <div>${diagramOf(scene, at, this.#chosen, choose)}</div>
      </div>
      ${this.#words(scene, at)}`;
  }

  /** Describes the latest messages up to this moment as text. */
  #words({ messages, from }: Scene, at: number): TemplateResult {
    const said = messages.filter(({ sentAt }) => sentAt <= at).slice(-linesShown);
    return html`<ol class="events said">
      ${said.map(
        (one) =>
          html`<li><time>${(one.sentAt - from).toFixed(1)} ms</time> <span><b>${one.from}</b> to <b>${one.to}</b>: ${one.what}${one.arrivedAt === undefined ? ` (${arrivalWords(one)})` : ""}</span></li>`,
      )}
    </ol>`;
  }
}

export const replay: Replay = new Replay();
