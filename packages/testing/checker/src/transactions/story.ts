import type { AnomalyKind } from "./anomaly.ts";
import type { Cycle } from "./cycles.ts";
import { type Edge, isAntiDependency } from "./graph.ts";

const TITLES: Partial<Record<AnomalyKind, string>> = {
  G0: "cycle of writes (dirty write)",
  G1c: "cycle of reads and writes (circular information flow)",
  "G-single": "cycle with one missed write (read skew)",
  "G-nonadjacent": "cycle with missed writes, none of them adjacent",
  "G2-item": "cycle with adjacent missed writes (write skew)",
  "G0-realtime": "writes contradict real time",
  "G1c-realtime": "reads and writes contradict real time",
  "G-single-realtime": "a read missed a write that ended before it began (stale read)",
  "G2-item-realtime": "missed writes contradict real time",
};

const LOST_UPDATE = "writes based on the same version, in any order (lost update)";

export function describeCycle(kind: AnomalyKind, cycle: Cycle): string {
  const names = cycle.map((edge) => name(edge.from));
  // If the reader also wrote the key, its missed write is described as an overwrite. So a story only contains adjacent missed
  // writes if the kind of anomaly has them.
  const several = cycle.filter((edge) => edge.kind === "rw").length > 1;
  const asWrites = several && (kind === "G-nonadjacent" || kind === "G-single");
  const lines = cycle.map((edge) => {
    const [dependency, why] =
      asWrites && edge.overwrote ? ["ww", explainOverwrite(edge)] : [edge.kind, reason(edge)];
    return `  ${name(edge.from)} < ${name(edge.to)} (${dependency}): ${why}`;
  });
  const title = asWrites && !cycle.some(isAntiDependency) ? LOST_UPDATE : TITLES[kind];
  return [
    `${kind}: ${title}, among ${names.join(", ")}`,
    ...lines,
    `  so ${names[0]} would have to come before itself`,
  ].join("\n");
}

export function name(transaction: number): string {
  return `T${transaction}`;
}

export function quote(value: unknown): string {
  return JSON.stringify(value);
}

/** Explains an edge whose transactions both wrote the key, after the first one had read the previous version. */
function explainOverwrite({ from, to, key, before, after }: Edge): string {
  const found = before === null || before === undefined ? "nothing" : quote(before);
  const wrote = after === undefined ? "wrote it" : `wrote ${quote(after)}`;
  return `${name(from)} found ${found} in ${quote(key)} and wrote it, and ${name(to)} ${wrote}, either after that write, or between the read and the write, which is read skew by itself`;
}

function reason(edge: Edge): string {
  const from = name(edge.from);
  const to = name(edge.to);
  const key = quote(edge.key);
  switch (edge.kind) {
    case "ww":
      return edge.before === null || edge.before === undefined
        ? `${to} wrote ${quote(edge.after)} to ${key} after what ${from} wrote`
        : `${from} wrote ${quote(edge.before)} to ${key}, and ${to} wrote ${quote(edge.after)} after it`;
    case "wr":
      return `${from} wrote ${quote(edge.after)} to ${key}, and ${to} read it`;
    case "rw":
      return edge.before === null || edge.before === undefined
        ? `${from} read ${key} before anything was written to it, and ${to} wrote ${quote(edge.after)}`
        : `${from} read ${key} when its latest value was ${quote(edge.before)}, and ${to} wrote ${quote(edge.after)} later`;
    case "rt":
      return `${from} ended before ${to} began`;
  }
}
