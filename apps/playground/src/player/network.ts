// Shows the nodes and messages of a recording with the drawings of the demo's page.
import { diagram, type Line } from "@coterie/demo/drawing/diagram.ts";
import { type Edge, type Flight, type StageNode, stage } from "@coterie/demo/drawing/stage.ts";
import { html, nothing, type TemplateResult } from "lit-html";
import { guard } from "lit-html/directives/guard.js";
import { type Group, linkOf, type Message, progressOf } from "../recording.ts";
import { apart } from "./apart.ts";
import { faultsOf } from "./faults.ts";
import { isChosen, outageOf, type Sight, timerName, timerOf, titleOf } from "./sight.ts";

/** A larger group shows only the links that are cut. */
const linkedMax = 8;
/** A lost message stays visible for this long. */
const fadeMs = 350;
/** With more nodes on a page, each is smaller than a finger. */
const tappableMax = 16;
const fingerPx = 32;

/** Gives a tap to the nearest node, even if it has hit one of the messages around that node. */
const tapNearest = {
  capture: true,
  handleEvent(event: MouseEvent): void {
    if (!matchMedia("(pointer: coarse)").matches || (event.target as Element).closest(".node")) return;
    const [nearest] = Array.from((event.currentTarget as Element).querySelectorAll(".halo"), (halo) => {
      const { x, y, width, height } = halo.getBoundingClientRect();
      return { halo, px: Math.hypot(x + width / 2 - event.clientX, y + height / 2 - event.clientY) };
    }).sort((a, b) => a.px - b.px);
    if (nearest!.px > fingerPx) return;
    event.stopPropagation();
    nearest!.halo.dispatchEvent(new MouseEvent("click", { bubbles: true }));
  },
};

function nodeOf(sight: Sight, id: string, share: number | undefined): StageNode {
  const { tone = "", isHollow, role, note } = sight.frame.looks[id] ?? {};
  const outage = outageOf(sight, id);
  const isOpen = "node" in sight.choice && sight.choice.node === id;
  const span = faultsOf(sight).findLast(({ node }) => node === id);
  const fault = span && (span.label ?? "fault");
  return {
    id,
    share,
    fault,
    timer: timerOf(sight, id)?.left,
    isExpanded: sight.controls && isOpen && sight.isMenuOpen,
    role: outage ?? role,
    note: outage ? undefined : note,
    looks: `${outage ?? `${tone} ${tone === "lead" ? "leads" : ""} ${isHollow ? "hollow" : ""}`} ${isOpen ? "chosen" : ""}`,
    title: [id, outage ?? role, fault].filter(Boolean).join(", "),
    choose: (event) => sight.choose({ node: id }, event),
  };
}

function linksOf({ frame, controls }: Sight, nodes: readonly string[]): Edge[] {
  return nodes.flatMap((from, i) =>
    nodes.slice(i + 1).flatMap((to) => {
      const isCut = frame.cuts.includes(linkOf(from, to));
      if (!isCut && nodes.length > linkedMax) return [];
      const verb = isCut ? "heal" : "cut";
      const looks = `${isCut ? "broken" : ""} ${controls ? "active" : ""}`;
      const title = controls ? `Click to ${verb} the link between ${from} and ${to}` : "";
      return [{ from, to, looks, title, choose: () => controls?.act(verb, from, to) }];
    }),
  );
}

function looksOf(sight: Sight, message: Message): string {
  const isLost = message.reach < 1 && message.endAt <= sight.at;
  return `${sight.colourOf(message.topic)} ${isLost ? "lost" : ""} ${isChosen(sight, message) ? "same" : ""}`;
}

