import { ChangeWaiter, type ClockJumps } from "@coterie/service-kit";
import type { Keys } from "@coterie/store";
import { duePrefix, parseDue } from "../core/keys.ts";
import type { Activations } from "./activations.ts";
import type { Parts } from "./parts.ts";
import type { Registry } from "./registry.ts";

/** The index is read at least this often, to notice steps of the wall clock and alarms that other nodes have set. */
const pollMs = 1_000;
const runningMax = 256;
const pageSize = 64;

/** Wakes the objects of one type that are due and run on this node. It reads the index in the store, and keeps no copy. */
export class Alarms {
  readonly #parts: Parts;
  readonly #registry: Registry;
  readonly #activations: Activations;
  readonly #type: string;
  readonly #jumps: ClockJumps | undefined;
  readonly #changes: ChangeWaiter;
  readonly #ends: ChangeWaiter;
  /** The names of the objects that were woken and have not finished. */
  readonly #running: Set<string> = new Set();
  /** Those of them that may be due again. */
  readonly #skipped: Set<string> = new Set();
  /** The wall clock of the next reading; infinite during a reading. */
  #next = Number.POSITIVE_INFINITY;

  constructor(
    parts: Parts,
    registry: Registry,
    activations: Activations,
    type: string,
    jumps: ClockJumps | undefined,
  ) {
    this.#parts = parts;
    this.#registry = registry;
    this.#activations = activations;
    this.#type = type;
    this.#jumps = jumps;
    this.#changes = new ChangeWaiter(parts.host.clock);
    this.#ends = new ChangeWaiter(parts.host.clock);
  }

  /** Makes sure that the index is read by this time of the wall clock. */
  wakeBy(at: number): void {
    if (at < this.#next) this.#changes.onChange();
  }

  async run(): Promise<void> {
    const { host, stopped } = this.#parts;
    while (!stopped.aborted) {
      const seen = this.#changes.count;
      this.#next = Number.POSITIVE_INFINITY;
      const next = await this.#startDue().catch(() => Number.POSITIVE_INFINITY);
      const wall = host.clock.wall();
      this.#next = Math.min(next, wall + pollMs);
      await this.#changes.next([stopped], host.clock.now() + Math.max(1, this.#next - wall), seen);
    }
  }

  /** Returns the time of the first entry that is not due yet. */
  async #startDue(): Promise<number> {
    const { host, store, options, stopped } = this.#parts;
    // An alarm that fires by a wrong clock would also set its successor by that clock.
    if (this.#jumps?.isInDoubt()) return Number.POSITIVE_INFINITY;
    const now = host.clock.wall();
    let rest: Keys | null = { prefix: duePrefix(options.prefix, this.#type) };
    while (rest !== null && !stopped.aborted) {
      // The index is only a hint, because the object checks its own record. So this node's copy is good enough.
      const page = await store.range(rest, { limit: pageSize, consistency: "stale" });
      for (const { key, value } of page.entries) {
        const { at, name } = parseDue(options.prefix, this.#type, key);
        if (at > now) return at;
        while (this.#running.size >= runningMax && !stopped.aborted) await this.#ends.next([stopped]);
        if (this.#running.has(name)) this.#skipped.add(name);
        else if (this.#registry.owns(this.#type, name, Number(value))) void this.#start(name, Number(value));
      }
      rest = page.rest as Keys | null;
    }
    return Number.POSITIVE_INFINITY;
  }

  async #start(name: string, version: number): Promise<void> {
    this.#running.add(name);
    const isCommitted = await this.#activations.runDue(this.#type, name, version);
    this.#running.delete(name);
    this.#ends.onChange();
    if (this.#skipped.delete(name) && isCommitted) this.#changes.onChange();
  }
}
