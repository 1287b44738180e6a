import { type Chosen, chooseOptions, OptionError, type OptionTable } from "@coterie/options";
import type { NodeId } from "@coterie/ports";

/** Options of `createMutex`. They must be the same on every node. Durations are in milliseconds. */
export interface MutexOptions {
  /** The participants, including this node. */
  readonly nodes: readonly NodeId[];
  /**
   * `ricart-agrawala` requires permission from all other nodes, and `maekawa` from about 2√n nodes. `token-ring` passes a
   * token around the nodes and replaces it if it appears to be lost. Default: `ricart-agrawala`.
   */
  readonly algorithm?: "ricart-agrawala" | "maekawa" | "token-ring";
  /** Distinguishes multiple locks on the same host. Default: `mutex`. */
  readonly name?: string;
  /** How long to wait for a reply before resending a message. Default: 200. */
  readonly resendIntervalMs?: number;
  /** How long a node that does not need the lock holds the token before passing it on (token ring only). Default: 10. */
  readonly hopIntervalMs?: number;
  /** How long the token of a token ring can go unseen before it is considered lost. Default: 5,000. */
  readonly lostAfterMs?: number;
  /** Default timeout for `acquire`. Default: 30,000. */
  readonly timeoutMs?: number;
}

/** Defaults and limits of the options. */
export const optionTable: OptionTable<MutexOptions> = {
  nodes: { is: [Array.isArray, "be a list of node ids"] },
  algorithm: { default: "ricart-agrawala", oneOf: ["ricart-agrawala", "maekawa", "token-ring"] },
  name: { default: "mutex" },
  resendIntervalMs: { default: 200 },
  hopIntervalMs: { default: 10 },
  lostAfterMs: { default: 5_000 },
  timeoutMs: { default: 30_000 },
};

/** Throws `OptionError`. */
export function settingsOf(id: NodeId, options: MutexOptions): Chosen<MutexOptions> {
  const settings = chooseOptions("createMutex", options, optionTable);
  const nodes = [...new Set(settings.nodes)];
  if (!nodes.includes(id))
    throw new OptionError(`nodes (${nodes.join(", ")}) does not include this node, ${id}.`);
  return { ...settings, nodes };
}
