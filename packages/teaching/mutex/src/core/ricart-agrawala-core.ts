import { createLamportClock, type LamportClock } from "@coterie/clocks";
import type { NodeId } from "@coterie/ports";
import type { Message, Request } from "../gen/mutex.ts";
import type { Algorithm, MutexCoreOptions, MutexEffect } from "./mutex-core.ts";
import { comesBefore, isSame } from "./request-order.ts";

/**
 * Ricart and Agrawala's algorithm: a node asks all others, and gets the lock once each has replied. A node that has the lock,
 * or an earlier request, replies when it releases the lock. Silence is not consent: one failed node blocks all.
 */
export class RicartAgrawalaCore implements Algorithm {
  readonly #options: MutexCoreOptions;
  readonly #others: readonly NodeId[];
  readonly #clock: LamportClock;
  /** This node's request, until it releases the lock. */
  #request: Request | undefined;
  /** Nodes that have not replied yet; empty while this node has the lock. */
  readonly #missing: Set<NodeId> = new Set();
  readonly #deferred: Map<NodeId, Request> = new Map();
  deadline: number = Number.POSITIVE_INFINITY;
  #effects: MutexEffect[] = [];
  sent = 0;

  constructor(options: MutexCoreOptions) {
    this.#options = options;
    this.#others = options.nodes.filter((id) => id !== options.id);
    this.#clock = createLamportClock(options.id);
  }

  enter(now: number): void {
    const { id, process } = this.#options;
    this.#request = { time: this.#clock.tick().time, node: id, process, grant: 0 };
    for (const other of this.#others) this.#missing.add(other);
    this.#ask(now);
    this.#enterIfAll();
  }

  leave(_now: number): void {
    this.#request = undefined;
    this.#missing.clear();
    this.deadline = Number.POSITIVE_INFINITY;
    for (const [to, value] of this.#deferred) this.#send(to, { $case: "reply", value });
    this.#deferred.clear();
  }

  advance(now: number): void {
    if (now >= this.deadline) this.#ask(now);
  }

  receive(from: NodeId, { kind }: Message, _now: number): void {
    if (!this.#others.includes(from)) return;
    if (kind?.$case === "request") this.#onRequest(from, kind.value);
    if (kind?.$case === "reply" && isSame(kind.value, this.#request) && this.#missing.delete(from))
      this.#enterIfAll();
  }

  /** Asks a restarted node again: it has forgotten its reply, and its next request may have an earlier time. */
  meet(node: NodeId, _hasRestarted: boolean, now: number): void {
    if (this.#missing.size === 0) return;
    this.#missing.add(node);
    this.#ask(now);
  }

  #onRequest(from: NodeId, request: Request): void {
    this.#clock.receive(request.time);
    const mine = this.#request;
    const isInside = mine !== undefined && this.#missing.size === 0;
    if (isInside || (mine && comesBefore(mine, request))) this.#deferred.set(from, request);
    else this.#send(from, { $case: "reply", value: request });
  }

  #ask(now: number): void {
    const { resendIntervalMs } = this.#options;
    for (const to of this.#missing) this.#send(to, { $case: "request", value: this.#request! });
    this.deadline = this.#missing.size > 0 ? now + resendIntervalMs : Number.POSITIVE_INFINITY;
  }

  #enterIfAll(): void {
    if (this.#missing.size > 0) return;
    this.deadline = Number.POSITIVE_INFINITY;
    this.#effects.push({ type: "entered" });
  }

  #send(to: NodeId, kind: NonNullable<Message["kind"]>): void {
    this.sent++;
    this.#effects.push({ type: "send", to, message: { kind } });
  }

  drain(): readonly MutexEffect[] {
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }
}
