// Generates the drawings of the documentation: `node --conditions=@coterie/source simulation/drawings.ts`.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { seededRandom } from "@coterie/host";
import { identifierOf } from "../src/core/identifiers.ts";
import { KnownRing, placed } from "../src/core/known-ring.ts";
import { parentOf } from "../src/core/multicast/tree.ts";
import { IdealRing } from "../test/support/ideal.ts";
import { Topology, waxman } from "./topology.ts";

const style = `
svg{background:#fff;--ink:#24292f;--paper:#fff;--line:#8c959f;--way:#0969da;--worst:#cf222e}
@media(prefers-color-scheme:dark){svg{background:#0d1117;--ink:#e6edf3;--paper:#0d1117;--way:#58a6ff;--worst:#ff7b72}}
text{font:12px system-ui,sans-serif;fill:var(--ink);text-anchor:middle;stroke:var(--paper);stroke-width:3px;paint-order:stroke}
path,line{fill:none;stroke:var(--line);stroke-linecap:round}
circle{fill:var(--paper);stroke:var(--ink);stroke-width:1.5}
.finger{stroke-dasharray:3 4}.way{stroke:var(--way);stroke-width:2.5;marker-end:url(#head)}
.head,.member{fill:var(--way)}.worst{stroke:var(--worst)}.root{fill:var(--worst)}`;

const head =
  '<defs><marker id="head" viewBox="0 0 8 8" refX="14" refY="4" markerWidth="5" markerHeight="5" orient="auto"><path class="head" d="M0 0 8 4 0 8z"/></marker></defs>';

function svg(width: number, height: number, title: string, parts: readonly string[]): string {
  const size = `width="${width}" height="${height}" viewBox="0 0 ${width} ${height}"`;
  const begin = `<svg xmlns="http://www.w3.org/2000/svg" ${size} role="img">`;
  return [begin, `<title>${title}</title>`, `<style>${style}</style>`, head, ...parts, "</svg>", ""].join(
    "\n",
  );
}

/** Ten nodes on a circle of 64 places, with the fingers of one node and the path of a lookup. */
export function ringDrawing(): string {
  const places = [1, 8, 14, 21, 32, 38, 42, 48, 51, 56];
  const [from, key] = [8, 54];
  const ring = new IdealRing(places, 6, 1);
  const at = (id: number, radius: number): string => {
    const angle = (id / 64) * 2 * Math.PI;
    return `${(220 + radius * Math.sin(angle)).toFixed(1)} ${(220 - radius * Math.cos(angle)).toFixed(1)}`;
  };
  const point = (id: number, radius: number) => at(id, radius).split(" ") as [string, string];
  const chord = (one: number, other: number, kind: string): string =>
    `<path class="${kind}" d="M${at(one, 170)} Q220 220 ${at(other, 170)}"/>`;
  const { path, owner } = ring.lookup(key, from);
  const way = [...path, owner];
  const fingers = new Set([...ring.members.get(from)!.fingers].map(({ id }) => id));
  const text = (id: number, radius: number, label: string): string => {
    const [x, y] = point(id, radius);
    return `<text x="${x}" y="${Number(y) + 4}">${label}</text>`;
  };
  return svg(440, 440, `Node ${from} looks for ${key}, and asks ${path.slice(1).join(", then ")}`, [
    '<circle cx="220" cy="220" r="170"/>',
    ...[...fingers].map((finger) => chord(from, finger, "finger")),
    ...way.slice(1).map((id, i) => chord(way[i]!, id, "way")),
    ...places.map((id) => {
      const [x, y] = point(id, 170);
      return `<circle cx="${x}" cy="${y}" r="6"${way.includes(id) ? ' class="member"' : ""}/>${text(id, 195, `${id}`)}`;
    }),
    text(key, 140, `key ${key}`),
  ]);
}

/** A group's tree on a network. The width of a link is its stress, and the busiest link is marked. */
export function treeDrawing(): string {
  const random = seededRandom("tree");
  const network = new Topology();
  const routers = waxman(network, 40, random);
  const placeOf = new Map(routers.map(({ point, x, y }) => [point, [30 + 580 * x, 30 + 380 * y] as const]));
  const names = routers.map(({ point }) => `${point}`);
  const ring = KnownRing.of(names, 1);
  const members = names.filter((_, i) => i % 3 === 0);
  const group = identifierOf("group");
  const root = ring.successors(group, 1)[0]!.node;
  const tree = new Map<string, string>();
  for (const member of members)
    for (let at = member; at !== root && !tree.has(at); at = tree.get(at)!)
      tree.set(at, parentOf(placed(at), group, ring, (node) => network.delay(Number(at), Number(node)))!);
  const crossed = new Map<number, number>();
  for (const [child, parent] of tree)
    for (const link of network.path(Number(parent), Number(child)))
      crossed.set(link, (crossed.get(link) ?? 0) + 1);
  const worst = Math.max(...crossed.values());
  const links = network.links.map(([one, other], link) => {
    const [[x1, y1], [x2, y2]] = [placeOf.get(one)!, placeOf.get(other)!];
    const times = crossed.get(link) ?? 0;
    const ends = `x1="${x1.toFixed(1)}" y1="${y1.toFixed(1)}" x2="${x2.toFixed(1)}" y2="${y2.toFixed(1)}"`;
    const kind = times === worst ? ' class="worst"' : times === 0 ? ' class="finger"' : "";
    return `<line ${ends}${kind} stroke-width="${Math.max(0.7, 2 * times)}"><title>${times}</title></line>`;
  });
  const nodes = routers.map(({ point }) => {
    const [x, y] = placeOf.get(point)!;
    const name = `${point}`;
    const kind = name === root ? "root" : members.includes(name) ? "member" : "";
    return `<circle cx="${x.toFixed(1)}" cy="${y.toFixed(1)}" r="${name === root ? 8 : 5}" class="${kind}"/>`;
  });
  const title = `A tree of ${members.length} members on 40 nodes: its worst link carries each message ${worst} times`;
  return svg(640, 440, title, [...links, ...nodes]);
}

export const drawings: Readonly<Record<string, () => string>> = {
  "ring.svg": ringDrawing,
  "tree.svg": treeDrawing,
};

if (import.meta.main)
  for (const [name, draw] of Object.entries(drawings))
    writeFileSync(join(import.meta.dirname, "../docs", name), draw());
