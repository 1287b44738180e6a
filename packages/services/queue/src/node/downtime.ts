import { type Host, StoppedError } from "@coterie/host";
import { ChangeWaiter } from "@coterie/service-kit";
import type { Command } from "../core/commands.ts";
import { limits } from "../core/limits.ts";
import type { Machine } from "../core/machine.ts";
import type { Addition, Shortened } from "../core/operations.ts";
import type { QueuesLog } from "../options.ts";
import type { Upgrade } from "./upgrade.ts";

/** A delay that ends later by less than this time is not corrected. */
const toleranceMs = 500;
const retryMs = 5_000;

/**
 * Makes delays count through downtime. Log time stands still while the group has no leader, so the next leader shortens the
 * delays by the lost time. A leader that ran during the downtime has measured that time with its monotonic clock. Only a leader
 * that has just started must trust the wall clock. No delay ends before its wall-clock time.
 */
export class Downtime {
  readonly #host: Host;
  readonly #machine: Machine;
  readonly #log: QueuesLog;
  readonly #upgrade: Upgrade;
  readonly #closed: AbortController = new AbortController();
  /** This node's clock minus log time: the lowest value since the last correction. Downtime raises the value. */
  #lagMs = Number.POSITIVE_INFINITY;
  /** The downtime that is not corrected yet. */
  #lostMs = 0;
  #isCorrecting = false;

  constructor(host: Host, machine: Machine, log: QueuesLog, upgrade: Upgrade) {
    this.#host = host;
    this.#machine = machine;
    this.#log = log;
    this.#upgrade = upgrade;
  }

  /** Must be called once on each member. */
  async start(): Promise<void> {
    const { signal } = this.#closed;
    try {
      await this.#log.barrier({ signal, timeoutMs: Number.POSITIVE_INFINITY });
      if (this.#isLeader) this.#correct(Number.POSITIVE_INFINITY);
    } catch {
      // The node has stopped, or has no state.
    }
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
    if (lostMs < toleranceMs || this.#log.status().leader !== this.#host.id) return;
    this.#lagMs = lagMs;
    this.#correct(lostMs);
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
    while (this.#lostMs > 0 && !signal.aborted) {
      const lostMs = this.#lostMs;
      this.#lostMs = 0;
      try {
        if (await this.#shorten(lostMs)) continue;
      } catch (error) {
        if (error instanceof StoppedError) break;
      }
      this.#lostMs += lostMs;
      await new ChangeWaiter(clock).next([signal], clock.now() + retryMs);
    }
    this.#isCorrecting = false;
  }

  /** Returns false if the group cannot apply the command yet. */
  async #shorten(lostMs: number): Promise<boolean> {
    let delays: Shortened[] = [];
    for (const delay of this.#late(lostMs)) {
      if (!this.#upgrade.isDone) await this.#upgrade.request();
      if (!this.#upgrade.isDone) return false;
      if (delays.push(delay) < limits.stepMax) continue;
      await this.#propose(delays);
      delays = [];
    }
    if (delays.length > 0) await this.#propose(delays);
    return true;
  }

  /** The delays that end later in log time than by the wall clock, the earliest first. */
  *#late(lostMs: number): Iterable<Shortened> {
    for (const { id, session, availableAt, dueWall } of this.#machine.state.timed()) {
      if (session !== 0 || availableAt === 0 || dueWall === 0) continue;
      const byLogMs = availableAt - this.#machine.state.time;
      const leftMs = Math.ceil(Math.max(dueWall - this.#host.clock.wall(), byLogMs - lostMs));
      if (byLogMs - leftMs >= toleranceMs) yield [id, availableAt, leftMs];
    }
  }

  async #propose(delays: readonly Shortened[]): Promise<void> {
    const command: Addition = { type: "shorten-delays", version: 3, delays };
    await this.#log.propose(command as unknown as Command, { signal: this.#closed.signal });
  }

  close(): void {
    this.#closed.abort();
  }
}
