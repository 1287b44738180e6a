import { type Chosen, chooseOptions, OptionError, type OptionTable } from "@coterie/options";
import type { NodeId } from "@coterie/ports";

/** Options of `createCommunicator`. They must be the same on every node. */
export interface CommunicatorOptions {
  /** The processes. The rank of a process is its index in the list. */
  readonly nodes: readonly NodeId[];
  /** Distinguishes multiple programs on the same host. Default: `world`. */
  readonly name?: string;
  /** Messages up to this size are sent immediately, while longer ones wait for a matching receive. Default: 65,536. */
  readonly shortBytesMax?: number;
  /**
   * Size of the per-sender buffer for short messages that have not been received yet. Processes on the same machine use a
   * second buffer of this size for long messages. Default: 8 MiB.
   */
  readonly waitingBytesMax?: number;
  /** Size of the buffer for the copies made by `bsend`. Default: 64 MiB. */
  readonly bufferBytesMax?: number;
  /**
   * How long operations wait before deadlock detection starts, in milliseconds. Use `Infinity` if other events, such as timers,
   * also make the program send messages. Default: 1,000.
   */
  readonly deadlockAfterMs?: number;
  /**
   * How long a process can be unresponsive before it is considered lost. `world` has no limit by default, because it knows
   * which processes are running. Default: 10,000.
   */
  readonly silenceMs?: number;
}

export const defaultSilenceMs = 10_000;

/** Defaults and limits of the options. */
export const optionTable: OptionTable<CommunicatorOptions> = {
  nodes: { is: [Array.isArray, "be a list of node ids"] },
  name: { default: "world" },
  shortBytesMax: { default: 65_536, min: 0, whole: true },
  waitingBytesMax: { default: 2 ** 23, min: 65_536, whole: true },
  bufferBytesMax: { default: 2 ** 26, min: 0, whole: true },
  deadlockAfterMs: { default: 1_000, max: Number.POSITIVE_INFINITY },
  silenceMs: { default: defaultSilenceMs, max: Number.POSITIVE_INFINITY },
};

/** Throws `OptionError`. */
export function settingsOf(id: NodeId, options: CommunicatorOptions): Chosen<CommunicatorOptions> {
  const settings = chooseOptions("createCommunicator", options, optionTable);
  const { nodes } = settings;
  if (!nodes.includes(id))
    throw new OptionError(`nodes (${nodes.join(", ")}) does not include this node, ${id}.`);
  if (new Set(nodes).size < nodes.length)
    throw new OptionError(`nodes (${nodes.join(", ")}) includes a node twice.`);
  return settings;
}
