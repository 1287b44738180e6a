import { Waiting } from "@coterie/node-kit";
import type { Clock, Wait } from "@coterie/ports";
import type { AnyOrderingCore } from "../core/ordering-core.ts";
import { TimeoutError } from "../errors.ts";
import { Checks, type ReadOptions } from "../options.ts";
import { inGroup } from "../protocol.ts";
import type { Applier } from "./applying/applier.ts";
import type { OpenedLog } from "./open.ts";

/** After queries have taken this long, the next reads wait for a turn of the event loop. */
const turnMs = 2;

export interface ReadersParts {
  readonly core: AnyOrderingCore;
  readonly applier: Pick<Applier, "position" | "isRestoring" | "whenApplied">;
  /** Must be called after each direct call to the core, so that the effects of the call are carried out. */
  readonly touch: () => void;
}

/** Callers that are waiting until this member may serve a read. Callers in the same turn share a ticket from the core. */
export class Readers {
  readonly #clock: Clock;
  readonly #opened: OpenedLog;
  readonly #parts: ReadersParts;
  readonly #checks: Checks;
  readonly #waiting: Waiting<void>;
  readonly #byTicket: Map<number, Set<number>> = new Map();
  #next = 1;
  #queriedMs = 0;
  #endTurn: (() => void) | undefined;
  #hasStopped = false;
  /** Reads must wait for this promise. */
  turn: Promise<void> | undefined;

  constructor(opened: OpenedLog, parts: ReadersParts) {
    this.#opened = opened;
    this.#parts = parts;
    this.#clock = opened.host.clock;
    this.#checks = new Checks(opened.protocol.errors);
    this.#waiting = new Waiting(this.#clock);
  }

  get size(): number {
    return this.#waiting.size;
  }

  /** Resolves once this member's state is fresh enough for the read. */
  async ready(options: ReadOptions): Promise<void> {
    this.#checks.read(options);
    this.#checks.wait(options);
    options.signal?.throwIfAborted();
    const { consistency = "linearizable" } = options;
    if (consistency === "stale") return this.#freshEnough(options);
    if (consistency === "linearizable" || !this.#holdsLease()) await this.barrier(options);
  }

  /**
   * Runs a query, and counts its time. A member may answer reads without any I/O. A loop of such reads, such as a listing, would
   * otherwise block the event loop until it ends.
   */
  measure<Answer>(query: () => Answer): Answer {
    const began = this.#clock.now();
    const answer = query();
    this.#queriedMs += this.#clock.now() - began;
    if (this.#queriedMs >= turnMs && !this.#hasStopped)
      this.turn ??= new Promise<void>((resolve) => {
        this.#endTurn = resolve;
        this.#clock.wake(this.#clock.now(), resolve);
      }).then(() => {
        [this.turn, this.#queriedMs] = [undefined, 0];
      });
    return answer;
  }

  async #freshEnough({ maxStalenessMs = Number.POSITIVE_INFINITY, ...wait }: ReadOptions): Promise<void> {
    const { applier, core } = this.#parts;
    const { errors } = this.#opened.protocol;
    const calledAt = this.#clock.now();
    if (applier.isRestoring) await this.#restored(wait);
    if (maxStalenessMs === Number.POSITIVE_INFINITY) return;
    const staleness = (): number =>
      calledAt - (core.freshAt?.(applier.position.index, this.#clock.now()) ?? Number.NEGATIVE_INFINITY);
    if (staleness() <= maxStalenessMs) return;
    const refusal = (): Error => new errors.StaleError(staleness(), maxStalenessMs, core.inspection.leader);
    if (wait.timeoutMs === 0) throw refusal();
    // Any response from the leader after this satisfies every staleness bound for this call.
    await this.barrier(wait).catch((error) => {
      throw error instanceof TimeoutError ? refusal() : error;
    });
  }

  /** Resolves once no snapshot is being restored. */
  #restored(wait: Wait): Promise<void> {
    const { applier } = this.#parts;
    const { timeoutMs = this.#opened.limits.timeoutMs } = wait;
    const reader = this.#next++;
    const timedOut = (): Error => this.#timedOut(timeoutMs);
    applier.whenApplied(0, () => this.#waiting.answer(reader, undefined));
    return this.#waiting.wait(reader, wait, timeoutMs, { timedOut });
  }

  #timedOut(timeoutMs: number): Error {
    const { protocol, options } = this.#opened;
    const { leader } = this.#parts.core.inspection;
    return new protocol.errors.TimeoutError(inGroup("A read", options.group), timeoutMs, leader, false);
  }

  /** Whether this member has applied everything that is committed, and no other leader can have committed anything since. */
  #holdsLease(): boolean {
    const { applier, core } = this.#parts;
    const index = core.leaseIndex?.(this.#clock.now());
    return index !== undefined && !applier.isRestoring && index <= applier.position.index;
  }

  /** Resolves once this member has applied everything that any member committed before the call. */
  async barrier(wait: Wait): Promise<void> {
    const { core, touch } = this.#parts;
    const { protocol, limits } = this.#opened;
    const { errors } = protocol;
    this.#checks.wait(wait);
    wait.signal?.throwIfAborted();
    if (this.size >= limits.pendingMax) throw new errors.BusyError(`${limits.pendingMax} reads wait.`);
    const { timeoutMs = limits.timeoutMs } = wait;
    const ticket = core.read(this.#clock.now());
    const reader = this.#next++;
    const others = this.#byTicket.get(ticket);
    if (others) others.add(reader);
    else this.#byTicket.set(ticket, new Set([reader]));
    const leave = (): void => this.#leave(ticket, reader);
    const timedOut = (): Error => {
      leave();
      return this.#timedOut(timeoutMs);
    };
    const answered = this.#waiting.wait(reader, wait, timeoutMs, { timedOut, aborted: leave });
    touch();
    await answered;
  }

  #leave(ticket: number, reader: number): void {
    const left = this.#byTicket.get(ticket);
    left?.delete(reader);
    if (left?.size) return;
    this.#byTicket.delete(ticket);
    this.#parts.core.forgetRead(ticket);
  }

  /** Called when everything up to the ticket's index is applied. */
  answer(ticket: number): void {
    for (const reader of this.#byTicket.get(ticket) ?? []) this.#waiting.answer(reader, undefined);
    this.#byTicket.delete(ticket);
  }

  refuseAll(error: () => Error): void {
    this.#hasStopped = true;
    // The timer that the groups share may stop too.
    this.#endTurn?.();
    this.#waiting.refuseAll(error);
  }
}
