import { StoppedError, sleepUntil, TimeoutError } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Cancel, Clock } from "@coterie/ports";
import { reasonOf } from "@coterie/queue";
import { Batcher } from "@coterie/service-kit/internal";
import { isPassing } from "../transient-errors.ts";
import { type Declaration, identityOf, titleOf } from "./declaration.ts";
import { type Action, changesMax, declaredMax, type ScheduleStore } from "./schedule-store.ts";

/** Changes that are sent together. They have one name, so that a name that the token does not allow fails alone. */
interface Batch {
  readonly action: Action;
  readonly declarations: Declaration[];
  bytes: number;
  readonly done: PromiseWithResolvers<void>;
  /** Why the cluster has refused single declarations, by their identities. */
  refused?: ReadonlyMap<string, string>;
}

/** Some of the identities that this process declares. A change sends only its own group again. */
interface Group {
  readonly versions: Map<string, string>;
  cancel?: Cancel | undefined;
}

const batchBytesMax = 262_144;
const retryMs = 500;
/** How long a change keeps the process running without an answer. */
const patienceMs = 30_000;

/** Tells the cluster which schedules this process declares, in order for each name. `every` cannot wait, so failures become warnings. */
export class ScheduleChanges {
  readonly #clock: Clock;
  readonly #store: ScheduleStore;
  readonly #warn: (text: string) => void;
  readonly #onReturn: (identity: string) => void;
  readonly #batcher: Batcher<Batch> = new Batcher({
    send: ([batch]) => this.#send(batch!),
    take: (waiting) => [waiting.shift()!],
  });
  /** For each name, its last batch, until that is sent or reported. */
  readonly #open: Map<string, Batch> = new Map();
  /** The batches that a caller or a warning must report. */
  readonly #unreported: Set<Batch> = new Set();
  readonly #groups: Set<Group> = new Set();
  readonly #groupsWithRoom: Set<Group> = new Set();
  readonly #groupOf: Map<string, Group> = new Map();
  readonly #changedGroups: Set<Group> = new Set();
  readonly #stopping: AbortController = new AbortController();
  #endPatience: Cancel | undefined;

  /** `onReturn` must store a schedule again. */
  constructor(
    clock: Clock,
    store: ScheduleStore,
    warn: (text: string) => void,
    onReturn: (identity: string) => void,
  ) {
    this.#onReturn = onReturn;
    this.#clock = clock;
    this.#store = store;
    this.#warn = warn;
  }

  /** Resolves when the cluster has made the change. `bytes`: the size of the input. */
  add(action: Action, declaration: Declaration, bytes: number): Promise<void> {
    let batch = this.#open.get(declaration.name);
    if (
      batch?.action !== action ||
      batch.declarations.length === changesMax ||
      batch.bytes + bytes > batchBytesMax
    ) {
      batch = { action, declarations: [], bytes: 0, done: Promise.withResolvers() };
      batch.done.promise.catch(() => {});
      this.#open.set(declaration.name, batch);
      this.#unreported.add(batch);
      if (!this.#endPatience) this.#renewPatience();
      this.#batcher.add(batch);
    }
    batch.declarations.push(declaration);
    batch.bytes += bytes;
    return action === "store" && declaration.id === undefined
      ? unlessRefused(batch, declaration)
      : batch.done.promise;
  }

  #close(batch: Batch): void {
    const { name } = batch.declarations[0]!;
    if (this.#open.get(name) === batch) this.#open.delete(name);
  }

  /** The node learns of it before the next change. `version` is as in `Versions`; undefined: no longer declared. */
  setDeclared(identity: string, version: string | undefined): void {
    if (version === this.#groupOf.get(identity)?.versions.get(identity)) return;
    const [withRoom = { versions: new Map<string, string>() }] = this.#groupsWithRoom;
    const group = this.#groupOf.get(identity) ?? withRoom;
    if (version !== undefined) {
      group.versions.set(identity, version);
      this.#groupOf.set(identity, group);
    } else {
      group.versions.delete(identity);
      this.#groupOf.delete(identity);
    }
    this.#groups.add(group);
    if (group.versions.size < declaredMax) this.#groupsWithRoom.add(group);
    else this.#groupsWithRoom.delete(group);
    this.#sendSoon(group);
  }

  #sendSoon(group: Group): void {
    if (this.#changedGroups.size === 0) queueMicrotask(() => this.#sendGroups());
    this.#changedGroups.add(group);
  }

  #sendGroups(): void {
    for (const group of this.#stopping.signal.aborted ? [] : this.#changedGroups) {
      const { versions, cancel } = group;
      const onReturn = (identities: readonly string[]): void => {
        if (this.#stopping.signal.aborted) return;
        this.#sendSoon(group);
        for (const identity of identities) this.#onReturn(identity);
      };
      group.cancel = versions.size > 0 ? this.#store.declare(new Map(versions), onReturn) : undefined;
      cancel?.();
    }
    this.#changedGroups.clear();
  }

  async #send(batch: Batch): Promise<void> {
    const { signal } = this.#stopping;
    const { action, declarations } = batch;
    const declaration = declarations[0]!;
    this.#close(batch);
    while (!signal.aborted)
      try {
        this.#sendGroups();
        const { replaced, refused } = await this.#store.change(action, declarations, { signal });
        if (replaced.length > 0)
          this.#warn(
            `The ${titleOf(declaration)} replaces the stored ${replaced.join(" and the ")}. If both are meant to stay, give each an id.`,
          );
        if (refused.length > 0) {
          batch.refused = new Map(refused);
          const [identity, reason] = refused[0]!;
          const first = declarations.find((one) => identityOf(one) === identity)!;
          const more = refused.length > 1 ? `, like ${refused.length - 1} more` : "";
          this.#warn(`The ${titleOf(first)} was not stored${more}. ${reason}`);
        }
        this.#unreported.delete(batch);
        batch.done.resolve();
        break;
      } catch (error) {
        if (!isPassing(error) || error instanceof StoppedError) {
          this.#fail([batch], error);
          break;
        }
        await sleepUntil(this.#clock, this.#clock.now() + retryMs, signal).catch(() => {});
      }
    this.#renewPatience();
  }

  #fail(batches: Iterable<Batch>, error: unknown): void {
    const failed = [...batches].filter((batch) => this.#unreported.delete(batch));
    if (failed.length === 0) return;
    for (const batch of failed) {
      this.#close(batch);
      batch.done.reject(error);
    }
    const { action, declarations } = failed[0]!;
    const count = failed.reduce((sum, batch) => sum + batch.declarations.length, 0);
    const mayCommit = (error as { readonly mayCommit?: boolean } | undefined)?.mayCommit;
    const outcome = `${mayCommit ? "may not have been" : "was not"} ${action === "store" ? "stored" : "stopped"}`;
    const more = count > 1 ? `, like ${count - 1} more` : "";
    this.#warn(`The ${titleOf(declarations[0]!)} ${outcome}${more}: ${reasonOf(error)}`);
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
    for (const { cancel } of this.#groups) cancel?.();
    for (const known of [this.#groups, this.#groupsWithRoom, this.#groupOf]) known.clear();
  }
}

function unlessRefused(batch: Batch, declaration: Declaration): Promise<void> {
  const stored = batch.done.promise.then(() => {
    const reason = batch.refused?.get(identityOf(declaration));
    if (reason) throw new OptionError(`The ${titleOf(declaration)} was not stored. ${reason}`);
  });
  stored.catch(() => {});
  return stored;
}