/** The dots of a group. Messages that travel together are drawn one behind the other, so that the reader can open each. */
function flightsOf(sight: Sight, nodes: readonly string[]): Flight[] {
  const { recording, at } = sight;
  const shown = recording.messages
    .filter(
      ({ from, sentAt, endAt, reach }) =>
        sentAt <= at && at < endAt + (reach < 1 ? fadeMs : 0) && nodes.includes(from),
    )
    .sort((a, b) => progressOf(a, at) - progressOf(b, at) || b.endAt - a.endAt);
  return shown.map((message) => {
    const { from, to } = message;
    const together = shown.filter((other) => other.from === from && other.to === to);
    // The links between neighbours in a large ring are short, so a dot covers more of them.
    const distance = Math.abs(nodes.indexOf(from) - nodes.indexOf(to));
    const isShort = nodes.length > 4 && (distance === 1 || distance === nodes.length - 1);
    const wanted = together.map((other) => progressOf(other, at));
    return {
      from,
      to,
      done: apart(wanted, isShort ? 0.4 : 0.2)[together.indexOf(message)]!,
      looks: `${looksOf(sight, message)} ${together.length > 1 ? "crowded" : ""}`,
      title: titleOf(message),
      choose: (event: Event) => sight.choose({ message: message.id }, event),
    };
  });
}

function drawGroup(sight: Sight, { title, nodes, shares }: Group): TemplateResult {
  const { frame } = sight;
  return html`<figure class="${nodes.length === 3 ? "triangle" : ""} ${sight.controls ? "" : "saved"}" @click=${sight.recording.groups.flatMap((group) => group.nodes).length > tappableMax ? tapNearest : nothing}>
    ${title ? html`<figcaption>${title}</figcaption>` : nothing}
    ${stage({
      title: title ?? "The nodes",
      nodes: nodes.map((id, i) => nodeOf(sight, id, shares?.[i])),
      links: linksOf(sight, nodes),
      flights: flightsOf(sight, nodes),
      arrows: (frame.arrows ?? []).map((arrow) => ({ ...arrow, looks: "" })),
      ...(frame.ticks && { ticks: frame.ticks }),
    })}
  </figure>`;
}

export function stages(sight: Sight): TemplateResult {
  const { groups } = sight.recording;
  return html`<div class="stages of-${groups.length}">${groups.map((group) => drawGroup(sight, group))}</div>`;
}

/** Tells the reader how to read and use the picture. */
export function legend({ recording }: Sight): TemplateResult {
  const explainArc = (): string => {
    const timer = recording.frames
      .flatMap(({ looks }) => Object.values(looks))
      .find((look) => look.timer)?.timer;
    return timer ? `An arc shows a node's ${timerName(timer)}.` : "";
  };
  return html`<p class="quiet">Click a node or a message to act. ${guard([recording], explainArc)}</p>`;
}

/** The time diagram of the last `windowMs`. */
export function history(sight: Sight, windowMs: number): TemplateResult {
  const { recording, at } = sight;
  const from = Math.max(recording.from - 0.04 * windowMs, at - 0.92 * windowMs);
  const ids = recording.groups.flatMap(({ nodes }) => nodes);
  const lineOf = (message: Message): Line => ({
    from: message.from,
    to: message.to,
    sentAt: message.sentAt,
    endAt: Math.min(at, message.endAt),
    reach: progressOf(message, at),
    isLost: message.reach < 1 && message.endAt <= at,
    looks: looksOf(sight, message),
    title: titleOf(message),
    choose: (event: Event) => sight.choose({ message: message.id }, event),
  });
  return diagram({
    title: "Time diagram",
    from,
    to: from + windowMs,
    at,
    rowHeight: ids.length > 8 ? 26 : ids.length > 5 ? 34 : 46,
    lanes: ids.map((id) => ({
      id,
      looks: sight.frame.looks[id]?.tone === "lead" && !outageOf(sight, id) ? "leader" : "",
    })),
    lines: recording.messages.filter(({ sentAt, endAt }) => sentAt < at && endAt > from).map(lineOf),
    spans: recording.spans
      .filter((span) => span.from <= at && span.to > from)
      .map((span) => ({ ...span, to: Math.min(at, span.to), looks: span.kind })),
    marks: recording.marks.flatMap(({ node, kind, ...mark }) =>
      node !== undefined && mark.at >= from && mark.at <= at ? [{ ...mark, node, looks: kind }] : [],
    ),
  });
}
