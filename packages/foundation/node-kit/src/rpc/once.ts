import type { NodeId } from "@coterie/ports";
import { deleteOldest } from "../values/oldest.ts";
import type { Envelope } from "./envelope.ts";

/** Stores the responses to calls that must be executed only once. The oldest responses are discarded first. */
export class Once {
  readonly #max: number;
  readonly #answers = new Map<string, Envelope | "underway">();

  constructor(max: number) {
    this.#max = max;
  }

  /** Returns `new` if the call must be executed now, and otherwise the stored response or `underway`. */
  begin(from: NodeId, request: Envelope): Envelope | "underway" | "new" {
    const key = keyOf(from, request);
    const known = this.#answers.get(key);
    if (known !== undefined) return known;
    if (this.#answers.size >= this.#max) deleteOldest(this.#answers);
    this.#answers.set(key, "underway");
    return "new";
  }

  get(from: NodeId, request: Envelope): Envelope | "underway" | undefined {
    return this.#answers.get(keyOf(from, request));
  }

  keep(from: NodeId, request: Envelope, answer: Envelope): void {
    const key = keyOf(from, request);
    if (this.#answers.has(key)) this.#answers.set(key, answer);
  }
}

function keyOf(from: NodeId, { incarnation, id }: Envelope): string {
  return `${from} ${incarnation} ${id}`;
}
