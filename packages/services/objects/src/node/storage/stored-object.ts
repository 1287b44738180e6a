import { isClient } from "../../core/addresses.ts";
import type { Effect, Request } from "../../core/calls/messages.ts";
import { isFailure, type Outcome } from "../../core/calls/outcome.ts";
import { type EarlierRuns, type Path, RecentIds } from "../../core/calls/recent-ids.ts";
import { recall } from "../../core/calls/sessions.ts";
import type { List, ObjectKeys } from "../../core/keys.ts";
import { Draft } from "../../core/storage/draft.ts";
import { decodeRecord, isPurgeable, newRecord, type ObjectRecord } from "../../core/storage/record.ts";
import { sequenceAfter } from "../../core/storage/removed-summary.ts";
import type { Parts } from "../parts.ts";
import { readNextCalls } from "./next-calls.ts";
import type { Removals } from "./removals.ts";

interface Prepared {
  readonly request: Request | undefined;
  /** Whether a removed record may have known the call. */
  readonly mayBeRemoved: boolean;
  /** The calls that have followed it in the objects that it has changed through inner calls. */
  readonly next: readonly string[] | undefined;
}

type OwnParts = Parts & { readonly removals: Removals };

/** Whether this is the first attempt to start a run, on a node with a copy of the whole store. */
export function startsRun({ types, wiring, isSharded }: Parts, request: Request | undefined): boolean {
  if (request === undefined || request.isRetry || isSharded || isClient(wiring.address)) return false;
  const { type, method } = request;
  return types.get(type)!.workflow !== undefined && method === "start";
}

/** What a node has read of an object, and the changes that wait for the next commit. The async methods throw the store's errors. */
export class StoredObject {
  draft: Draft;
  readonly #parts: OwnParts;
  /** The revision that has created the record. */
  #created: number;
  /** Read for the first call with an id. */
  #ids: RecentIds | undefined;
  /** The latest job that `prepare` has read for. */
  #prepared: Prepared | undefined;

  private constructor(parts: OwnParts, draft: Draft, created: number) {
    this.#parts = parts;
    this.draft = draft;
    this.#created = created;
  }

  /** Also throws `ObjectVersionError`. With `isLikelyNew`, it believes this node's copy if that has no record. */
  static async read(parts: OwnParts, keys: ObjectKeys, isLikelyNew: boolean): Promise<StoredObject> {
    const { store, removals, types } = parts;
    // If the copy is behind, the commit fails.
    const isNew = isLikelyNew && (await store.get(keys.record, { consistency: "stale" })) === null;
    const entry = isNew ? null : await store.get(keys.record);
    if (entry)
      return new StoredObject(
        parts,
        new Draft(keys, decodeRecord(entry.value), entry.revision),
        entry.created,
      );
    const base = types.get(keys.type)!.workflow
      ? 0
      : sequenceAfter(await removals.read(keys.type), keys.name);
    return new StoredObject(parts, new Draft(keys, newRecord(base), 0), Number.POSITIVE_INFINITY);
  }

  /** Whether a call, or without a request the work that is due, must wait for `prepare`. */
  needsPreparing(request: Request | undefined, now: number): boolean {
    if (request === undefined) return this.#isPurgeable(now);
    if (request.id !== undefined && this.#ids === undefined) return true;
    return this.#mayBeOlder(request) || this.#hasCallees(request);
  }

  /** Whether this inner call repeats one that has had an effect in other objects. */
  #hasCallees({ id, origin, via }: Request): boolean {
    return id !== undefined && origin !== undefined && !!via?.length && this.#ids!.hasCallees(id);
  }

