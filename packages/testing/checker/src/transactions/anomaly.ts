/** Isolation levels, strongest first. */
export const isolationLevels = [
  "strict-serializable",
  "serializable",
  "snapshot-isolation",
  "read-committed",
  "read-uncommitted",
] as const;

/** An isolation level. Each level forbids all anomalies that weaker levels forbid. */
export type IsolationLevel = (typeof isolationLevels)[number];

/** The name of an anomaly. */
export type AnomalyKind =
  /** A read returned a value that was never written. */
  | "garbage-read"
  /** A read returned an element twice. */
  | "duplicate-elements"
  /** Two reads of a list cannot both be prefixes of one order of appends. */
  | "incompatible-order"
  /** The reads and writes of a register imply a cyclic order of its versions. */
  | "cyclic-versions"
  /** Dirty write: a cycle of write dependencies. */
  | "G0"
  /** Aborted read: a committed transaction read a write of an aborted one. */
  | "G1a"
  /** Intermediate read: a transaction read a value that its writer later overwrote in the same transaction. */
  | "G1b"
  /** Circular information flow: a cycle of write and read dependencies. */
  | "G1c"
  /** A committed write depends on an aborted one. */
  | "dirty-update"
  /** A transaction's read contradicts its own earlier reads or writes. */
  | "internal"
  /** Two transactions read the same version of a key and both overwrote it. */
  | "lost-update"
  /** Read skew: a cycle with one anti-dependency. */
  | "G-single"
  /** A cycle with several anti-dependencies, none of them adjacent. */
  | "G-nonadjacent"
  /** Write skew: a cycle with adjacent anti-dependencies. */
  | "G2-item"
  /** Like G0, including real-time order. */
  | "G0-realtime"
  /** Like G1c, including real-time order. */
  | "G1c-realtime"
  /** Like G-single, including real-time order: a stale read. */
  | "G-single-realtime"
  /** Like G2-item, including real-time order. */
  | "G2-item-realtime";

/**
 * The weakest level that forbids each anomaly (Adya 1999 for the G names; Berenson et al. 1995 for the lost
 * update; Cerone and Gotsman 2016 for G-nonadjacent; Alvaro and Kingsbury 2020 for the rest).
 */
export const anomalyLevels: Readonly<Record<AnomalyKind, IsolationLevel>> = {
  "garbage-read": "read-uncommitted",
  "duplicate-elements": "read-uncommitted",
  "incompatible-order": "read-uncommitted",
  "cyclic-versions": "read-uncommitted",
  G0: "read-uncommitted",
  G1a: "read-committed",
  G1b: "read-committed",
  G1c: "read-committed",
  "dirty-update": "read-committed",
  internal: "snapshot-isolation",
  "lost-update": "snapshot-isolation",
  "G-single": "snapshot-isolation",
  "G-nonadjacent": "snapshot-isolation",
  "G2-item": "serializable",
  "G0-realtime": "strict-serializable",
  "G1c-realtime": "strict-serializable",
  "G-single-realtime": "strict-serializable",
  "G2-item-realtime": "strict-serializable",
};

/** A violation of an isolation level. */
export interface Anomaly {
  readonly kind: AnomalyKind;
  /** The weakest level that forbids the anomaly. All stronger levels forbid it too. */
  readonly violates: IsolationLevel;
  /** Indexes of the transactions involved. For a cycle, in the order of the cycle. */
  readonly transactions: readonly number[];
  /** A description of what happened. */
  readonly story: string;
}

/** Collects anomalies, up to `perKindMax` of each kind. */
export class Findings {
  readonly anomalies: Anomaly[] = [];
  readonly counts: Map<AnomalyKind, number> = new Map();
  readonly #perKindMax: number;

  constructor(perKindMax: number) {
    this.#perKindMax = perKindMax;
  }

  /** Calls `describe` only if the anomaly is kept. */
  add(kind: AnomalyKind, transactions: readonly number[], describe: () => string): void {
    const count = (this.counts.get(kind) ?? 0) + 1;
    this.counts.set(kind, count);
    if (count > this.#perKindMax) return;
    this.anomalies.push({ kind, violates: anomalyLevels[kind], transactions, story: describe() });
  }

  /** Returns the levels that no anomaly violates, strongest first. */
  levelsLeft(): IsolationLevel[] {
    let left = 0;
    for (const kind of this.counts.keys())
      left = Math.max(left, isolationLevels.indexOf(anomalyLevels[kind]) + 1);
    return isolationLevels.slice(left);
  }
}
