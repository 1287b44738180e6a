import type { NodeId } from "@coterie/ports";
import { deleteOldest } from "../values/oldest.ts";
import type { Envelope } from "./envelope.ts";

/** A call's response, or why it has none: the call still runs, or it was aborted. */
type Known = Envelope | "underway" | "unanswered";

/** Stores the responses to calls that must be executed only once. The oldest responses are discarded first, running calls never. */
export class Once {
  readonly #max: number;
  readonly #running = new Set<string>();
  readonly #answers = new Map<string, Envelope | "unanswered">();

  constructor(max: number) {
    this.#max = max;
  }

  /** Returns `new` if the call must be executed now, and `keep` must follow. Otherwise returns what is known of it. */
  begin(from: NodeId, request: Envelope): Known | "new" {
    const key = keyOf(from, request);
    const known = this.#get(key);
    if (known === undefined) this.#running.add(key);
    return known ?? "new";
  }

  get(from: NodeId, request: Envelope): Known | undefined {
    return this.#get(keyOf(from, request));
  }

  /** Ends a call that has begun, or replaces its stored response. Ignores other calls. */
  keep(from: NodeId, request: Envelope, answer: Envelope | "unanswered"): void {
    const key = keyOf(from, request);
    if (this.#running.delete(key)) {
      if (this.#answers.size >= this.#max) deleteOldest(this.#answers);
    } else if (!this.#answers.has(key)) return;
    this.#answers.set(key, answer);
  }

  #get(key: string): Known | undefined {
    return this.#running.has(key) ? "underway" : this.#answers.get(key);
  }
}

function keyOf(from: NodeId, { incarnation, id }: Envelope): string {
  return `${from} ${incarnation} ${id}`;
}