  async prepare(request: Request | undefined, now: number): Promise<void> {
    const { removals } = this.#parts;
    const { draft } = this;
    let mayBeRemoved = false;
    if (request === undefined && this.#isPurgeable(now)) await removals.add(draft.keys, draft.record);
    if (request?.id !== undefined) this.#ids ??= await this.#readIds();
    if (request && this.#mayBeOlder(request)) {
      const condition = await removals.conditionFor(draft.keys.type, request.since);
      mayBeRemoved = condition === undefined;
      if (condition && draft.revision === 0) draft.conditions.push(condition);
    }
    const next =
      request && this.#hasCallees(request)
        ? await readNextCalls(this.#parts.store, draft.keys.prefix, this.#ids!, request)
        : undefined;
    this.#prepared = { request, mayBeRemoved, next };
  }

  #isPurgeable(now: number): boolean {
    return this.draft.revision > 0 && isPurgeable(this.draft.record, now);
  }

  /** Whether an earlier attempt may have reached an earlier record of this object. */
  #mayBeOlder({ isRetry, since }: Request): boolean {
    return isRetry && since < this.#created;
  }

  async #readIds(): Promise<RecentIds> {
    const { keys, stored } = this.draft;
    const ids = new RecentIds(stored.r[1] > 1);
    const read = async (list: List, use: (value: string) => void): Promise<void> => {
      const [, first, last] = stored[list];
      if (first > last) return;
      for await (const { value } of this.#parts.store.entries(keys.entries(list, first, last))) use(value);
    };
    await read("r", (entry) => ids.readEntry(entry));
    await read("h", (entry) => ids.readBlock(entry));
    return ids;
  }

  /** Returns the outcome of an earlier attempt of this call, undefined if there was none, and null if the object cannot tell. */
  recallAttempt(request: Request): Outcome | null | undefined {
    const outcome = recall(this.draft.record.sessions, request);
    const mayBeRemoved = this.#prepared?.request === request && this.#prepared.mayBeRemoved;
    return outcome === undefined && mayBeRemoved ? null : outcome;
  }

  /** Like `recallAttempt`, for an earlier call with the same id. */
  recallId({ id, ageMs, failureId }: Request, now: number): Outcome | null | undefined {
    if (id === undefined) return undefined;
    const failure = failureId === undefined ? undefined : this.#ids!.failure(failureId, now);
    return failure ?? this.#ids!.recall(id, ageMs === undefined ? undefined : now - ageMs);
  }

  /** What the method that has made a call learns with its outcome. With `isRecalled`, an earlier run may have made further calls. */
  effectOf(request: Request, outcome: Outcome, isRecalled: boolean): Effect | undefined {
    const { id, origin } = request;
    if (id === undefined || origin === undefined || isFailure(outcome)) return undefined;
    if (!this.#ids!.recall(id, undefined)) return undefined;
    if (!isRecalled) return { hasEffect: true };
    return {
      hasEffect: true,
      next: [...this.#ids!.nextOf(id, origin), ...(this.nextInCallees(request) ?? [])],
    };
  }

  nextInCallees(request: Request | undefined): readonly string[] | undefined {
    return this.#prepared?.request === request ? this.#prepared?.next : undefined;
  }

  earlierRuns(id: string | undefined): EarlierRuns | undefined {
    return id === undefined ? undefined : this.#ids!.earlierRuns(id);
  }

  rememberId(id: string, outcome: Outcome, now: number, path?: Path): void {
    const { idsKept } = this.#parts.options;
    // The list has each id once. Only an expired failure can occur again.
    if (this.#ids!.recall(id, undefined)) return;
    const blocks = this.#ids!.add(id, outcome, now, idsKept, path);
    this.draft.rememberId(id, outcome, now, idsKept, blocks, path);
  }

  /** Lets the next commit remove what was deleted. `now` is the time for which the job was prepared. */
  cleanUp(now: number): void {
    this.draft.cleanUp(now);
    this.#ids = undefined;
  }

  onCommitted(record: ObjectRecord, revision: number): void {
    if (this.draft.revision === 0 && revision > 0) this.#created = revision;
    this.draft = new Draft(this.draft.keys, record, revision);
  }
}
