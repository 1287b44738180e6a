import { deleteOldest, errorText } from "@coterie/node-kit";
import { ChangeWaiter } from "@coterie/service-kit/internal";
import { fullnessOf } from "@coterie/store/internal/face";
import { isClient } from "../../core/addresses.ts";
import { ObjectKeys } from "../../core/keys.ts";
import { Draft } from "../../core/storage/draft.ts";
import { decodeRecord } from "../../core/storage/record.ts";
import type { Registry } from "../../node/placement/registry.ts";
import { type IndexedRun, oldestRuns } from "../search/oldest-runs.ts";
import { entriesOf, runIn } from "../search/run-index.ts";
import { hasEnded } from "../state.ts";
import { type DeletionParts, deleteRun } from "./delete-run.ts";
import { awaitsRetry, expiryOf } from "./retention.ts";

type OwnParts = DeletionParts & { readonly registry: Registry };

/** Whether runs were deleted, some may be deleted soon, or there are none to delete. */
type Relief = "deleted" | "soon" | "none";

/** Runs are deleted from the first share of the store's steady quota, until the store is below the second. */
const [highShare, lowShare] = [0.9, 0.85];
/** A run stays at least this long after its end, for callers that its node does not know. */
const graceMs = 2_000;
/** A caller that has waited for a run has this long to fetch the result. */
const awaitedMs = 60_000;
const awaitedMax = 100_000;
const batchMax = 64;
const warnEveryMs = 600_000;

/** Deletes the oldest completed and cancelled runs of this process's workflows while the store is almost full. */
export class FinishedRuns {
  readonly #parts: OwnParts;
  readonly #types: readonly string[];
  /** The sessions that wait for each run, by the key of its record. */
  readonly #awaited: Map<string, Set<string>> = new Map();
  #pass: Promise<Relief> | undefined;
  #warnAt = 0;

  constructor(parts: OwnParts) {
    this.#parts = parts;
    this.#types = [...parts.types].flatMap(([type, { workflow }]) => (workflow ? type : []));
  }

