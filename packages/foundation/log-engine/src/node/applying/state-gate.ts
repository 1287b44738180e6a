import { type Host, Waiting } from "@coterie/node-kit";
import type { Cancel, Wait } from "@coterie/ports";
import { isThenable } from "@coterie/state-machine/internal";
import { warnOfMachine } from "../../warn.ts";

export interface GateParts {
  readonly host: Pick<Host, "clock" | "warn">;
  readonly group: string;
  /** The default timeout of a read. */
  readonly timeoutMs: number;
  readonly timedOut: (timeoutMs: number) => Error;
}

/** A command that takes this long is reported. */
const slowMs = 5_000;

/** A readers-writer lock on a state whose commands or queries are asynchronous. Readers and the one writer take turns. */
export class StateGate {
  /** Whether a command or a query has ever returned a promise. */
  isAsync = false;
  readonly #parts: GateParts;
  readonly #waiting: Waiting<unknown>;
  readonly #queued: Map<number, () => unknown> = new Map();
  readonly #running: Set<number> = new Set();
  #next = 1;
  #isLocked = false;
  #drained: (PromiseWithResolvers<void> & { readonly since: number }) | undefined;
  /** The writer's turn lasts as long as it has waited, so that slow queries leave it half of the time. */
  #turnEndsAt = Number.NEGATIVE_INFINITY;
  #endWatch: Cancel = () => {};
  #stopped: (() => Error) | undefined;

  constructor(parts: GateParts) {
    this.#parts = parts;
    this.#waiting = new Waiting(parts.host.clock);
  }

  /** Runs a query between two commands. Commands stop waiting for a query whose caller has given up. The call began at `began`. */
  read<Answer>(query: () => Answer, wait: Wait, began: number): Answer | Promise<Answer> {
    if (this.#isLocked) return this.#enqueue(query, wait, began, false);
    const answer = query();
    return isThenable(answer) ? this.#enqueue(() => answer, wait, began, true) : answer;
  }

  #enqueue<Answer>(query: () => Answer, wait: Wait, began: number, hasBegun: boolean): Promise<Answer> {
    const { host, timedOut } = this.#parts;
    const id = this.#next++;
    // A stale read with a timeout of 0 only refuses to wait for the leader.
    const timeoutMs = wait.timeoutMs || this.#parts.timeoutMs;
    const failures = { timedOut: () => timedOut(timeoutMs) };
    const answer = this.#waiting.wait(id, wait, began + timeoutMs - host.clock.now(), failures);
    if (hasBegun) this.#run(id, query);
    else this.#queued.set(id, query);
    if (this.#stopped) this.#waiting.refuseAll(this.#stopped);
    return answer.finally(() => this.#leave(id)) as Promise<Answer>;
  }

  #run(id: number, query: () => unknown): void {
    const refuse = (error: unknown): void => void this.#waiting.refuse(id, error as Error);
    try {
      const answer = query();
      if (!isThenable(answer)) return void this.#waiting.answer(id, answer);
      this.isAsync = true;
      this.#running.add(id);
      Promise.resolve(answer).then((value) => this.#waiting.answer(id, value), refuse);
    } catch (error) {
      refuse(error);
    }
  }

  #leave(id: number): void {
    this.#queued.delete(id);
    this.#running.delete(id);
    if (this.#running.size > 0 || !this.#drained) return;
    this.#turnEndsAt = 2 * this.#parts.host.clock.now() - this.#drained.since;
    this.#drained.resolve();
    this.#drained = undefined;
  }

  /** Holds back new queries. If queries are running, returns a promise that the writer must await. */
  lock(): Promise<void> | undefined {
    this.#isLocked = true;
    if (this.#running.size === 0) return undefined;
    this.#drained ??= { ...Promise.withResolvers<void>(), since: this.#parts.host.clock.now() };
    return this.#drained.promise;
  }

  unlock(): void {
    this.#isLocked = false;
    if (this.#queued.size === 0) return;
    for (const [id, query] of this.#queued) {
      // A query has found damage.
      if (this.#isLocked) return;
      this.#queued.delete(id);
      this.#run(id, query);
    }
  }

  /** Called between two commands. Unlocks if the writer has had its turn. */
  share(): void {
    if (this.#parts.host.clock.now() >= this.#turnEndsAt) this.unlock();
  }

  /** Warns while an asynchronous command is overdue. A health problem would move leaders, although all members may be as slow. */
  watch(command: PromiseLike<unknown>, index: number): void {
    this.isAsync = true;
    if (this.#stopped) return;
    this.#warnAfter(this.#parts.host.clock.now(), slowMs, index);
    const end = (): void => this.#endWatch();
    command.then(end, end);
  }

  #warnAfter(began: number, ms: number, index: number): void {
    const { host, group } = this.#parts;
    this.#endWatch = host.clock.wake(began + ms, () => {
      this.#warnAfter(began, 4 * ms, index);
      warnOfMachine(
        host,
        `The state machine of group ${group} has been applying entry ${index} for ${ms / 1_000} s. Commands and reads on this node wait until the promise of apply settles. Check its database, and that apply does not wait for a call to its own group.`,
      );
    });
  }

  /** Rejects the reads. */
  stop(error: () => Error): void {
    this.#stopped = error;
    this.#endWatch();
    this.#queued.clear();
    this.#waiting.refuseAll(error);
  }

  /** Waits for a command before the state is closed, but not for ever. */
  async finish(command: PromiseLike<unknown>): Promise<boolean> {
    const { host, group, timeoutMs } = this.#parts;
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const cancel = host.clock.wake(host.clock.now() + timeoutMs, () => {
      warnOfMachine(
        host,
        `Group ${group} closes although apply has not finished. The next start applies the command again.`,
      );
      resolve(false);
    });
    void Promise.allSettled([command]).then(() => resolve(true));
    return promise.finally(cancel);
  }
}
