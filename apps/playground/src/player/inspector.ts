// Shows the node or the message that the reader has opened, with the actions for it.
import { html, nothing, type TemplateResult } from "lit-html";
import { isInTransit, linkOf, type Message } from "../recording.ts";
import { type Controls, isChosen, outageOf, type Sight, titleOf } from "./sight.ts";

const listedMax = 12;
const peersShownMax = 6;

/** JSON with one line for each field. Parts that are short stay on one line. */
function pretty(value: unknown, indent = ""): string {
  const flat = JSON.stringify(value, undefined, 1).replaceAll(/\n */g, " ");
  if (typeof value !== "object" || value === null || (indent !== "" && flat.length + indent.length < 44))
    return flat;
  const inner = `${indent}  `;
  const isList = Array.isArray(value);
  const lines = Object.entries(value).map(
    ([key, part]) => `${inner}${isList ? "" : `${key}: `}${pretty(part, inner)}`,
  );
  return lines.length === 0
    ? flat
    : `${isList ? "[" : "{"}\n${lines.join(",\n")}\n${indent}${isList ? "]" : "}"}`;
}

/** A suite may describe its messages in any way, and long ones are cut off. */
function decoded(body: string): string {
  try {
    return pretty(JSON.parse(body));
  } catch {
    return body;
  }
}

/** The button stays focusable while it is off, so that the keyboard does not lose its place. */
export const button = (label: string, act: () => void, isOff = false): TemplateResult =>
  html`<button type="button" aria-disabled=${isOff} @click=${() => isOff || act()}>${label}</button>`;

function nodeActions(sight: Sight, { commands, act }: Controls, id: string): TemplateResult {
  const isDown = outageOf(sight, id) === "down";
  const peers = sight.recording.groups
    .find(({ nodes }) => nodes.includes(id))!
    .nodes.filter((one) => one !== id);
  const isCut = (peer: string): boolean => sight.frame.cuts.includes(linkOf(id, peer));
  const own = commands.filter(({ nodes, isJoint }) => !isJoint && (nodes?.includes(id) ?? true));
  return html`<div class="buttons own">${own.map(({ verb, label }) => button(label, () => act(verb, id), isDown))}</div>
    <div class="buttons">
      ${button(isDown ? "Restart" : "Crash", () => act(isDown ? "restart" : "crash", id))}
      ${button("Cut all links", () => act("cut", id), peers.every(isCut))}
      ${button("Heal all links", () => act("heal", id), !peers.some(isCut))}
    </div>
    <details ?open=${peers.length <= peersShownMax}>
      <summary class="quiet">Cut or heal one link</summary>
      <div class="buttons peers">
      ${peers.map((peer) => {
        const verb = isCut(peer) ? "heal" : "cut";
        return html`<button type="button" class=${verb} aria-label="${verb} the link to ${peer}" @click=${() => act(verb, id, peer)}>${peer}</button>`;
      })}
      </div>
    </details>`;
}

function drawNode(sight: Sight, id: string): TemplateResult {
  const { controls, frame, recording, at } = sight;
  const look = frame.looks[id];
  const outage = outageOf(sight, id);
  const own = recording.marks.filter((mark) => mark.node === id && mark.at <= at).slice(-listedMax);
  const text = look
    ? pretty(look.state)
    : own.map((mark) => `${sight.timeOf(mark.at)}  ${mark.text}`).join("\n");
  return html`<h2>Node ${id} <span class="quiet">${outage ?? look?.role}</span></h2>
    ${controls ? nodeActions(sight, controls, id) : nothing}
    <h3>${look ? (outage ? "Its state before the crash" : "Its state") : "Its last events"}</h3>
    <pre tabindex="0">${text || "None so far."}</pre>`;
}

function drawMessage(sight: Sight, message: Message): TemplateResult {
  const { at, controls, timeOf } = sight;
  const { id, from, to, what, sentAt, endAt, reach, held, isDropped } = message;
  const isUnderWay = isInTransit(message, at);
  const isDelayed = held !== undefined && held[0] <= at;
  const ending = reach === 1 ? `arrived at ${timeOf(endAt)}` : isDropped ? "dropped" : "not received";
  const fate = at < sentAt ? "not sent yet" : isUnderWay ? (isDelayed ? "delayed" : "in transit") : ending;
  return html`<h2>Message ${from} → ${to} <span class="quiet">${fate}</span></h2>
    <p>${what} <span class="quiet">(${message.topic}, sent at ${timeOf(sentAt)})</span></p>
    ${
      controls
        ? html`<div class="buttons">
            ${button("Drop", () => controls.act("drop", String(id)), !isUnderWay)}
            ${button("Delay by 5 s", () => controls.act("delay", String(id)), !isUnderWay || isDelayed)}
          </div>`
        : nothing
    }
    <pre tabindex="0">${decoded(message.body)}</pre>`;
}

export function inspector(sight: Sight): TemplateResult {
  const { choice, recording } = sight;
  if ("node" in choice) return drawNode(sight, choice.node);
  const message = recording.messages.find(({ id }) => id === choice.message);
  return message ? drawMessage(sight, message) : html`<p class="quiet">Open a node or a message.</p>`;
}

/** The messages in transit as buttons, which the keyboard can reach. */
export function transit(sight: Sight): TemplateResult {
  const all = sight.recording.messages.filter((message) => isInTransit(message, sight.at));
  return html`<h2>In transit <span class="quiet">${all.length}</span></h2>
    <ul class="transit">
      ${all.slice(0, 100).map(
        (message) => html`<li>
          <button type="button" class=${sight.colourOf(message.topic)} aria-pressed=${isChosen(sight, message)} @click=${() => sight.choose({ message: message.id })}>${titleOf(message)}</button>
        </li>`,
      )}
    </ul>`;
}

export function events({ recording, at, timeOf }: Sight): TemplateResult {
  const latest = recording.marks
    .filter((mark) => mark.at <= at)
    .slice(-50)
    .reverse();
  return html`<h2>Events <span class="quiet">newest first</span></h2>
    <ol class="events" tabindex="0" aria-label="Events">
      ${latest.map(({ at, node, text }) => html`<li><time>${timeOf(at)}</time><span><b>${node}</b> ${text}</span></li>`)}
    </ol>`;
}
