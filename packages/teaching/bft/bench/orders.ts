import type { Keys } from "../src/index.ts";

/** Instructions to a process of a measured group, and its replies. */
export type Order =
  | { readonly do: "host"; readonly ids: readonly string[]; readonly directory: string }
  | {
      readonly do: "join";
      readonly protocol: "bft" | "raft";
      readonly keys: Readonly<Record<string, Keys>>;
      readonly addresses: Readonly<Record<string, string>>;
    }
  | { readonly do: "load"; readonly clients: number; readonly durationMs: number }
  | { readonly do: "disk" };

export interface Load {
  readonly done: number;
  /** Latencies in milliseconds of the calls that are counted. */
  readonly waits: readonly number[];
  readonly processorMs: number;
}

export interface Disk {
  readonly syncs: number;
  readonly syncMs: number;
}

export type Answer = Load | Disk | { readonly addresses?: Readonly<Record<string, string>> };
