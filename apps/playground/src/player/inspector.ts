// Shows the node or the message that the reader has opened.
import { html, nothing, type TemplateResult } from "lit-html";
import { isInTransit, type Message } from "../recording.ts";
import { isChosen, outageOf, type Sight, timerOf, titleOf } from "./sight.ts";

const listedMax = 12;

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

function drawNode(sight: Sight, id: string): TemplateResult {
  const { frame, recording, at } = sight;
  const look = frame.looks[id];
  const outage = outageOf(sight, id);
  const timer = timerOf(sight, id);
  const own = recording.marks.filter((mark) => mark.node === id && mark.at <= at).slice(-listedMax);
  const text = look
    ? pretty(look.state)
    : own.map((mark) => `${sight.timeOf(mark.at)}  ${mark.text}`).join("\n");
  return html`<h2>Node ${id} <span class="quiet">${outage ?? look?.role}</span></h2>
    ${timer ? html`<p class="quiet">Its ${timer.name} expires in ${(timer.leftMs / 1_000).toFixed(1)} s.</p>` : nothing}
    <h3>${look ? (outage === "down" ? "Its state before the crash" : "Its state") : "Its last events"}</h3>
    <pre tabindex="0">${text || "None so far."}</pre>`;
}

function drawMessage(sight: Sight, message: Message): TemplateResult {
  const { at, timeOf } = sight;
  const { from, to, what, sentAt, endAt, reach, held, isDropped } = message;
  const isUnderWay = isInTransit(message, at);
  const isDelayed = held !== undefined && held[0] <= at;
  const ending = reach === 1 ? `arrived at ${timeOf(endAt)}` : isDropped ? "dropped" : "not received";
  const fate = at < sentAt ? "not sent yet" : isUnderWay ? (isDelayed ? "delayed" : "in transit") : ending;
  return html`<h2>Message ${from} → ${to} <span class="quiet">${fate}</span></h2>
    <p>${what} <span class="quiet">(${message.topic}, sent at ${timeOf(sentAt)})</span></p>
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
          <button type="button" class=${sight.colourOf(message.topic)} aria-pressed=${isChosen(sight, message)} @click=${(event: Event) => sight.choose({ message: message.id }, event)}>${titleOf(message)}</button>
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
      ${latest.map(({ at, node, kind, text }) => html`<li class=${kind}><time>${timeOf(at)}</time><span><b>${node}</b> ${text}</span></li>`)}
    </ol>`;
}
