import { RecordFormatError } from "../errors.ts";
import type { ReplicaChanges } from "../on-disk.ts";
import { decodeLimits, limitNumbers, type SessionLimits } from "./session-limits.ts";
import { encodeNumbers, type Session, type Table } from "./session-table.ts";

/*
 * Sessions as records that are stored with a state on disk: `session/<id>` contains order, lastActive and forgotten;
 * `answer/<id>/<sequence>` contains order and the result's bytes. Numbers are float64, little endian. `order` is the index of
 * the entry that last used the session or produced the result. It restores the order of sessions and results in memory. This
 * order is part of the replicated state, because it decides which sessions and results are removed first.
 * `limits` contains the limits, once an entry has set them.
 */

const sessionBytes = 24;
const limitsKey = "limits";

function sessionKey(id: number): string {
  return `session/${id}`;
}

function answerKey(id: number, sequence: number): string {
  return `answer/${id}/${sequence}`;
}

function encodeSession(order: number, { lastActive, forgotten }: Session): Uint8Array {
  return encodeNumbers([order, lastActive, forgotten]);
}

function encodeAnswer(order: number, answer: Uint8Array): Uint8Array {
  return encodeNumbers([order], answer);
}

/**
 * Adds the changes of one call of `store` to earlier changes that are not written yet. A result is stored only once, so a result
 * that is removed before it was written leaves no change at all.
 */
export function mergeChanges(unwritten: Map<string, Uint8Array | null>, changes: ReplicaChanges): void {
  for (const [key, value] of changes)
    if (value === null && key.startsWith("answer/") && unwritten.get(key)) unwritten.delete(key);
    else unwritten.set(key, value);
}

/** Collects the changes to the session table since the table was last stored. */
export class SessionChanges {
  /** The sessions that were used, each with the index of the last entry that used it. */
  readonly #touched: Map<number, number> = new Map();
  #records: Map<string, Uint8Array | null> = new Map();

  limited(limits: SessionLimits): void {
    this.#records.set(limitsKey, encodeNumbers(limitNumbers(limits)));
  }

  touched(id: number, index: number): void {
    this.#touched.set(id, index);
  }

  answered(id: number, sequence: number, index: number, answer: Uint8Array): void {
    this.#records.set(answerKey(id, sequence), encodeAnswer(index, answer));
  }

  forgotten(id: number, sequence: number): void {
    this.#records.set(answerKey(id, sequence), null);
  }

  ended(id: number, { answers }: Session): void {
    this.#touched.delete(id);
    this.#records.set(sessionKey(id), null);
    for (const sequence of answers.keys()) this.forgotten(id, sequence);
  }

  /** Returns the changes and clears them. */
  take(sessions: Pick<ReadonlyMap<number, Session>, "get">): Map<string, Uint8Array | null> {
    const changes = this.#records;
    for (const [id, index] of this.#touched)
      changes.set(sessionKey(id), encodeSession(index, sessions.get(id)!));
    this.clear();
    return changes;
  }

  clear(): void {
    if (this.#touched.size > 0) this.#touched.clear();
    this.#records = new Map();
  }
}

/**
 * The whole table as records. Here `order` is the position in the table, not the index of an entry. Each session and each
 * result comes from a separate log entry, so these numbers are lower than the index of any later entry.
 */
export function recordsOf({ sessions, limits }: Table): Map<string, Uint8Array> {
  const records = new Map<string, Uint8Array>();
  if (limits) records.set(limitsKey, encodeNumbers(limitNumbers(limits)));
  let order = 0;
  for (const [id, session] of sessions) {
    records.set(sessionKey(id), encodeSession(order++, session));
    let answered = 0;
    for (const [sequence, answer] of session.answers)
      records.set(answerKey(id, sequence), encodeAnswer(answered++, answer));
  }
  return records;
}

/** Restores the table from records, and ignores other kinds of records. Throws `RecordFormatError`. */
export function tableFrom(records: ReadonlyMap<string, Uint8Array>): Table {
  const sessions: { readonly id: number; readonly order: number; readonly session: Session }[] = [];
  const answers = new Map<number, { sequence: number; order: number; answer: Uint8Array }[]>();
  for (const [key, bytes] of records) {
    const [kind, id, sequence] = key.split("/");
    if (kind !== "session" && kind !== "answer") continue;
    if (bytes.length < (kind === "session" ? sessionBytes : 8)) throw new RecordFormatError(key);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const order = view.getFloat64(0, true);
    if (kind === "session") {
      const session = {
        lastActive: view.getFloat64(8, true),
        forgotten: view.getFloat64(16, true),
        answers: new Map(),
      };
      sessions.push({ id: Number(id), order, session });
    } else {
      const given = answers.get(Number(id)) ?? [];
      given.push({ sequence: Number(sequence), order, answer: bytes.slice(8) });
      answers.set(Number(id), given);
    }
  }
  sessions.sort((a, b) => a.order - b.order);
  for (const { id, session } of sessions) {
    const given = answers.get(id) ?? [];
    answers.delete(id);
    for (const { sequence, answer } of given.sort((a, b) => a.order - b.order))
      session.answers.set(sequence, answer);
  }
  const [stray] = answers.keys();
  if (stray !== undefined) throw new RecordFormatError(`answer/${stray}`);
  const stored = records.get(limitsKey);
  const limits = stored && decodeLimits(stored);
  if (stored && !limits) throw new RecordFormatError(limitsKey);
  return { sessions: sessions.map(({ id, session }) => [id, session]), limits };
}
