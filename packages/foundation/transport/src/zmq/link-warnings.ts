import { errorText } from "@coterie/node-kit";
import { emitWarning } from "@coterie/options";
import type { NodeId } from "@coterie/ports";

const reportedMax = 1_000;
/** A server may have any number of callers behind NAT. */
const reversalsMax = 10;

/** Warns once for each peer and reason if no connection to the peer can be attempted, or if attempts keep timing out. */
export class LinkWarnings {
  readonly #reported = new Set<string>();
  readonly #reversed = new Set<NodeId>();

  reportReversal(peer: NodeId, address: string, reason: string): void {
    if (this.#reversed.has(peer) || this.#reversed.size >= reversalsMax) return;
    this.#reversed.add(peer);
    const last =
      this.#reversed.size === reversalsMax
        ? " Further such peers only count in the metric reversedLinks."
        : "";
    emitWarning(
      `cannot connect to "${peer}" at ${address}: ${reason}. Messages reach it over its own connection. Unless it is behind NAT, check its advertised address and its firewall.${last}`,
      "CoterieLinkWarning",
    );
  }

  report(peer: NodeId, error: unknown): void {
    const text = `cannot connect to "${peer}": ${errorText(error)}`;
    if (this.#reported.has(text) || this.#reported.size >= reportedMax) return;
    this.#reported.add(text);
    emitWarning(text, "CoterieLinkWarning");
  }
}
