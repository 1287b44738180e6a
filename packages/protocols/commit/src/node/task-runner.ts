import { errorText, type Host, isError } from "@coterie/node-kit";
import type { Task } from "../core/effects.ts";
import type { ParticipantsCore } from "../core/two-phase/participants-core.ts";
import { LostError } from "../errors.ts";
import type { Participant } from "../participants/participant.ts";
import { warnOnce } from "../participants/warn-once.ts";

export interface TaskRunnerParts {
  readonly host: Host;
  readonly participants: ReadonlyMap<string, Participant>;
  readonly core: ParticipantsCore;
  /** Must be called after each change to the core. */
  readonly touch: () => void;
  readonly trouble: (name: string, transaction: string | undefined, error: unknown) => void;
  /** Called with the error of a failed vote, before the core gets its text. */
  readonly refused?: (name: string, transaction: string, error: unknown) => void;
}

/** Error codes of conflicts: this package's, and those of PostgreSQL and MySQL for serialization failures and deadlocks. */
const conflicts: ReadonlySet<unknown> = new Set([
  "COMMIT_CONFLICT",
  "40001",
  "40P01",
  "ER_LOCK_DEADLOCK",
  "ER_XA_RBDEADLOCK",
  "ER_CHECKREAD",
]);

/** Returns whether the error, from this node or another, is a conflict: the same work may succeed when it is retried. */
export function isConflict(error: unknown): boolean {
  const { code, remoteCode } = (error ?? {}) as { code?: unknown; remoteCode?: unknown };
  return conflicts.has(remoteCode ?? code);
}

/** The code that another node gets for a failed vote. A gateway, or an error without a code, only wraps the database's error. */
function codeOf(error: unknown, depth: number = 0): string | undefined {
  const { code, remoteCode = code, cause } = (error ?? {}) as Record<string, unknown>;
  const own = typeof remoteCode === "string" ? remoteCode.slice(0, codeLengthMax) : undefined;
  const wraps = (own === undefined || own === "COMMIT_CONFLICT") && depth < causesMax;
  return (wraps ? codeOf(cause, depth + 1) : undefined) ?? own;
}

const [codeLengthMax, causesMax] = [128, 8];

/** Time after which a failing task causes a warning. A server's restart is usually quicker. */
const lastingMs = 10_000;
const repeatMs = 600_000;
/** So soon after a failure, `recover` of a database resolves without asking its server. */
const searchPauseMs = 2_000;

/** Carries out the core's tasks at this node's participants, one at a time for each transaction. */
export class TaskRunner {
  readonly #parts: TaskRunnerParts;
  readonly #underWay: Set<string> = new Set();
  readonly lastErrors: Map<string, unknown> = new Map();
  /** The times of the first and the latest failure of each task that has not succeeded since. */
  readonly #failing: Map<string, { readonly first: number; readonly latest: number }> = new Map();
  readonly #warnedAt: Map<string, number> = new Map();
  /** Whether the node has stopped. Later results are ignored. */
  #stopped = false;

  constructor(parts: TaskRunnerParts) {
    this.#parts = parts;
  }

  async run(name: string, task: Task): Promise<void> {
    const transaction = task.type === "recover" ? undefined : task.transaction;
    const key = `${name}/${transaction ?? ""}`;
    // The core repeats tasks that take a long time. Running them twice would not help a slow database.
    if (this.#underWay.has(key)) return;
    this.#underWay.add(key);
    this.#parts.host.reach(`commit:${task.type}`);
    let report = (): void => {};
    try {
      report = await this.#do(this.#parts.participants.get(name)!, name, task);
      const failing = this.#failing.get(key);
      if (
        failing &&
        (task.type !== "recover" || this.#parts.host.clock.now() > failing.latest + searchPauseMs)
      )
        this.#failing.delete(key);
    } catch (error) {
      if (!this.#stopped) this.#warnIfLasting(key, name, task, error);
      this.lastErrors.set(name, error);
      if (task.type === "commit") report = () => this.#parts.core.failed(name, task.transaction);
      if (!this.#stopped) this.#parts.trouble(name, transaction, error);
    } finally {
      this.#underWay.delete(key);
    }
    if (this.#stopped) return;
    this.#parts.host.reach(`commit:${task.type}-done`);
    report();
    this.#parts.touch();
  }

  #warnIfLasting(key: string, name: string, task: Task, error: unknown): void {
    const { host, core } = this.#parts;
    const now = host.clock.now();
    const first = this.#failing.get(key)?.first ?? now;
    this.#failing.set(key, { first, latest: now });
    if (now < first + lastingMs || now < (this.#warnedAt.get(name) ?? -repeatMs) + repeatMs) return;
    // `trouble` warns of these at once.
    if (task.type === "commit" && core.isConfirming(name, task.transaction)) return;
    this.#warnedAt.set(name, now);
    const what =
      task.type === "recover" ? "list its prepared transactions" : `${task.type} ${task.transaction}`;
    host.warn(
      `${name} has failed to ${what} for ${Math.round((now - first) / 1_000)} s, so locks may still be held. The node keeps trying. Cause: ${errorText(error)}`,
    );
  }

  /** Returns a function that reports the result to the core. */
  async #do(participant: Participant, name: string, task: Task): Promise<() => void> {
    const { host, core } = this.#parts;
    if (task.type === "recover") {
      const promised = await participant.recover(host);
      const found = promised.map(({ transaction, participants }) => ({ transaction, participants }));
      return () => core.recovered(name, found, host.clock.now());
    }
    const { transaction } = task;
    if (task.type === "prepare") {
      try {
        const vote = await participant.prepare(transaction, task.participants);
        return () => core.prepared(name, transaction, vote, host.clock.now());
      } catch (error) {
        const no = { reason: isError(error) ? error.message : String(error), conflict: isConflict(error) };
        this.#parts.refused?.(name, transaction, error);
        return () => core.prepared(name, transaction, { ...no, code: codeOf(error) }, host.clock.now());
      }
    }
    try {
      await (task.type === "commit" ? participant.commit(transaction) : participant.abort(transaction));
    } catch (error) {
      if (!(error instanceof LostError)) throw error;
      if (!core.isConfirming(name, transaction)) host.warn(error.message);
      else
        warnOnce(
          host,
          `${name} does not know the committed transaction ${transaction}. It has probably committed it before the node's restart. Check its data if it may have lost prepared changes.`,
          `unknown commits of ${name}`,
        );
      return () => core.followed(name, transaction, host.clock.now(), true);
    }
    return () => core.followed(name, transaction, host.clock.now());
  }

  stop(): void {
    this.#stopped = true;
  }
}
