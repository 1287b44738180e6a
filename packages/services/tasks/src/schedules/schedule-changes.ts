import { type Cancel, type Clock, StoppedError, sleepUntil, TimeoutError } from "@coterie/host";
import { reasonOf } from "@coterie/queue";
import { Batcher, takeFitting } from "@coterie/service-kit";
import { isPassing } from "../passing.ts";
import { type Declaration, titleOf } from "./declaration.ts";
import { changesMax, declaredMax, type ScheduleStore } from "./schedule-store.ts";
import type { Action } from "./stored-schedules.ts";

interface Change {
  readonly action: Action;
  readonly declaration: Declaration;
  readonly count: 1;
  readonly bytes: number;
  readonly done: PromiseWithResolvers<void>;
}

/** Some of the identities that this process declares. A change sends only its own group again. */
interface Group {
  readonly identities: Set<string>;
  cancel?: Cancel | undefined;
}

const batchMax = { count: changesMax, bytes: 262_144 };
const retryMs = 500;
/** How long a change keeps the process running without an answer. */
const patienceMs = 30_000;

/** Tells the cluster which schedules this process declares, in order. `every` cannot wait, so failures become warnings. */
export class ScheduleChanges {
  readonly #clock: Clock;
  readonly #store: ScheduleStore;
  readonly #warn: (text: string) => void;
  readonly #batcher: Batcher<Change> = new Batcher({ send: (batch) => this.#send(batch), take: takeAlike });
  /** The changes that a caller or a warning must report. */
  readonly #unreported: Set<Change> = new Set();
  readonly #groups: Group[] = [];
  readonly #changedGroups: Set<Group> = new Set();
  readonly #stopping: AbortController = new AbortController();
  #endPatience: Cancel | undefined;

  constructor(clock: Clock, store: ScheduleStore, warn: (text: string) => void) {
    this.#clock = clock;
    this.#store = store;
    this.#warn = warn;
  }

  /** Resolves when the cluster has made the change. `bytes`: the size of the input. */
  add(action: Action, declaration: Declaration, bytes: number): Promise<void> {
    const change: Change = { action, declaration, count: 1, bytes, done: Promise.withResolvers() };
    change.done.promise.catch(() => {});
    if (action !== "replace") this.#unreported.add(change);
    if (!this.#endPatience) this.#renewPatience();
    this.#batcher.add(change);
    return change.done.promise;
  }

  /** The node learns of it before the next change. */
  setDeclared(identity: string, isDeclared: boolean): void {
    let group = this.#groups.find(({ identities }) => identities.has(identity));
    if (isDeclared === (group !== undefined)) return;
    group ??= this.#groups.find(({ identities }) => identities.size < declaredMax);
    if (group === undefined) {
      group = { identities: new Set() };
      this.#groups.push(group);
    }
    if (isDeclared) group.identities.add(identity);
    else group.identities.delete(identity);
    if (this.#changedGroups.size === 0) queueMicrotask(() => this.#sendGroups());
    this.#changedGroups.add(group);
  }

  #sendGroups(): void {
    for (const group of this.#stopping.signal.aborted ? [] : this.#changedGroups) {
      const { identities, cancel } = group;
      group.cancel = identities.size > 0 ? this.#store.declare([...identities]) : undefined;
      cancel?.();
    }
    this.#changedGroups.clear();
  }

  async #send(batch: readonly Change[]): Promise<void> {
    const { signal } = this.#stopping;
    const { action, declaration } = batch[0]!;
    const declarations = batch.map((change) => change.declaration);
    while (!signal.aborted)
      try {
        this.#sendGroups();
        const replaced = await this.#store.change(action, declarations, { signal });
        if (replaced.length > 0)
          this.#warn(
            `The ${titleOf(declaration)} replaces the stored ${replaced.join(" and the ")}, which now fires only while a process that declares it runs. If both are meant to stay, give each an id.`,
          );
        for (const change of batch) {
          this.#unreported.delete(change);
          change.done.resolve();
        }
        break;
      } catch (error) {
        if (!isPassing(error) || error instanceof StoppedError) {
          this.#fail(batch, error);
          break;
        }
        await sleepUntil(this.#clock, this.#clock.now() + retryMs, signal).catch(() => {});
      }
    this.#renewPatience();
  }

  #fail(changes: Iterable<Change>, error: unknown): void {
    const failed = [...changes].filter((change) => this.#unreported.delete(change));
    if (failed.length === 0) return;
    for (const { done } of failed) done.reject(error);
    const { action, declaration } = failed[0]!;
    const mayCommit = (error as { readonly mayCommit?: boolean } | undefined)?.mayCommit;
    const outcome = `${mayCommit ? "may not have been" : "was not"} ${action === "store" ? "stored" : "stopped"}`;
    const more = failed.length > 1 ? `, like ${failed.length - 1} more` : "";
    this.#warn(`The ${titleOf(declaration)} ${outcome}${more}: ${reasonOf(error)}`);
  }

  #renewPatience(): void {
    this.#endPatience?.();
    this.#endPatience = undefined;
    if (this.#unreported.size === 0) return;
    const release = this.#store.keepAlive?.();
    const cancel = this.#clock.wake(this.#clock.now() + patienceMs, () => {
      const text = `The cluster has not answered for ${patienceMs / 1_000} seconds. The process keeps trying while it runs.`;
      this.#fail(this.#unreported, new TimeoutError(text, { mayCommit: true }));
      this.#renewPatience();
    });
    this.#endPatience = () => {
      cancel();
      release?.();
    };
  }

  /** Resolves when the changes so far have succeeded or failed. */
  async settled(): Promise<void> {
    await Promise.allSettled([...this.#unreported].map(({ done }) => done.promise));
  }

  /** Resolves when no change is left to send. */
  sent(): Promise<void> {
    return this.#batcher.sent();
  }

  /** Gives up the changes that are left. Stored schedules stay. */
  stop(): void {
    const text = "The tasks were closed before the cluster had answered.";
    this.#fail(this.#unreported, new StoppedError(text, { mayCommit: true }));
    this.#batcher.close();
    this.#stopping.abort();
    this.#renewPatience();
    for (const { cancel } of this.#groups.splice(0)) cancel?.();
  }
}

/** A batch has one name, so that a name that the token does not allow fails alone. */
function takeAlike(waiting: Change[]): Change[] {
  const { action, declaration } = waiting[0]!;
  const end = waiting.findIndex(
    (change, i) =>
      i === changesMax || change.action !== action || change.declaration.name !== declaration.name,
  );
  const batch = takeFitting(waiting.slice(0, end < 0 ? undefined : end), batchMax);
  return waiting.splice(0, batch.length);
}
