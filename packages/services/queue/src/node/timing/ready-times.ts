/** Messages with consecutive ids that became ready at about the same time. */
interface Cohort {
  readonly time: number;
  lastId: number;
  count: number;
}

/** How many more messages may have an entry of their own, in all queues together. */
export interface Budget {
  left: number;
}

/** Cohorts are merged if that changes the age of their messages by less than this fraction. */
const tolerance = 0.02;
const cohortsMin = 256;

/**
 * Since when the ready messages of one queue have been ready. Most messages become ready in the order of their ids, so a few
 * hundred cohorts describe a backlog of any size. A message that comes out of order, after a delay or a retry, gets an entry of its
 * own. Once the budget is used up, it joins the cohort of its id, and then seems older than it is.
 */
export class ReadyTimes {
  size = 0;
  readonly #budget: Budget;
  /** Sorted by id and by time. The first one is never empty. */
  #cohorts: Cohort[] = [];
  #cohortsMax = cohortsMin;
  /** Oldest first. */
  #outOfOrder: Map<number, number> | undefined;

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  /** Adds `count` messages, of which none has a higher id than `id`. Only the first call may add more than one. */
  add(id: number, time: number, count = 1): void {
    this.size += count;
    const last = this.#cohorts.at(-1);
    if (last !== undefined && id <= last.lastId) return this.#addOutOfOrder(id, time);
    if (last?.time === time) {
      last.lastId = id;
      last.count += count;
    } else if (this.#cohorts.push({ time, lastId: id, count }) > this.#cohortsMax) this.#merge(time);
  }

  #addOutOfOrder(id: number, time: number): void {
    if (this.#budget.left === 0) return void this.#cohortOf(id)!.count++;
    this.#budget.left--;
    this.#outOfOrder ??= new Map();
    this.#outOfOrder.set(id, time);
  }

  /** Removes a message, and returns the time at which it became ready. */
  take(id: number): number | undefined {
    this.size--;
    const time = this.#outOfOrder?.get(id);
    if (time !== undefined) {
      this.#outOfOrder!.delete(id);
      this.#budget.left++;
      return time;
    }
    const cohort = this.#cohortOf(id);
    if (cohort !== undefined) cohort.count--;
    while (this.#cohorts.length > 0 && this.#cohorts[0]!.count <= 0) this.#cohorts.shift();
    return cohort?.time;
  }

  /** The time of a message that was added and not taken. */
  timeOf(id: number): number | undefined {
    return this.#outOfOrder?.get(id) ?? this.#cohortOf(id)?.time;
  }

  /** Infinite without messages. */
  get oldest(): number {
    const [first = Number.POSITIVE_INFINITY] = this.#outOfOrder?.values() ?? [];
    return Math.min(first, this.#cohorts[0]?.time ?? first);
  }

  #cohortOf(id: number): Cohort | undefined {
    const cohorts = this.#cohorts;
    let [low, high] = [0, cohorts.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (cohorts[middle]!.lastId < id) low = middle + 1;
      else high = middle;
    }
    return cohorts[low];
  }

  /** The span of a cohort ends where the next one begins, so repeated merges do not add up their errors. */
  #merge(now: number): void {
    const merged: Cohort[] = [];
    for (const [i, cohort] of this.#cohorts.entries()) {
      const earlier = merged.at(-1);
      const end = this.#cohorts[i + 1]?.time ?? now;
      if (cohort.count === 0) continue;
      if (earlier === undefined || end - earlier.time > tolerance * (now - end)) merged.push(cohort);
      else {
        earlier.lastId = cohort.lastId;
        earlier.count += cohort.count;
      }
    }
    this.#cohorts = merged;
    this.#cohortsMax = Math.max(cohortsMin, 2 * merged.length);
  }
}

/** The `ReadyTimes` of each queue that has messages. */
export class TimesByQueue {
  readonly #times: Map<string, ReadyTimes> = new Map();
  readonly #budget: Budget = { left: 100_000 };

  get(queue: string): ReadyTimes | undefined {
    return this.#times.get(queue);
  }

  add(queue: string, id: number, time: number, count = 1): void {
    if (count === 0) return;
    if (!this.#times.has(queue)) this.#times.set(queue, new ReadyTimes(this.#budget));
    this.#times.get(queue)!.add(id, time, count);
  }

  take(queue: string, id: number): number | undefined {
    const times = this.#times.get(queue);
    const since = times?.take(id);
    if (times?.size === 0) this.#times.delete(queue);
    return since;
  }
}
