import type { Cancel, Clock } from "@coterie/ports";
import { clientsWhileBehind } from "../frames.ts";

export interface Movable {
  /** Asks the client to move if it finds a node that has fewer clients than this. */
  suggestMove(clients: number): void;
}

/** The pause between two rounds grows while no client moves. Beyond the maximum, the rounds end. */
const pauseMs = { first: 1_000, growth: 1.4, max: 120_000 };
/** How many clients are asked in one round. */
const askedCount = { min: 2, perMove: 4, max: 200 };
/** All nodes may have diverged. So the pause between two requests to leave doubles while no client does. */
const leavePauseMs = { first: 1_000, max: 30_000 };
/** So few clients are no load. */
const fewClients = 3;

/**
 * Evens out the clients after a node has returned. Only the clients can tell which nodes their addresses lead to. So a node asks a
 * few of them to try a new connection, and asks more as long as they find nodes with fewer clients.
 */
export class Spreader {
  readonly #clock: Clock;
  readonly #isDiverged: () => boolean;
  /** The client that was asked last is at the end. */
  readonly #clients: Set<Movable> = new Set();
  readonly #asked: WeakSet<Movable> = new WeakSet();
  #isBehind = false;
  /** When the clients of a diverged node were last asked to leave. */
  #askedToLeave: { readonly at: number; readonly pauseMs: number } | undefined;
  #moves = 0;
  #pauseMs = 0;
  #cancelRound: Cancel | undefined;

  constructor(clock: Clock, isDiverged: () => boolean) {
    this.#isDiverged = isDiverged;
    this.#clock = clock;
  }

  get size(): number {
    return this.#clients.size;
  }

  /** The number of clients that a visitor is told. */
  get claimed(): number {
    return this.#isBehind || this.#isDiverged() ? clientsWhileBehind : this.size;
  }

  /** While the node is behind, each call asks further clients to move. */
  noteLag(isBehind: boolean): void {
    this.#isBehind = isBehind;
    if (isBehind) this.#sendAway();
  }

  /** While the node is diverged, asks further clients to move, unless it has done so recently. */
  checkDivergence(): void {
    const [now, last] = [this.#clock.now(), this.#askedToLeave];
    if (this.size === 0 || !this.#isDiverged()) this.#askedToLeave = undefined;
    else if (last === undefined || now >= last.at + last.pauseMs) {
      const pauseMs = last ? Math.min(2 * last.pauseMs, leavePauseMs.max) : leavePauseMs.first;
      this.#askedToLeave = { at: now, pauseMs };
      this.#sendAway();
    }
  }

  #sendAway(): void {
    for (const client of this.#next(Math.max(askedCount.max, this.size / 4)))
      client.suggestMove(clientsWhileBehind);
  }

  /** The clients whose turn it is to be asked. */
  #next(count: number): Movable[] {
    const clients = [...this.#clients].slice(0, count);
    for (const client of clients) {
      this.#clients.delete(client);
      this.#clients.add(client);
    }
    return clients;
  }

  add(client: Movable): void {
    this.#clients.add(client);
  }

  remove(client: Movable): void {
    this.#clients.delete(client);
    if (this.size === 0) this.#stop();
  }

  noteMove(client: Movable): void {
    this.#askedToLeave &&= { ...this.#askedToLeave, pauseMs: leavePauseMs.first };
    if (!this.#asked.has(client)) return;
    this.#moves++;
    this.start();
  }

  /** Call it when another node may have fewer clients, now or soon. */
  start(): void {
    if (this.size > 0 && !(this.#cancelRound && this.#pauseMs === pauseMs.first))
      this.#roundIn(pauseMs.first);
  }

  #stop(): void {
    this.#cancelRound?.();
    this.#cancelRound = undefined;
  }

  #roundIn(ms: number): void {
    this.#stop();
    this.#pauseMs = ms;
    if (ms <= pauseMs.max) this.#cancelRound = this.#clock.wake(this.#clock.now() + ms, () => this.#round());
  }

  #round(): void {
    const { size } = this;
    if (size <= fewClients) return this.#stop();
    const count = Math.min(
      askedCount.min + askedCount.perMove * this.#moves,
      askedCount.max,
      Math.ceil(size / 4),
    );
    for (const [earlier, client] of this.#next(count).entries()) {
      this.#asked.add(client);
      // The move must be a clear gain, even if the earlier clients move too.
      client.suggestMove(Math.floor(0.95 * size) - 2 * earlier);
    }
    this.#moves = 0;
    this.#roundIn(pauseMs.growth * this.#pauseMs);
  }
}
