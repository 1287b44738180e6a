import type { Clock } from "@coterie/ports";
import { clientsWhileBehind, type Welcome } from "../frames.ts";
import type { OpenCall } from "./open-calls.ts";

/** For this long, a client avoids a node that has refused a call, and does not repeat a search that has found no other. */
const avoidMs = 10_000;
/** It avoids the node for longer if the node's greeting still reports trouble, which may concern another group by then. */
const avoidTroubledMs = 60_000;

/** Whether the node's own state has diverged, so that another node may serve the call. */
export function isDivergence(error: Error | undefined): error is Error {
  return error?.name === "DivergedError" && !("isOfAllMembers" in error);
}

/** The nodes that have refused calls with `DivergedError`, and the refused calls that wait for a move to another node. */
export class DivergedNodes {
  readonly #clock: Clock;
  readonly #refusedAt: Map<string, number> = new Map();
  readonly #refused: Map<OpenCall, Error> = new Map();
  #searchedAt: number = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get hasCalls(): boolean {
    return this.#refused.size > 0;
  }

  avoids({ node, clients }: Welcome): boolean {
    const ageMs = this.#clock.now() - (this.#refusedAt.get(node) ?? Number.NEGATIVE_INFINITY);
    return ageMs < (clients === clientsWhileBehind ? avoidTroubledMs : avoidMs);
  }

  add(node: string): void {
    const now = this.#clock.now();
    for (const [known, at] of this.#refusedAt) if (now - at >= avoidTroubledMs) this.#refusedAt.delete(known);
    this.#refusedAt.set(node, now);
  }

  /** Counts a search for another node. Returns false if the last one has begun recently, and the client has not moved since. */
  admitsSearch(): boolean {
    if (this.#clock.now() < this.#searchedAt + avoidMs) return false;
    this.#searchedAt = this.#clock.now();
    return true;
  }

  /** Called when the client leaves a connection. */
  left(): void {
    this.#searchedAt = Number.NEGATIVE_INFINITY;
  }

  keep(call: OpenCall, error: Error): void {
    this.#refused.set(call, error);
  }

  /** Forgets a call, and returns its error if it was waiting. */
  take(call: OpenCall): Error | undefined {
    const error = this.#refused.get(call);
    this.#refused.delete(call);
    return error;
  }

  /** Forgets and returns the calls that are meant, by default all. */
  takeAll(isMeant: (call: OpenCall) => boolean = () => true): (readonly [OpenCall, Error])[] {
    return [...this.#refused.keys()].filter(isMeant).map((call) => [call, this.take(call)!]);
  }
}
