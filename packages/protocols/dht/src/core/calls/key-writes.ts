import type { Entry, Stamp } from "../../gen/dht.ts";
import { compareStamps, isNewer, laterOf, stampOf } from "../storage/entry.ts";
import type { QuorumCall } from "./quorum-call.ts";

/** The calls after `number` must get a later timestamp than `stamp`. */
interface Bound {
  readonly number: number;
  readonly stamp: Stamp;
}

/** This node's overlapping writes of one key. Calls are numbered in the order in which they began. */
export class KeyWrites {
  /** The latest timestamp that any of them has had. */
  latest: Stamp;
  /** The number of the last one that was acknowledged. */
  acknowledged = 0;
  /** The nodes that have acknowledged it. */
  holders: QuorumCall["sure"] = [];
  /** The last one that has failed. It may still have been stored. */
  failed: QuorumCall | undefined;
  readonly #open: Set<QuorumCall> = new Set();
  /** The calls that have had a timestamp, by number. The last of each list still has it, and is open or `failed`. */
  readonly #byStamp: Map<string, QuorumCall[]> = new Map();
  /** Both numbers and timestamps ascend. */
  #bounds: Bound[] = [];

  constructor(first: Stamp) {
    this.latest = first;
  }

  get isOver(): boolean {
    return this.#open.size === 0;
  }

  begin(call: QuorumCall): void {
    this.#open.add(call);
    // The first call is no other call's later one, and usually stays the only one.
    if (stampOf(call.entry!) !== this.latest) this.#index(call);
  }

  /** Repeats a write with another entry. */
  again(call: QuorumCall, entry: Entry): void {
    const former = stampOf(call.entry!);
    call.again(entry);
    this.#release(former);
    this.#index(call);
  }

  end(call: QuorumCall, isDone: boolean): void {
    const { failed } = this;
    this.#open.delete(call);
    if (isDone && call.number > this.acknowledged)
      [this.acknowledged, this.holders] = [call.number, call.sure];
    else if (!isDone && call.number > (failed?.number ?? 0)) this.failed = call;
    this.#release(stampOf(call.entry!));
    if (failed) this.#release(stampOf(failed.entry!));
  }

  /** The entry with this timestamp, if a call after `number` has it. */
  laterEntry(number: number, stamp: Stamp): Entry | undefined {
    const last = this.#byStamp.get(nameOf(stamp))?.at(-1);
    return last && last.number > number ? last.entry : undefined;
  }

  /** The latest new timestamp of the calls before `number`. That call must get a later one. */
  boundOf(number: number): Stamp | undefined {
    return this.#bounds[countBefore(this.#bounds, number) - 1]?.stamp;
  }

  /** Makes the calls after `number` follow its new timestamp, which must be later than its own bound. */
  raiseBound(number: number, stamp: Stamp): void {
    const bounds = this.#bounds;
    const from = countBefore(bounds, number);
    let to = from;
    while (to < bounds.length && !isNewer(bounds[to]!.stamp, stamp)) to++;
    bounds.splice(from, to - from, { number, stamp });
    if (bounds.length <= 2 * this.#open.size) return;
    // The writes of a key may overlap forever. A future call needs no bound, because it follows `latest`.
    const used = new Set([...this.#open].map((call) => countBefore(bounds, call.number) - 1));
    this.#bounds = bounds.filter((_, i) => used.has(i));
  }

  #index(call: QuorumCall): void {
    const stamp = stampOf(call.entry!);
    const name = nameOf(stamp);
    const calls = this.#byStamp.get(name) ?? [];
    this.#byStamp.set(name, calls);
    calls.splice(countBefore(calls, call.number), 0, call);
    this.latest = laterOf(this.latest, stamp)!;
  }

  /** Call when a call has ended or lost this timestamp. */
  #release(stamp: Stamp): void {
    if (this.#byStamp.size === 0) return;
    const name = nameOf(stamp);
    const calls = this.#byStamp.get(name) ?? [];
    const hasIt = (call: QuorumCall): boolean =>
      (this.#open.has(call) || call === this.failed) && compareStamps(stampOf(call.entry!), stamp) === 0;
    calls.length = calls.findLastIndex(hasIt) + 1;
    if (calls.length === 0) this.#byStamp.delete(name);
  }
}

const nameOf = ({ wallMs, logical, writer }: Stamp): string => `${wallMs} ${logical} ${writer}`;

/** How many items of a sorted list have a smaller number. */
function countBefore(sorted: readonly { readonly number: number }[], number: number): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (sorted[middle]!.number < number) low = middle + 1;
    else high = middle;
  }
  return low;
}
