import { channel } from "node:diagnostics_channel";
import type { NodeId } from "@coterie/ports";

const refusals = channel("coterie:transport:refused");
const reportedMax = 10_000;

/** The messages on the diagnostics channel `coterie:transport:refused`. */
export interface Refusal {
  /** The node that has rejected the connection. */
  readonly node: NodeId;
  readonly reason: "key" | "unproven" | "fenced" | "misdirected" | "malformed";
  /** The public key, or the id and address that the peer claims. */
  readonly who: string;
}

/** Publishes each rejected peer and reason once, because peers try again and again. */
export class RefusalEvents {
  readonly #node: NodeId;
  readonly #reported = new Set<string>();

  constructor(node: NodeId) {
    this.#node = node;
  }

  report(reason: Refusal["reason"], who: string): void {
    const name = `${reason} ${who}`;
    if (this.#reported.has(name) || this.#reported.size >= reportedMax) return;
    this.#reported.add(name);
    if (refusals.hasSubscribers) refusals.publish({ node: this.#node, reason, who } satisfies Refusal);
  }
}
