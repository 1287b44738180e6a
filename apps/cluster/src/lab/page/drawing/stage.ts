import { html, nothing, svg, type TemplateResult } from "lit-html";
import { onCircle, type Place } from "./circle.ts";

/** Something that can be clicked, if it has `choose`. `looks` are CSS classes. */
interface Shape {
  readonly looks: string;
  /** The tooltip, and the name for screen readers. */
  readonly title?: string;
  readonly choose?: (event: Event) => void;
}

export interface StageNode extends Shape {
  readonly id: string;
  /** The position on the ring, from 0 to 1. By default the nodes are evenly spaced. */
  readonly share?: number | undefined;
  /** A word inside the node, and a few words next to it. */
  readonly role?: string | undefined;
  readonly note?: string | undefined;
  /** The fraction of a timer that is left, from 0 to 1. It is drawn as an arc around the node. */
  readonly timer?: number | undefined;
  /** One or two words about a fault of the node. */
  readonly fault?: string | undefined;
  /** Whether the node's menu is open. Undefined if it has none. */
  readonly isExpanded?: boolean | undefined;
}

/** A line between two nodes. */
export interface Edge extends Shape {
  readonly from: string;
  readonly to: string;
}

/** A message in transit. It is drawn as an arrowhead that points to its receiver. */
export interface Flight extends Edge {
  /** The fraction of the distance to the receiver that the message has covered, from 0 to 1. */
  readonly done: number;
}

export interface Stage {
  readonly title: string;
  readonly nodes: readonly StageNode[];
  readonly flights: readonly Flight[];
  /** Links of the network. A link with the class `broken` gets a cross. */
  readonly links?: readonly Edge[];
  readonly arrows?: readonly Edge[];
  /** Named positions on the ring. */
  readonly ticks?: readonly { readonly share: number; readonly label: string }[];
}

const size = 360;
const middle: Place = { x: size / 2, y: size / 2 };

function drawBadge(text: string, radius: number): TemplateResult {
  const width = 10 + 7 * text.length;
  return svg`<g class="node-fault" transform="translate(0 ${-0.8 * radius})">
    <rect x=${-width / 2} y="-9" width=${width} height="17" rx="8.5" /><text y="4">${text}</text>
  </g>`;
}

function drawNode(node: StageNode, { x, y }: Place, radius: number): TemplateResult {
  const { id, looks, title, role, note, timer, fault, isExpanded, choose } = node;
  const hasWords = radius >= 26;
  const arc = radius + (hasWords ? 4 : 3);
  const onKey = (event: KeyboardEvent): void => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    choose?.(event);
  };
  return svg`<g
    class="node ${looks} ${hasWords ? "" : "small"}"
    transform="translate(${x} ${y})"
    role=${choose ? "button" : nothing}
    tabindex=${choose ? 0 : nothing}
    aria-label=${title ?? nothing}
    aria-haspopup=${isExpanded === undefined ? nothing : "dialog"}
    aria-expanded=${isExpanded ?? nothing}
    @click=${choose}
    @keydown=${onKey}
  >
    <circle class="halo" r=${radius + (hasWords ? 8 : 3)} /><circle r=${radius} />
    ${timer === undefined ? nothing : svg`<path class="node-timer" d="M0 ${-arc}a${arc} ${arc} 0 0 1 0 ${2 * arc}a${arc} ${arc} 0 0 1 0 ${-2 * arc}" pathLength="1" stroke-dasharray="${timer} 1" />`}
    ${radius >= 15 ? svg`<text class="id" y=${hasWords ? (role ? 0 : 6) : 4}>${id}</text>` : nothing}
    ${hasWords && role ? svg`<text class="role" y="15">${role}</text>` : nothing}
    ${hasWords && note ? svg`<text class="term" y=${y < middle.y - 1 ? -radius - 13 : radius + 22}>${note}</text>` : nothing}
    ${fault ? drawBadge(hasWords ? fault : "!", radius) : nothing}
  </g>`;
}