  /** Must be called when a caller has asked for the result of a run. */
  onAsked({ record }: ObjectKeys, session: string, mustWait: boolean): void {
    const sessions = this.#awaited.get(record) ?? new Set();
    if (mustWait) sessions.add(session);
    else sessions.delete(session);
    if (sessions.size > 0) this.#awaited.set(record, sessions);
    else this.#awaited.delete(record);
    if (this.#awaited.size > awaitedMax) deleteOldest(this.#awaited);
  }

  /** Runs until the node stops, and never rejects. */
  async watch(): Promise<void> {
    const { host, wiring, stopped } = this.#parts;
    while (this.#types.length > 0 && !stopped.aborted) {
      const fullness = (await this.#fullness()) ?? 0;
      if (fullness >= highShare) await this.makeRoom();
      // A client has to ask its gateway.
      const pauseMs = isClient(wiring.address) && fullness < 0.5 ? 5_000 : 1_000;
      await new ChangeWaiter(host.clock).next([stopped], host.clock.now() + pauseMs);
    }
  }

  #fullness(): Promise<number | null> {
    return fullnessOf(this.#parts.store, { signal: this.#parts.stopped });
  }

  /** Deletes runs if the quota is almost used up, whatever else has refused a write. Never rejects. */
  makeRoom(): Promise<Relief> {
    const { stopped, warn } = this.#parts;
    this.#pass ??= this.#deleteOldest()
      .catch((error: unknown): Relief => {
        if (!stopped.aborted)
          warn("finished runs", `Finished runs cannot be deleted to make room: ${errorText(error)}`);
        return "none";
      })
      .finally(() => {
        this.#pass = undefined;
      });
    return this.#pass;
  }

  async #deleteOldest(): Promise<Relief> {
    const { isSharded, store, options, stopped: signal } = this.#parts;
    // If only one shard is full, it soon gets a higher limit or hands over keys.
    if (((await this.#fullness()) ?? 0) < highShare) return isSharded ? "soon" : "none";
    const seen = new Set<Relief>();
    const stored = { store, prefix: options.prefix };
    await this.#deleteUntilLow(this.#expiredFailures(), seen);
    await this.#deleteUntilLow(oldestRuns(stored, this.#types, ["completed", "cancelled"], { signal }), seen);
    if (seen.has("deleted")) return "deleted";
    // Another worker may have made room in the meantime.
    return seen.has("soon") || ((await this.#fullness()) ?? 1) < highShare ? "soon" : "none";
  }

  /**
   * Only its record keeps a failed run's work from being repeated, so it stays unless its workflow has `keepMs`. If a release has
   * added that option, the run's alarm may be up to a week away.
   */
  async *#expiredFailures(): AsyncGenerator<IndexedRun> {
    const { host, store, options, types, stopped: signal } = this.#parts;
    for (const [type, { workflow }] of types) {
      if (workflow?.keepMs === undefined) continue;
      for await (const run of oldestRuns({ store, prefix: options.prefix }, [type], ["failed"], { signal })) {
        if (run.startedAt + workflow.keepMs > host.clock.wall()) break;
        yield run;
      }
    }
  }

  async #deleteUntilLow(runs: AsyncGenerator<IndexedRun>, seen: Set<Relief>): Promise<void> {
    // The batches grow, so that a small store loses few runs, and a large one makes room quickly.
    for (let size = 1; ((await this.#fullness()) ?? 0) >= lowShare; size = Math.min(batchMax, size + 1)) {
      const steps = await Promise.all(Array.from({ length: size }, () => runs.next()));
      const batch = steps.flatMap(({ done, value }) => (done ? [] : this.#delete(value)));
      for (const relief of await Promise.all(batch)) seen.add(relief);
      if (batch.length < size) return;
    }
  }

  async #delete({ type, id, startedAt, key }: IndexedRun): Promise<Relief> {
    const { host, store, options, registry, wiring, stopped: signal } = this.#parts;
    const keys = new ObjectKeys(options.prefix, type, id);
    const now = Math.floor(host.clock.wall());
    // Only the run's node knows who waits for it.
    const isElsewhere = (registry.placement.owner(type, id, 1)?.id ?? wiring.address) !== wiring.address;
    const isRecent = (at: number): boolean =>
      Math.abs(now - at) < (isElsewhere || this.#awaited.has(keys.record) ? awaitedMs : graceMs);
    if (isRecent(startedAt)) return "soon";
    const entry = await store.get(keys.record, { signal });
    const draft = entry && new Draft(keys, decodeRecord(entry.value), entry.revision);
    const run = draft && runIn(draft.record);
    // An interrupted deletion has left this entry of the index.
    if (!run) await store.delete(key, { signal });
    // The outbox has the result until the parent has stored it.
    if (!run || !hasEnded(run) || run.outbox.length > 0 || run.hook) return "none";
    if (isRecent(run.endedAt!)) return "soon";
    const keepMs = this.#parts.types.get(type)?.workflow?.keepMs;
    // The index only proposes runs. This one may have been retried since, or be the cancelled child of a failed run.
    const isExpired = keepMs !== undefined && now >= expiryOf(run, keepMs);
    if (!isExpired && (await awaitsRetry({ store, prefix: options.prefix }, run))) return "none";
    // Only its parent starts a child, and with the same idempotency keys. The alarm is at the end of `keepMs`.
    const takenUntil = run.parent || run.status === "failed" ? null : draft.record.alarm;
    if (!(await deleteRun(this.#parts, draft, entriesOf(options.prefix, type, id, run), takenUntil)))
      return "soon";
    this.#awaited.delete(keys.record);
    if (run.status !== "failed") this.#warn(keys, now - run.endedAt!);
    return "deleted";
  }

  #warn({ type, name }: ObjectKeys, ageMs: number): void {
    const { host } = this.#parts;
    if (host.clock.now() < this.#warnAt) return;
    this.#warnAt = host.clock.now() + warnEveryMs;
    host.warn(
      `The store is almost full, so the oldest finished runs are deleted before their keepMs ends. Their ids stay taken until then, and count towards the quota. Run "${name}" of ${type} was kept for ${Math.round(ageMs / 1_000)} s. Give the store more room, or lower keepMs for later runs.`,
    );
  }
}
