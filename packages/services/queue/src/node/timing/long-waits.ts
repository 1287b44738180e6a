import { firstOfKey } from "../../core/keys/key-order.ts";
import { edgeOfKey, type Message, placeOf } from "../../core/message.ts";
import type { Queue } from "../../core/queue.ts";
import type { State } from "../../core/state.ts";
import type { ReadyTimes } from "./ready-times.ts";
import type { LongWait } from "./timing.ts";

/** A worker that restarts or polls is back within this time. */
const noWorkerMs = 60_000;
const stuckMs = 300_000;
const backlogMs = 600_000;
const heldMax = 1_000;

const urgencyOf = ({ kind, isPlanned }: LongWait): number => (isPlanned ? 0 : kind === "backlog" ? 1 : 2);

/** What is known about one queue at one moment. All times are log times. */
export interface Look {
  readonly state: State;
  readonly queue: Queue;
  readonly now: number;
  readonly ready: ReadyTimes | undefined;
  readonly behind: ReadyTimes | undefined;
  readonly heldSince: (id: number) => number;
  readonly standstills: { isWithinLimits(message: Message, look: Look): boolean };
  /** How many held messages, and how many other keys, may be read. */
  readonly keysMax: number;
}

/** Finds out whether the messages of one queue have waited too long, and why. */
export class LongWaits {
  /** Until this time, a pause or the rate limit explains all waiting. */
  #heldBackAt = 0;
  #pausedAt = 0;
  /** When an attempt last began or ended. */
  #movedAt = 0;
  #hadConsumerAt = 0;
  /** Each search continues after the keys of the previous one, and looks again at the key that was reported. */
  #lastKey = "";
  #reportedKey: string | undefined;

  /** Must be called before an attempt begins or ends. */
  onMoved({ rate, settings }: Queue, time: number): void {
    this.#movedAt = time;
    this.#heldBackAt = Math.max(this.#heldBackAt, Math.min(time, rate.opensAt(settings)));
  }

  /** Must be called every few seconds. */
  find(look: Look): LongWait[] {
    const { queue, now } = look;
    if (queue.isPaused) this.#pausedAt = now;
    if (queue.consumers > 0) this.#hadConsumerAt = now;
    const opensAt = Math.min(now, queue.rate.opensAt(queue.settings));
    this.#heldBackAt = Math.max(this.#heldBackAt, this.#pausedAt, opensAt);
    const [ofQueue, ofKey] = [this.#ofQueue(look), this.#ofKeys(look)];
    if (!ofQueue || !ofKey) return [ofQueue, ofKey].filter((wait) => wait !== undefined);
    // The queue's wait includes the messages behind keys, so a key adds only a cause of its own.
    if (ofKey.kind !== "stuck" || ofKey.blocker?.id === ofQueue.blocker?.id) return [ofQueue];
    return [{ ...ofQueue, count: ofQueue.count - ofKey.count }, ofKey];
  }

  #ofQueue(look: Look): LongWait | undefined {
    const { queue, now, ready, heldSince, standstills } = look;
    if (ready === undefined) return undefined;
    const { name, places, settings } = queue;
    const lateMs = now - Math.max(ready.oldest, this.#heldBackAt);
    const stillMs = Math.min(lateMs, now - this.#movedAt);
    const wait = { queue: name, count: ready.size + places.behind.size, waitMs: now - ready.oldest };
    if (settings.forwards !== undefined)
      return lateMs >= stuckMs ? { ...wait, kind: "stuck", isOutgoing: true } : undefined;
    if (places.held.size === 0 && Math.min(stillMs, now - this.#hadConsumerAt) >= noWorkerMs)
      return { ...wait, kind: "no-worker" };
    if (stillMs < stuckMs) return lateMs >= backlogMs ? { ...wait, kind: "backlog" } : undefined;
    if (places.held.size === 0) return { ...wait, kind: "stuck" };
    let left = heldMax;
    for (const held of places.held.keys()) {
      if (!standstills.isWithinLimits(held, look))
        return { ...wait, kind: "stuck", blocker: { id: held.id, runMs: now - heldSince(held.id) } };
      if (--left === 0) break;
    }
    // A message that was already late when the last attempt began waits for more than one long attempt.
    const isPlanned = lateMs - stillMs < backlogMs;
    return lateMs >= backlogMs ? { ...wait, kind: "backlog", isPlanned } : undefined;
  }

  /** The worst wait behind a key. */
  #ofKeys(look: Look): LongWait | undefined {
    const { queue, now, behind, keysMax } = look;
    if (behind === undefined || now - Math.max(behind.oldest, this.#pausedAt) < stuckMs) return undefined;
    /** Each key, with the latest of its messages that is known to run. */
    const keys = new Map<string, Message | undefined>();
    if (this.#reportedKey !== undefined) keys.set(this.#reportedKey, undefined);
    for (let i = 0; i < keysMax; i++) {
      const [next] = queue.places.behind.keys(edgeOfKey(this.#lastKey, "end"));
      this.#lastKey = next?.key ?? "";
      if (next === undefined) break;
      keys.set(next.key, undefined);
    }
    let left = keysMax;
    for (const held of queue.places.held.keys()) {
      if (held.key !== "") keys.set(held.key, held);
      if (--left === 0) break;
    }
    const [worst] = [...keys]
      .flatMap(([key, held]) => this.#ofKey(look, key, held) ?? [])
      .sort((a, b) => urgencyOf(b) - urgencyOf(a) || b.waitMs - a.waitMs);
    this.#reportedKey = worst?.key;
    return worst;
  }

  #ofKey(look: Look, key: string, latest: Message | undefined): LongWait | undefined {
    const { state, queue, now, behind, heldSince, standstills } = look;
    const next = queue.nextOf(key);
    const since = next && behind?.timeOf(next.id);
    if (next === undefined || since === undefined) return undefined;
    const keyOpensAt = queue.keyLimits.opensAt(key, queue.settings);
    const lateMs = now - Math.max(since, next.availableAt, this.#pausedAt, keyOpensAt);
    if (lateMs < stuckMs) return undefined;
    const wait = { queue: queue.name, key, count: queue.places.behind.size, waitMs: now - since };
    const first = firstOfKey(state, queue, key);
    const place = first && placeOf(first);
    const isWaiting = place === "delayed" || place === "parent";
    if (isWaiting && first?.attempt === 0) return undefined;
    const ahead = first ?? latest;
    const runMs = ahead?.turn ? now - heldSince(ahead.id) : 0;
    const isLong = runMs >= stuckMs;
    if (ahead && (isWaiting || isLong) && !standstills.isWithinLimits(ahead, look))
      return { ...wait, kind: "stuck", blocker: { id: ahead.id, ...(isLong && { runMs }) } };
    if (Math.min(lateMs, now - this.#heldBackAt) < backlogMs) return undefined;
    const isRepeated = ahead !== undefined && ahead.attempt > (ahead.turn ? 1 : 0);
    return { ...wait, kind: "backlog", isPlanned: isRepeated || (isLong && lateMs - runMs < backlogMs) };
  }
}
