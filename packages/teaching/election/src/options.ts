import { type Chosen, chooseOptions, OptionError, type OptionTable, refuseAsync } from "@coterie/options";
import type { NodeId } from "@coterie/ports";

/** Options of `createElection`. They must be the same on every node. Durations are in milliseconds. */
export interface ElectionOptions {
  /** The candidates, including this node, as a list or a function that returns the current list. */
  readonly nodes: readonly NodeId[] | (() => readonly NodeId[]);
  /**
   * With `bully`, the running node with the highest id is the leader, and takes over again when it comes back. With `ring`,
   * ids are passed around a ring, which takes fewer messages, and the leader keeps its role until it fails. Default: `bully`.
   */
  readonly algorithm?: "bully" | "ring";
  /** Distinguishes multiple elections on the same host. Default: `election`. */
  readonly name?: string;
  /** How long to wait for a reply. Default: 200. */
  readonly answerTimeoutMs?: number;
  /** How often the leader sends heartbeats. Default: 300. */
  readonly heartbeatIntervalMs?: number;
  /** How long the leader can be silent before a new election starts. Default: 1,500. */
  readonly silenceMs?: number;
  /** Default timeout for `elected`. Default: 10,000. */
  readonly timeoutMs?: number;
}

/** Defaults and limits of the options. */
export const optionTable: OptionTable<ElectionOptions> = {
  nodes: {
    is: [
      (value) => Array.isArray(value) || typeof value === "function",
      "be a list of node ids or a function that returns one",
    ],
  },
  algorithm: { default: "bully", oneOf: ["bully", "ring"] },
  name: { default: "election" },
  answerTimeoutMs: { default: 200 },
  heartbeatIntervalMs: { default: 300 },
  silenceMs: { default: 1_500 },
  timeoutMs: { default: 10_000 },
};

/** Throws `OptionError`. */
export function settingsOf(id: NodeId, options: ElectionOptions): Chosen<ElectionOptions> {
  const settings = chooseOptions("createElection", options, optionTable);
  const { nodes, heartbeatIntervalMs, answerTimeoutMs, silenceMs } = settings;
  refuseAsync("nodes", nodes);
  if (typeof nodes !== "function" && !nodes.includes(id))
    throw new OptionError(`nodes (${nodes.join(", ")}) does not include this node, ${id}.`);
  if (silenceMs < heartbeatIntervalMs + answerTimeoutMs)
    throw new OptionError(
      `silenceMs (${silenceMs}) must be at least heartbeatIntervalMs (${heartbeatIntervalMs}) plus answerTimeoutMs (${answerTimeoutMs}), or healthy leaders would be replaced.`,
    );
  return settings;
}
