import type { JournalRecord } from "../gen/log.ts";
import { type Log, type Position, positionOf } from "./log.ts";
import type { LogCoreEffect, Written } from "./ordering-core.ts";

/**
 * Tracks how much of a core's state and log is durable. Writes are numbered by tickets and complete in that
 * order. Effects that must wait for a write are in `whenDurable`.
 */
export class Persistence<Message, Own> {
  /** Highest index that is durable and still part of the log. */
  stable: number;
  whenDurable: LogCoreEffect<Message, Own>[] = [];
  #ticket = 0;
  #stored = 0;
  #stateTicket = 0;
  #stateIsDirty = false;
  #hasNote = false;
  /** The ticket of the first write after the last truncation. Earlier writes do not prove that an entry is durable. */
  #entriesFrom = 0;
  /** The first index that is not persisted yet. */
  #unsaved: number;
  installed: Position | null = null;
  compacted: Position | null = null;

  constructor(lastIndex: number) {
    this.stable = lastIndex;
    this.#unsaved = lastIndex + 1;
  }

  /** Whether the core's current state is durable. */
  get stateIsDurable(): boolean {
    return !this.#stateIsDirty && this.#stored >= this.#stateTicket;
  }

  stateChanged(): void {
    this.#stateIsDirty = true;
  }

  /** Like `stateChanged`, for a fact about the log that no message waits for. It is written once the log has a second entry. */
  stateNoted?(): void {
    this.#hasNote = true;
  }

  /** Called when the log was truncated before `index`. */
  truncated(index: number): void {
    this.stable = Math.min(this.stable, index - 1);
    this.#unsaved = Math.min(this.#unsaved, index);
    this.#entriesFrom = this.#ticket + 1;
  }

  /** Called when a durable snapshot has replaced the log. */
  reset(meta: Position): void {
    this.truncated(meta.index + 1);
    this.stable = meta.index;
    this.#unsaved = meta.index + 1;
    this.installed = meta;
    this.compacted = null;
  }

  /** Returns everything to persist now as one effect; undefined if there is nothing to write and no waiting effect. */
  take(log: Log, state: () => Uint8Array): LogCoreEffect<Message, Own> | undefined {
    const records: Written[] = [];
    if (this.#stateIsDirty || (this.#hasNote && log.lastIndex > 1)) {
      records.push(record({ $case: "state", value: state() }));
      this.#hasNote = false;
    }
    if (this.installed) records.push(record({ $case: "installed", value: positionOf(this.installed) }));
    if (this.compacted) records.push(record({ $case: "compacted", value: positionOf(this.compacted) }));
    if (this.#unsaved <= log.lastIndex) records.push({ entries: log.from(this.#unsaved) });
    if (records.length === 0 && this.whenDurable.length === 0) return undefined;

    this.#ticket++;
    if (this.#stateIsDirty) this.#stateTicket = this.#ticket;
    this.#stateIsDirty = false;
    this.#unsaved = log.lastIndex + 1;
    this.installed = null;
    this.compacted = null;
    const whenDurable = this.whenDurable;
    this.whenDurable = [];
    whenDurable.push({ type: "stored", ticket: this.#ticket, last: positionOf(log.last) });
    return { type: "persist", records, whenDurable };
  }

  /** Called when a write is durable. */
  completed(ticket: number, last: Position, log: Log): void {
    if (ticket !== this.#stored + 1) log.demand(false, `persist ${ticket} completed after ${this.#stored}`);
    this.#stored = ticket;
    if (ticket < this.#entriesFrom) return;
    if (last.index <= this.stable) return;
    if (log.term(last.index) !== last.term)
      log.demand(false, `entry ${last.index} of term ${last.term} was replaced unnoticed`);
    this.stable = last.index;
  }
}

function record(value: NonNullable<JournalRecord["record"]>): JournalRecord {
  return { record: value };
}
