import type { NodeId } from "@coterie/host";

/** What every process of the bench knows. */
export interface Start {
  readonly id: NodeId;
  readonly directory: string;
  readonly addresses: Readonly<Record<NodeId, string>>;
  readonly voters: readonly NodeId[];
  readonly groups: number;
}

export const kinds = ["put", "get", "range of 100", "transaction", "watch"] as const;
/** `beneath`: as much is put into the replicated log alone, whose state machine is a map. */
export type Kind = (typeof kinds)[number] | "beneath";

export type Order =
  | { readonly do: "fill" | "sizes" | "leader" }
  | { readonly do: "load"; readonly kind: Kind; readonly clients: number; readonly durationMs: number };

export const value: string = "x".repeat(100);
export const keysMax = 50_000;
export const watchersMax = 100;

export function nameOf(n: number): string {
  return `key/${String(n).padStart(6, "0")}`;
}

/** One after the other far apart, so that they are in all groups. */
export function keyOf(n: number): string {
  return nameOf((n * 7_919) % keysMax);
}

/** A hundred keys that one transaction puts, while others put others. */
export function batchOf(n: number): string[] {
  return Array.from({ length: 100 }, (_, i) => nameOf((n % 64) * 100 + i));
}

// --- Nodes that come and go ------------------------------------------------------------------------------------------

export interface GrowStart extends Start {
  readonly keys: number;
}

export type GrowOrder =
  | { readonly do: "fill" | "forget" | "rest" | "waits" | "holds" }
  | { readonly do: "use"; readonly clients: number; readonly pauseMs: number }
  | { readonly do: "members"; readonly members: readonly NodeId[] };

export interface Waits {
  /** The number of a key, and milliseconds. */
  readonly waits: readonly (readonly [number, number])[];
  /** What calls failed with, and how often. */
  readonly failed: readonly (readonly [string, number])[];
  readonly longestTurn: number;
}

export type Holds = readonly (number | null)[];

export function grownKey(n: number): string {
  return `key/${String(n).padStart(7, "0")}`;
}
