import { emitWarning, errorText } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";

const reportedMax = 1_000;

/** Warns once for each peer and reason if no connection to the peer can be attempted, or if attempts keep timing out. */
export class LinkWarnings {
  readonly #reported = new Set<string>();

  report(peer: NodeId, error: unknown): void {
    const text = `cannot connect to "${peer}": ${errorText(error)}`;
    if (this.#reported.has(text) || this.#reported.size >= reportedMax) return;
    this.#reported.add(text);
    emitWarning(text, "CoterieLinkWarning");
  }
}
