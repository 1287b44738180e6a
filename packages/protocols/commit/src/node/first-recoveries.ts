import { type Host, within } from "@coterie/node-kit";
import { UnavailableError } from "../errors.ts";
import type { Participant } from "../participants/participant.ts";

/** Holds the operations of shared participants until their first `recover` has ended, because the node's start does not wait for it. */
export class FirstRecoveries {
  readonly #host: Pick<Host, "id" | "clock">;
  /** For each participant, the functions that start its operations, in the order of the calls. */
  readonly #held: Map<string, Set<() => void>> = new Map();
  readonly #begun: Set<string> = new Set();

  constructor(host: Pick<Host, "id" | "clock">, participants: Iterable<Participant>) {
    this.#host = host;
    for (const { name, shared } of participants) if (shared) this.#held.set(name, new Set());
  }

  isPending(name: string): boolean {
    return this.#held.has(name);
  }

  /** Called for each attempt to recover. `ended` resolves when it has succeeded or failed. */
  noteAttempt(name: string, ended: Promise<void>): void {
    if (!this.isPending(name) || this.#begun.has(name)) return;
    this.#begun.add(name);
    void ended.then(() => this.#release(name));
  }

  /** Calls `start` when a pending recovery has ended. Rejects with `UnavailableError` if that takes until `deadline`. */
  hold<Result>(name: string, deadline: number, start: () => Promise<Result>): Promise<Result> {
    const { id, clock } = this.#host;
    const held = this.#held.get(name)!;
    const begun = Promise.withResolvers<{ readonly result: Promise<Result> }>();
    const begin = (): void => begun.resolve({ result: start() });
    const late = (): Error => {
      held.delete(begin);
      return new UnavailableError(`${id}/${name}`);
    };
    held.add(begin);
    const timeoutMs = Math.max(0, deadline - clock.now());
    return within(clock, begun.promise, { timeoutMs }, late).then(({ result }) => result);
  }

  /** Ends all waits. Call it once the node rejects all operations. */
  stop(): void {
    for (const name of this.#held.keys()) this.#release(name);
  }

  /** The operations start at once, so that no later one overtakes them. */
  #release(name: string): void {
    const held = this.#held.get(name) ?? [];
    this.#held.delete(name);
    for (const begin of held) begin();
  }
}
