import { type Host, StoppedError } from "@coterie/node-kit";
import { ChangeWaiter } from "@coterie/service-kit/internal";
import { isUnavailable } from "@coterie/service-kit/internal/disk";
import { pagesOf } from "../core/collections.ts";
import type { Command } from "../core/commands.ts";
import type { QueuesMachine } from "../core/machine.ts";
import type { Message } from "../core/message.ts";
import type { Addition, Shortened } from "../core/operations.ts";
import type { QueuesLog } from "../options.ts";

/** A delay that ends later by less than this time is not corrected. */
const toleranceMs = 500;
const retryMs = 5_000;

/**
 * Makes delays count through downtime. Log time stands still while the group has no leader, so the next leader shortens the
 * delays by the lost time. A leader that ran during the downtime has measured that time with its monotonic clock. Only a leader
 * that has just started must trust the wall clock. No delay ends before its wall-clock time. One command covers all delays in
 * shifted time. Stored delays from before version 5 are shortened one by one, and thereby change to shifted time.
 */
export class Downtime {
  readonly #host: Host;
  readonly #machine: QueuesMachine;
  readonly #log: QueuesLog;
  readonly #closed: AbortController = new AbortController();
  /** This node's clock minus log time: the lowest value since the last correction. Downtime raises the value. */
  #lagMs = Number.POSITIVE_INFINITY;
  /** The downtime that is not corrected yet. */
  #lostMs = 0;
  #isCorrecting = false;
  #hasStarted = false;

  constructor(host: Host, machine: QueuesMachine, log: QueuesLog) {
    this.#host = host;
    this.#machine = machine;
    this.#log = log;
  }

  /** Must be called once on each member. */
  async start(): Promise<void> {
    const { signal } = this.#closed;
    try {
      await this.#log.barrier({ signal, timeoutMs: Number.POSITIVE_INFINITY });
      this.#hasStarted = true;
      if (this.#isLeader) this.#correct(Number.POSITIVE_INFINITY);
    } catch {
      // The node has stopped, or has no state.
    }
  }

  /** Whether this member has caught up since its start. */
  get hasStarted(): boolean {
    return this.#hasStarted;
  }

  /** In a protocol without a leader, each member corrects the delays. */
  get #isLeader(): boolean {
    return (this.#log.status().leader ?? this.#host.id) === this.#host.id;
  }

  /** Must be called whenever the state has changed. */
  onChange(): void {
    const lagMs = this.#host.clock.now() - this.#machine.state.time;
    const lostMs = lagMs - this.#lagMs;
    if (lostMs < 0) this.#lagMs = lagMs;
    const isLate = lostMs >= toleranceMs;
    if (!(isLate || this.#hasFixedDelays) || this.#log.status().leader !== this.#host.id) return;
    if (isLate) this.#lagMs = lagMs;
    this.#correct(isLate ? lostMs : 0);
  }

  /** Whether there are delays that should change to shifted time. */
  get #hasFixedDelays(): boolean {
    const { hasManyJudges, timers } = this.#machine.state;
    return this.#hasStarted && hasManyJudges && timers.fixed.size > 0;
  }

  #correct(lostMs: number): void {
    this.#lostMs += lostMs;
    if (!this.#isCorrecting) void this.#run();
  }

  async #run(): Promise<void> {
    const { clock } = this.#host;
    const { signal } = this.#closed;
    this.#isCorrecting = true;
    // A command may be being applied.
    await Promise.resolve();
    while ((this.#lostMs > 0 || (this.#hasFixedDelays && this.#isLeader)) && !signal.aborted) {
      const lostMs = this.#lostMs;
      this.#lostMs = 0;
      try {
        await this.#shorten(lostMs);
        continue;
      } catch (error) {
        if (error instanceof StoppedError && !isUnavailable(error)) break;
      }
      this.#lostMs += lostMs;
      await new ChangeWaiter(clock).next([signal], clock.now() + retryMs);
    }
    this.#isCorrecting = false;
  }

  async #shorten(lostMs: number): Promise<void> {
    const { clock } = this.#host;
    const { time, timers } = this.#machine.state;
    const at = Math.floor(clock.wall());
    if (Math.min(lostMs, timers.lateMs(time, at)) >= toleranceMs)
      await this.#propose({ type: "skip-downtime", version: 5, lostMs: Math.floor(lostMs), at });
    for (const batch of pagesOf(timers.fixed)) {
      const delays = batch.map((message) => this.#shortened(message, lostMs));
      if (delays.length > 0) await this.#propose({ type: "shorten-delays", version: 3, delays });
    }
  }

  #shortened({ id, availableAt, dueWall }: Message, lostMs: number): Shortened {
    const { time } = this.#machine.state;
    const byLogMs = availableAt - time;
    const byWallMs = dueWall === 0 ? byLogMs : dueWall - this.#host.clock.wall();
    const leftMs = Math.ceil(Math.max(byWallMs, byLogMs - lostMs));
    return [id, availableAt, leftMs, dueWall];
  }

  async #propose(command: Addition): Promise<void> {
    await this.#log.propose(command as unknown as Command, { signal: this.#closed.signal });
  }

  close(): void {
    this.#closed.abort();
  }
}
