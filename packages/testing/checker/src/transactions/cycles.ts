import type { AnomalyKind } from "./anomaly.ts";
import { stronglyConnected } from "./components.ts";
import { type Dependency, type DependencyGraph, type Edge, isAntiDependency } from "./graph.ts";

/** Consecutive edges that lead from a transaction back to itself. */
export type Cycle = readonly Edge[];

/** A type of cycle: the first edge has the kind `first`, and all other edges have a kind in `rest`. */
interface Shape {
  readonly kind: AnomalyKind;
  readonly first: Dependency;
  readonly rest: readonly Dependency[];
  /** Whether anti-dependencies may be adjacent. */
  readonly adjacent: boolean;
}

const SHAPES: readonly Shape[] = [
  { kind: "G0", first: "ww", rest: ["ww"], adjacent: true },
  { kind: "G1c", first: "wr", rest: ["ww", "wr"], adjacent: true },
  { kind: "G-single", first: "rw", rest: ["ww", "wr"], adjacent: true },
  { kind: "G-nonadjacent", first: "rw", rest: ["ww", "wr", "rw"], adjacent: false },
  { kind: "G2-item", first: "rw", rest: ["ww", "wr", "rw"], adjacent: true },
  { kind: "G0-realtime", first: "rt", rest: ["ww", "rt"], adjacent: true },
  { kind: "G1c-realtime", first: "wr", rest: ["ww", "wr", "rt"], adjacent: true },
  { kind: "G-single-realtime", first: "rw", rest: ["ww", "wr", "rt"], adjacent: true },
  { kind: "G2-item-realtime", first: "rw", rest: ["ww", "wr", "rw", "rt"], adjacent: true },
];

// Number of cycles to compare when looking for a short one.
const TRIES = 16;

export interface CycleSearch {
  readonly found: readonly { readonly kind: AnomalyKind; readonly cycle: Cycle }[];
  /** False if the search reached its limit. */
  readonly complete: boolean;
}

/**
 * Finds a short cycle of each shape. Searches the strongly connected components of the shape's edges, because these contain all
 * cycles. Visits at most `steps` edges.
 */
export function findCycles(graph: DependencyGraph, steps: number): CycleSearch {
  const finder = new CycleFinder(graph, steps);
  const found: { kind: AnomalyKind; cycle: Cycle }[] = [];
  for (const shape of SHAPES) {
    const kinds = new Set<Dependency>([shape.first, ...shape.rest]);
    const successors = (node: number): number[] =>
      graph.out[node]!.filter((edge) => kinds.has(edge.kind)).map((edge) => edge.to);
    for (const component of stronglyConnected(graph.out.length, successors)) {
      if (kinds.has("rt") && !hasRealTime(graph, component)) continue;
      const cycle = finder.shortest(shape, component);
      if (cycle) found.push({ kind: kindOf(cycle, shape.kind), cycle });
    }
  }
  return { found, complete: finder.stepsLeft > 0 };
}

/** Whether a component has real-time edges. Otherwise all of its cycles belong to shapes without real time. */
function hasRealTime(graph: DependencyGraph, component: readonly number[]): boolean {
  const inside = new Set(component);
  return component.some((node) => graph.out[node]!.some((edge) => edge.kind === "rt" && inside.has(edge.to)));
}

export function classify(cycle: Cycle): AnomalyKind {
  const missed = cycle.filter((edge) => edge.kind === "rw").length;
  const adjacent = cycle.some((edge, i) => isAntiDependency(edge) && isAntiDependency(cycle.at(i - 1)!));
  const realtime = cycle.some((edge) => edge.kind === "rt");
  if (missed === 0) {
    const read = cycle.some((edge) => edge.kind === "wr");
    return `${read ? "G1c" : "G0"}${realtime ? "-realtime" : ""}`;
  }
  if (missed === 1) return realtime ? "G-single-realtime" : "G-single";
  if (realtime) return "G2-item-realtime";
  return adjacent ? "G2-item" : "G-nonadjacent";
}

