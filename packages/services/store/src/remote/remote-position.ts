import type { Cancel, Clock } from "@coterie/ports";
import type { CallOptions } from "@coterie/service-kit/internal/remote";
import type { KeyRange } from "../core/key-range.ts";
import type { Version } from "../core/keyspace/versions.ts";
import { CompactedError } from "../errors.ts";
import type { Position, Step } from "../node/base.ts";
import type { ChangeBatch, Cursor, Recent, Samples } from "./messages.ts";

export interface PositionParts {
  readonly clock: Clock;
  /** Keeps the process running. */
  readonly hold: () => Cancel;
  readonly call: <Value>(method: string, argument: unknown, options: CallOptions) => Promise<Value>;
  /** Tells the store about a revision that a gateway has reached. */
  readonly saw: (revision: number) => void;
}

/** A gateway's clock may run this much faster than the client's. */
const clockRateMax = 1.25;

/** A client's position in the history. It asks for the next batch only when its reader has read the last one and waits. */
export class RemotePosition implements Position {
  revision: number;
  readonly #parts: PositionParts;
  readonly #keys: KeyRange;
  /** The unread steps, the next one last. */
  #steps: Step[] = [];
  /** The changes so far of a revision that takes several batches. */
  #begun: Version[] = [];
  #offset: number | undefined;
  /** See `Cursor.starts`. */
  #starts: readonly number[] | undefined;
  #failure: { readonly error: unknown } | undefined;
  /** The time at which the watch began, until the revision of that time is known. */
  #beganAt: number | undefined;
  #firstAttempt: Promise<void> | undefined;

  /** With `isFromNow`, the position moves on from `after` to the revision that the store has at this moment. */
  constructor(parts: PositionParts, keys: KeyRange, after: number, isFromNow: boolean) {
    this.#parts = parts;
    this.#keys = keys;
    this.revision = after;
    if (!isFromNow) return;
    this.#beganAt = parts.clock.now();
    this.#firstAttempt = this.#findStart({ isBackground: true }).catch(() => {});
  }

  /**
   * Others may write while this call is on its way, and the watch must not miss that. So it starts at a revision that the gateway
   * had reached at least one round trip before it answered.
   */
  async #findStart(options: CallOptions): Promise<void> {
    const { call, clock } = this.#parts;
    const recent = await call<Recent>("recent", this.revision, options);
    const elapsedMs = (clock.now() - this.#beganAt!) * clockRateMax;
    const startIn = (samples: Samples): number | undefined =>
      samples.find(([ageMs]) => ageMs > elapsedMs)?.[1];
    // The revision that this client has seen says nothing about a single shard.
    if ("shards" in recent) {
      this.#starts = recent.shards.map((samples) => startIn(samples) ?? 1);
      this.revision = Math.min(...this.#starts);
    } else this.revision = startIn(recent) ?? this.revision;
    this.#beganAt = undefined;
  }

  next(): Step | undefined {
    const step = this.#steps.pop();
    if (step) this.revision = step.revision;
    else if (this.#failure) throw this.#failure.error;
    return step;
  }

  sleep(wake: () => void): Cancel {
    let polling: AbortController | undefined = new AbortController();
    const { signal } = polling;
    const release = this.#parts.hold();
    void this.#poll({ signal, timeoutMs: Number.POSITIVE_INFINITY, isBackground: true })
      .catch((error: unknown) => {
        if (!signal.aborted) this.#failure = { error };
      })
      .then(() => {
        polling = undefined;
        wake();
      });
    return () => {
      release();
      polling?.abort();
    };
  }

  async #poll(options: CallOptions): Promise<void> {
    if (this.#beganAt !== undefined) await this.#firstAttempt;
    if (this.#beganAt !== undefined) await this.#findStart(options);
    const cursor: Cursor = {
      keys: this.#keys,
      after: this.revision,
      skip: this.#begun.length,
      offset: this.#offset,
      ...(this.#starts?.some((start) => start > this.revision) && { starts: this.#starts }),
    };
    const { changes, upTo, offset, compacted } = await this.#parts.call<ChangeBatch>("changes", cursor, {
      ...options,
      isPoll: true,
    });
    if (compacted !== undefined) throw new CompactedError(cursor.after + 1, compacted);
    this.#offset = offset;
    const steps: Step[] = [];
    const complete = (): void => {
      steps.push({ revision: this.#begun[0]!.revision, changes: this.#begun });
      this.#begun = [];
    };
    for (const change of changes) {
      if (this.#begun.length > 0 && this.#begun[0]!.revision !== change.revision) complete();
      this.#begun.push(change);
    }
    if (this.#begun.length > 0 && this.#begun[0]!.revision <= upTo) complete();
    if (upTo > (steps.at(-1)?.revision ?? this.revision)) steps.push({ revision: upTo, changes: [] });
    if (steps.length > 0) this.#parts.saw(upTo);
    this.#steps = steps.reverse();
  }
}
