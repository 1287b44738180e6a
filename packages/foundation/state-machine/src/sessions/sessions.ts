import { AnswerForgottenError, SessionExpiredError } from "../errors.ts";
import type { ReplicaRecords } from "../on-disk.ts";
import type { LogPosition } from "../state-machine.ts";
import { type SessionLimits, type SessionOptions, sessionLimits } from "./session-limits.ts";
import { recordsOf, SessionChanges, tableFrom } from "./session-records.ts";
import { type Session, type Table, table } from "./session-table.ts";
import { UseOrder } from "./use-order.ts";

/** The memory that a stored result takes in addition to its bytes. */
const answerOverhead = 200;

function bytesOf({ answers }: Session): number {
  let bytes = 0;
  for (const answer of answers.values()) bytes += answer.length + answerOverhead;
  return bytes;
}

/**
 * Stores the results of commands by session and sequence number. If a client sends a command again, it gets the stored result,
 * and the command is not applied twice (Ongaro's thesis, §6.3). The table is part of the replicated state: it is the same on
 * every replica and is included in snapshots, and so are its limits. Sessions expire by log time, never by a local clock.
 */
export class Sessions {
  /** The limits of a table for which no entry has set any. */
  presumed: SessionLimits;
  /** How often `keepPresumed` has taken effect. Only a later snapshot tells another member these limits. */
  presumptions = 0;
  #savesPresumed = false;
  /** The limits that the latest session was opened with. */
  #limits: SessionLimits | undefined;
  #sessions: UseOrder<Session> = new UseOrder();
  #bytes = 0;

  /** The changes since the last call to `takeChanges`; null if changes are not collected. */
  readonly #changes: SessionChanges | null;

  /** With `keepsChanges`, `takeChanges` must be called regularly. */
  constructor(options: SessionOptions = {}, keepsChanges = false) {
    this.presumed = sessionLimits(options);
    this.#changes = keepsChanges ? new SessionChanges() : null;
  }

  get limits(): SessionLimits {
    return this.#limits ?? this.presumed;
  }

  get size(): number {
    return this.#sessions.size;
  }

  /** About the memory that all stored results take. No command may depend on it. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The fewest sessions that must end so that the results of the others take at most this many bytes. O(results). */
  largest(bytesLeft: number): number[] {
    const sizes = Array.from(this.#sessions, ([id, session]) => ({ id, bytes: bytesOf(session) }));
    const ids: number[] = [];
    let left = this.#bytes;
    for (const { id, bytes } of sizes.sort((a, b) => b.bytes - a.bytes)) {
      if (left <= bytesLeft) break;
      ids.push(id);
      left -= bytes;
    }
    return ids;
  }

  /** Replaces the limits of all sessions. If there are too many sessions now, those that were idle longest end. */
  limit(limits: SessionLimits): void {
    this.#limits = limits;
    this.#changes?.limited(limits);
    while (this.#sessions.size > limits.sessionsMax) this.close(this.#sessions.oldest!.id);
  }

  /** Called for sessions that an old log or snapshot has without limits. A state on disk keeps its records. */
  keepPresumed(): void {
    if (this.#limits !== undefined || this.#savesPresumed || this.#changes !== null) return;
    this.#savesPresumed = true;
    this.presumptions++;
  }

  /** Returns the id of the new session, which is `wanted` unless an open session has that id. */
  open(wanted: number, { index, time }: LogPosition): number {
    this.expire(time);
    let id = wanted;
    while (this.#sessions.get(id) !== undefined) id--;
    this.#sessions.add(id, { lastActive: time, forgotten: 0, answers: new Map() });
    this.#changes?.touched(id, index);
    if (this.#sessions.size > this.limits.sessionsMax) this.close(this.#sessions.oldest!.id);
    return id;
  }

  close(id: number): void {
    const session = this.#sessions.get(id);
    if (session === undefined) return;
    this.#sessions.delete(id);
    this.#bytes -= bytesOf(session);
    this.#changes?.ended(id, session);
  }

  /** Ends the sessions that were idle for too long. O(ended sessions). */
  expire(time: number): void {
    for (let oldest = this.#sessions.oldest; oldest; oldest = this.#sessions.oldest) {
      const { lastActive } = oldest.value;
      if (time - lastActive <= this.limits.sessionTimeoutMs) return;
      this.close(oldest.id);
    }
  }

  /**
   * Returns the stored result, or applies the command and stores its result. Throws `SessionExpiredError` or
   * `AnswerForgottenError`, the same on every replica.
   */
  once(id: number, sequence: number, answered: number, at: LogPosition, apply: () => Uint8Array): Uint8Array {
    this.expire(at.time);
    const session = this.#sessions.get(id);
    if (session === undefined) throw new SessionExpiredError(id);
    this.#touch(id, session, at);
    const kept = session.answers.get(sequence);
    if (kept !== undefined) return kept;
    if (sequence <= session.forgotten) throw new AnswerForgottenError(id, sequence);
    const answer = apply();
    session.answers.set(sequence, answer);
    this.#bytes += answer.length + answerOverhead;
    this.#changes?.answered(id, sequence, at.index, answer);
    this.#forget(id, session, answered);
    return answer;
  }

  #touch(id: number, session: Session, { index, time }: LogPosition): void {
    session.lastActive = time;
    this.#sessions.use(id);
    this.#changes?.touched(id, index);
  }

  #forget(id: number, session: Session, answered: number): void {
    session.forgotten = Math.max(session.forgotten, answered);
    // Results are in the order in which their commands were applied, which is nearly the order of their numbers.
    for (const [sequence, answer] of session.answers) {
      const tooMany = session.answers.size > this.limits.answersMax;
      if (sequence > session.forgotten && !tooMany) return;
      session.answers.delete(sequence);
      this.#bytes -= answer.length + answerOverhead;
      session.forgotten = Math.max(session.forgotten, sequence);
      this.#changes?.forgotten(id, sequence);
    }
  }

  save(): Uint8Array {
    return table.encode({
      sessions: [...this.#sessions],
      limits: this.#savesPresumed ? this.limits : this.#limits,
    });
  }

  /** Replaces the table with an encoded table. Throws if the bytes are invalid. */
  load(bytes: Uint8Array): void {
    this.#replace(table.decode(bytes));
    if (this.size > 0) this.keepPresumed();
  }

  #replace({ sessions, limits }: Table): void {
    this.#limits = limits;
    this.#savesPresumed = false;
    this.#sessions = new UseOrder(sessions);
    this.#bytes = 0;
    for (const [, session] of this.#sessions) this.#bytes += bytesOf(session);
    this.#changes?.clear();
  }

  /** Returns the changes since the last call. */
  takeChanges(): Map<string, Uint8Array | null> {
    return this.#changes?.take(this.#sessions) ?? new Map();
  }

  /** Returns the whole table as records. */
  records(): Map<string, Uint8Array> {
    return recordsOf({ sessions: [...this.#sessions], limits: this.#limits });
  }

  /** Throws `RecordFormatError`. */
  loadRecords(records: ReplicaRecords): void {
    this.#replace(tableFrom(records));
  }
}