/**
 * Corrects the kind of a cycle. An anti-dependency does not count if its reader also wrote the key. In that case the other
 * write came after the reader's write (as in ww), or between its read and its write, which is a G-single by itself. So a cycle
 * with fewer than two counted anti-dependencies is a G-single.
 */
function kindOf(cycle: Cycle, shape: AnomalyKind): AnomalyKind {
  return shape === "G-nonadjacent" && cycle.filter(isAntiDependency).length < 2 ? "G-single" : shape;
}

/** A visited node, whether an anti-dependency led to it, and the path to it. */
interface Visit {
  readonly node: number;
  readonly missed: boolean;
  readonly edge: Edge;
  readonly from: Visit | undefined;
}

/** Breadth-first searches that share one step limit. */
class CycleFinder {
  stepsLeft: number;
  readonly #graph: DependencyGraph;

  constructor(graph: DependencyGraph, steps: number) {
    this.#graph = graph;
    this.stepsLeft = steps;
  }

  /** Returns the shortest of the first few cycles of a shape in a component. */
  shortest(shape: Shape, component: readonly number[]): Cycle | undefined {
    const inside = new Set(component);
    let best: Cycle | undefined;
    let tries = 0;
    for (const node of component) {
      for (const edge of this.#graph.out[node]!) {
        if (edge.kind !== shape.first || this.#isJunction(node) || !inside.has(edge.to)) continue;
        const cycle = this.#close(edge, shape, inside);
        if (!cycle || classify(cycle) !== shape.kind) continue;
        if (!best || cycle.length < best.length) best = cycle;
        if (best.length === 2 || ++tries >= TRIES) return best;
      }
    }
    return best;
  }

  /** Finds a shortest path from the end of an edge back to its start. */
  #close(first: Edge, shape: Shape, inside: ReadonlySet<number>): Cycle | undefined {
    const target = first.from;
    const seen = new Set<number>();
    let wave: Visit[] = [{ node: first.to, missed: isAntiDependency(first), edge: first, from: undefined }];
    while (wave.length > 0) {
      const next: Visit[] = [];
      for (const visit of wave) {
        for (const edge of this.#graph.out[visit.node]!) {
          if (--this.stepsLeft <= 0) return undefined;
          const through = this.#isJunction(visit.node);
          if (!inside.has(edge.to) || !(through || shape.rest.includes(edge.kind))) continue;
          // A path from a transaction through a junction back to the same transaction is not a dependency.
          if (through && visit.edge.from === edge.to) continue;
          if (!shape.adjacent && !through && visit.missed && isAntiDependency(edge)) continue;
          const missed = through ? visit.missed : isAntiDependency(edge);
          const reached: Visit = { node: edge.to, missed, edge, from: visit };
          if (edge.to === target) {
            if (!shape.adjacent && missed && isAntiDependency(first)) continue;
            return this.#cycleTo(reached);
          }
          const place = edge.to * 2 + (missed ? 1 : 0);
          if (seen.has(place)) continue;
          seen.add(place);
          next.push(reached);
        }
      }
      wave = next;
    }
    return undefined;
  }

  /** Returns the path to a node without junctions; undefined if it contains a transaction twice. */
  #cycleTo(last: Visit): Cycle | undefined {
    const edges: Edge[] = [];
    for (let visit: Visit | undefined = last; visit; visit = visit.from) edges.push(visit.edge);
    edges.reverse();
    const cycle: Edge[] = [];
    for (const edge of edges)
      if (!this.#isJunction(edge.from)) cycle.push(edge);
      else cycle.push({ ...cycle.pop()!, to: edge.to, after: edge.after });
    return new Set(cycle.map((edge) => edge.from)).size === cycle.length ? cycle : undefined;
  }

  #isJunction(node: number): boolean {
    return node >= this.#graph.transactions;
  }
}
