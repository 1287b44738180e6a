// The actions for a node or a message. They open next to it, so that the reader does not have to scroll.
import { html, nothing, type TemplateResult } from "lit-html";
import { isInTransit, linkOf, type Message } from "../recording.ts";
import { button } from "./inspector.ts";
import { type Controls, isChosen, outageOf, type Sight, titleOf } from "./sight.ts";

/** The menu's distance from its anchor and from the edges of the window, in pixels. */
const gap = 6;
/** One more pixel of distance from the anchor is as bad as this many hidden square pixels of the cluster. */
const distanceCost = 12;

function nodeActions(sight: Sight, { commands, act }: Controls, id: string): TemplateResult {
  const isDown = outageOf(sight, id) === "down";
  const peers = sight.recording.groups
    .find(({ nodes }) => nodes.includes(id))!
    .nodes.filter((one) => one !== id);
  const isCut = (peer: string): boolean => sight.frame.cuts.includes(linkOf(id, peer));
  const own = commands.filter(({ nodes, isJoint }) => !isDown && !isJoint && (nodes?.includes(id) ?? true));
  return html`<span class="own">${own.map(({ verb, label }) => button(label, () => act(verb, id)))}</span>
    ${button(isDown ? "Restart" : "Crash", () => act(isDown ? "restart" : "crash", id))}
    ${peers.every(isCut) ? nothing : button("Cut all links", () => act("cut", id))}
    ${peers.some(isCut) ? button("Heal all links", () => act("heal", id)) : nothing}
    <details>
      <summary class="quiet">Cut or heal one link</summary>
      <div class="buttons peers">
      ${peers.map((peer) => {
        const verb = isCut(peer) ? "heal" : "cut";
        return html`<button type="button" class=${verb} aria-label="${verb} the link to ${peer}" @click=${() => act(verb, id, peer)}>${peer}</button>`;
      })}
      </div>
    </details>`;
}

function messageActions({ at }: Sight, { act }: Controls, message: Message): TemplateResult {
  const { id, held } = message;
  const hasEnded = !isInTransit(message, at);
  return html`${button("Drop", () => act("drop", String(id)), hasEnded)}
    ${button("Delay by 5 s", () => act("delay", String(id)), hasEnded || (held !== undefined && held[0] <= at))}`;
}

export interface MenuControls extends Controls {
  close(): void;
  /** Scrolls to the node's state or the message's content. */
  inspect(): void;
}

export function menu(sight: Sight, controls: MenuControls): TemplateResult {
  const { choice, recording } = sight;
  const message = recording.messages.find((one) => isChosen(sight, one));
  const [title, actions] =
    "node" in choice
      ? [`Node ${choice.node}`, nodeActions(sight, controls, choice.node)]
      : [titleOf(message!), messageActions(sight, controls, message!)];
  return html`<div class="menu" role="dialog" aria-label=${title} tabindex="-1">
    <header>
      <b>${title}</b>
      ${button("Details", controls.inspect)}
      <button type="button" aria-label="Close" title="Close (Escape)" @click=${controls.close}>✕</button>
    </header>
    <div class="buttons">${actions}</div>
  </div>`;
}

/** Moves the menu to the side of its anchor at which it hides the least of the cluster. It stays in the window, above the dock. */
export function placeMenu(player: HTMLElement, anchor: Element): void {
  const element = player.querySelector<HTMLElement>(".menu")!;
  const { width, height } = element.getBoundingClientRect();
  const own = (anchor.querySelector(".halo") ?? anchor).getBoundingClientRect();
  const shapes = Array.from(player.querySelectorAll(".halo, .dot"), (shape) => shape.getBoundingClientRect());
  const xMax = document.documentElement.clientWidth - width - gap;
  const yMax = player.querySelector(".dock")!.getBoundingClientRect().top - height - gap;
  const xs = [own.left + (own.width - width) / 2, own.left, own.right - width];
  const ys = [own.top + (own.height - height) / 2, own.top, own.bottom - height];
  const tops = [own.top, Math.min(...shapes.map(({ top }) => top))].map((top) => top - gap - height);
  const bottoms = [own.bottom, Math.max(...shapes.map(({ bottom }) => bottom))].map((bottom) => bottom + gap);
  const places = [
    ...ys.flatMap((y) => [own.right + gap, own.left - gap - width].map((x) => ({ x, y }))),
    ...xs.flatMap((x) => [...bottoms, ...tops].map((y) => ({ x, y }))),
  ].map((wanted) => {
    const [x, y] = [Math.max(gap, Math.min(xMax, wanted.x)), Math.max(gap, Math.min(yMax, wanted.y))];
    const hiddenOf = ({ left, right, top, bottom }: DOMRect): number =>
      Math.max(0, Math.min(right, x + width) - Math.max(left, x)) *
      Math.max(0, Math.min(bottom, y + height) - Math.max(top, y));
    const distance = Math.max(gap, y - own.bottom, own.top - y - height);
    const cost = shapes.reduce((sum, shape) => sum + hiddenOf(shape), distance * distanceCost);
    return { x, y, ofAnchor: hiddenOf(own), cost };
  });
  const { x, y } = places.sort((a, b) => a.ofAnchor - b.ofAnchor || a.cost - b.cost)[0]!;
  element.style.left = `${x + scrollX}px`;
  element.style.top = `${y + scrollY}px`;
}
