import { counted } from "../format.ts";
import { type Html, html } from "../html.ts";
import type { PictureNode } from "../panel.ts";

const [width, height] = [300, 250];
const [ringRadius, nodeRadius] = [92, 29];
/** More circles do not fit on the ring. */
const nodesMax = 9;
const nameMax = 8;

/** Names in a cluster mostly differ at their end. */
const shortName = (id: string): string => (id.length > nameMax ? `…${id.slice(1 - nameMax)}` : id);

/** Draws the nodes on a ring, with a line from the leader to each other node. */
export function renderPicture(all: readonly PictureNode[]): Html {
  const rank = ({ role, isAway }: PictureNode): number => (role !== "spare" ? 0 : isAway ? 1 : 2);
  const important = new Set(all.toSorted((a, b) => rank(a) - rank(b)).slice(0, nodesMax));
  const radius = important.size === 1 ? 0 : ringRadius;
  // A triangle is moved down, so that it is in the middle of the picture.
  const middle = height / 2 + (important.size === 3 ? radius / 4 : 0);
  const nodes = all
    .filter((node) => important.has(node))
    .map((node, i) => {
      const angle = (2 * Math.PI * i) / important.size - (important.size === 2 ? Math.PI / 2 : 0);
      const [x, y] = [width / 2 + 1.15 * radius * Math.sin(angle), middle - radius * Math.cos(angle)];
      return { ...node, x: Math.round(x), y: Math.round(y), state: node.isAway ? "away" : node.role };
    });
  const leader = nodes.find(({ role }) => role === "leader");
  const lines = nodes.map(
    ({ x, y, state }) =>
      leader && html`<line class="${state}" x1="${leader.x}" y1="${leader.y}" x2="${x}" y2="${y}"/>`,
  );
  const circles = nodes.map(
    ({ id, x, y, role, state, isAway }) =>
      html`<g class="${state}" transform="translate(${x} ${y})"><title>${id}: ${role}</title><circle r="${nodeRadius}"/><text${id.length > 5 && html` class="long"`}>${shortName(id)}</text><text class="role" y="13">${isAway ? "down" : role}</text></g>`,
  );
  const rest = all.length - nodes.length;
  const more =
    rest > 0 &&
    html`<text class="role more" x="${width}" y="${height - 2}">and ${counted(rest, "spare")}</text>`;
  const words = nodes.map(({ id, role, isAway }) => `${id} ${role}${isAway ? ", down" : ""}`).join("; ");
  return html`<svg viewBox="0 0 ${width} ${height}" role="img" aria-label="Members: ${words}">${lines}${circles}${more}</svg>`;
}
