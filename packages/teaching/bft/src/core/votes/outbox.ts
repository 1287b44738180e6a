import type { Log, LogCoreEffect, Position, StoredEffect } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import type { Message } from "../../gen/bft.ts";
import type { BftEffect } from "./evidence.ts";

type Effect = LogCoreEffect<Message, BftEffect>;

/**
 * Holds back messages until the votes and decisions that precede them are on disk. After a crash at any point, a member
 * therefore still knows everything that it has sent.
 */
export class Outbox {
  #waiting: Effect[] = [];
  /** Whether the state that is stored next to the log entries has changed. */
  isDirty = false;
  /** The log now begins after this position, but the position is not stored yet. */
  compacted: Position | undefined;
  #ticket = 0;
  #stored = 0;
  /** The last entry that was passed to the disk, and the last durable entry. */
  #written: number;
  stable: number;

  constructor(lastIndex: number) {
    this.#written = lastIndex;
    this.stable = lastIndex;
  }

  /** Whether all votes and decisions of this member are on its disk. */
  isDurable(log: Log): boolean {
    return !this.isDirty && this.stable === log.lastIndex && this.#stored === this.#ticket;
  }

  push(effect: Effect): void {
    this.#waiting.push(effect);
  }

  send(to: NodeId, body: NonNullable<Message["body"]>): void {
    this.push({ type: "send", to, message: { body } });
  }

  /** Returns the effects to perform now. Entries are written first, since the state refers to them. */
  take(log: Log, state: () => Uint8Array): readonly Effect[] {
    const whenDurable = this.#waiting;
    this.#waiting = [];
    const isNew = log.lastIndex > this.#written;
    if (this.compacted) this.isDirty = true;
    if (!isNew && !this.isDirty && this.#stored === this.#ticket) return whenDurable;
    if (!isNew && !this.isDirty && whenDurable.length === 0) return whenDurable;
    const entries = isNew ? [{ entries: log.from(this.#written + 1) }] : [];
    const states = this.isDirty ? [{ record: { $case: "state" as const, value: state() } }] : [];
    const cuts = this.compacted
      ? [{ record: { $case: "compacted" as const, value: place(this.compacted) } }]
      : [];
    this.#written = log.lastIndex;
    this.isDirty = false;
    this.compacted = undefined;
    const stored: StoredEffect = { type: "stored", ticket: ++this.#ticket, last: place(log.last) };
    const records = [...entries, ...states, ...cuts];
    return [{ type: "persist", records, whenDurable: [stored, ...whenDurable] }];
  }

  stored({ ticket, last }: StoredEffect, log: Log): void {
    log.demand(ticket === this.#stored + 1, `write ${ticket} completed after ${this.#stored}`);
    this.#stored = ticket;
    this.stable = last.index;
  }
}

function place({ index, term, time }: Position): Position {
  return { index, term, time };
}