/** Draws nodes in a ring, the links between them, and the messages in transit. */
export function stage({ title, nodes, flights, links = [], arrows = [], ticks }: Stage): TemplateResult {
  const ring = nodes.length > 8 ? 154 : 116;
  const radius = Math.min(nodes.length > 8 ? 17 : 34, (ring * 2.5) / nodes.length);
  const places = new Map(
    nodes.map(({ id, share }, i) => [id, onCircle(middle, ring, share ?? i / nodes.length)]),
  );
  /** A position between the borders of two nodes. `aside` moves it to the right, so that the two directions have a lane each. */
  const between = ({ from, to }: Edge, done: number, gap: number, aside = 0): Place => {
    const [a, b] = [places.get(from)!, places.get(to)!];
    const length = Math.hypot(b.x - a.x, b.y - a.y) || 1;
    const [x, y] = [(b.x - a.x) / length, (b.y - a.y) / length];
    const way = radius + gap + (length - 2 * (radius + gap)) * done;
    return { x: a.x + x * way - y * aside, y: a.y + y * way + x * aside };
  };
  const drawLink = (link: Edge): TemplateResult => {
    const [a, b, { x, y }] = [between(link, 0, 0), between(link, 1, 0), between(link, 0.5, 0)];
    return svg`<g class="link ${link.looks}" @click=${link.choose}>
      <title>${link.title}</title>
      <path class="reach" d="M${a.x} ${a.y}L${b.x} ${b.y}" /><line x1=${a.x} y1=${a.y} x2=${b.x} y2=${b.y} />
      ${link.looks.includes("broken") ? svg`<path class="break" d="M${x - 5} ${y - 5}l10 10m0 -10l-10 10" />` : nothing}
    </g>`;
  };
  const drawArrow = (arrow: Edge): TemplateResult => {
    const [a, tip] = [between(arrow, 0, 1), between(arrow, 1, 2)];
    const [left, right] = [between(arrow, 1, 10, -4), between(arrow, 1, 10, 4)];
    return svg`<path class="arrow ${arrow.looks}" d="M${a.x} ${a.y}L${tip.x} ${tip.y}M${left.x} ${left.y}L${tip.x} ${tip.y}L${right.x} ${right.y}" />`;
  };
  const drawFlight = (flight: Flight): TemplateResult => {
    const dot = Math.min(6.5, radius / 3);
    const { x, y } = between(flight, flight.done, dot, dot);
    const [a, b] = [places.get(flight.from)!, places.get(flight.to)!];
    const degrees = (Math.atan2(b.y - a.y, b.x - a.x) * 180) / Math.PI;
    return svg`<g class="dot ${flight.looks}" transform="translate(${x} ${y})" @click=${flight.choose}>
      <title>${flight.title}</title><circle class="grip" r=${dot * 2.2} />
      <path d="M1.5 0L-1.2 1.05L-0.6 0L-1.2 -1.05Z" transform="rotate(${degrees}) scale(${dot})" />
    </g>`;
  };
  return html`<svg class="stage" viewBox="0 0 ${size} ${size}" role="group" aria-label=${title}>
    ${ticks ? svg`<circle class="track" cx=${middle.x} cy=${middle.y} r=${ring} />` : nothing}
    ${links.map(drawLink)}
    ${arrows.map(drawArrow)}
    ${ticks?.map(({ share, label }) => {
      const [a, b] = [onCircle(middle, ring, share), onCircle(middle, ring - 26, share)];
      const { x, y } = onCircle(middle, ring - 40, share);
      return svg`<g class="tick"><line x1=${a.x} y1=${a.y} x2=${b.x} y2=${b.y} /><text x=${x} y=${y + 4}>${label}</text></g>`;
    })}
    ${nodes.map((node) => drawNode(node, places.get(node.id)!, radius))}
    ${flights.map(drawFlight)}
  </svg>`;
}
