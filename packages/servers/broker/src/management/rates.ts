import type { Cancel, Clock } from "@coterie/ports";
import type { Queue } from "../core/model.ts";
import type { State } from "../core/state.ts";

/** RabbitMQ's interval, which the thresholds of autoscalers assume. */
export const sampleMs = 5_000;
/** The samples of one minute are kept for each queue. */
const samplesMax = 13;

const names = ["ready", "unacked", "published", "delivered", "acknowledged"] as const;
type Name = (typeof names)[number];
type Counts = Readonly<Record<Name, number>>;

/** RabbitMQ's fields, and the counters that each one adds up. */
const lengths: Readonly<Record<string, readonly Name[]>> = {
  messages: ["ready", "unacked"],
  messages_ready: ["ready"],
  messages_unacknowledged: ["unacked"],
};
const messageStats: typeof lengths = {
  publish: ["published"],
  deliver: ["delivered"],
  deliver_get: ["delivered"],
  ack: ["acknowledged"],
};

const countsOf = ({ size, unacked, totals }: Queue): Counts => ({ ready: size, unacked, ...totals });
const rounded = (number: number): number => Math.round(number * 10) / 10;

/** Samples the counters of all queues, and reports them with their change per second in the last interval. */
export class Rates implements Disposable {
  readonly #clock: Clock;
  readonly #machine: { readonly state: State };
  /** The newest sample is the first, here and in `#times`. */
  readonly #samples: WeakMap<Queue, Counts[]> = new WeakMap();
  readonly #times: { readonly now: number; readonly wall: number }[] = [];
  #cancel: Cancel = () => {};

  constructor(clock: Clock, machine: { readonly state: State }) {
    this.#clock = clock;
    this.#machine = machine;
    this.#sample();
  }

  #sample(): void {
    const now = this.#clock.now();
    if (this.#times.unshift({ now, wall: Math.floor(this.#clock.wall()) }) > samplesMax) this.#times.pop();
    for (const { queues } of this.#machine.state.vhosts.values())
      for (const queue of queues.values()) {
        const samples = this.#samples.get(queue) ?? [];
        const [last] = samples;
        const counts = countsOf(queue);
        // An idle queue repeats one object, which saves memory.
        const isIdle = last !== undefined && names.every((name) => last[name] === counts[name]);
        if (samples.unshift(isIdle ? last : counts) > samplesMax) samples.pop();
        this.#samples.set(queue, samples);
      }
    this.#cancel = this.#clock.wake(now + sampleMs, () => this.#sample());
  }

  /** The sums over the queues. With `lengths_age` or `msg_rates_age` in seconds, they come with their history. */
  of(
    queues: readonly Queue[],
    query: URLSearchParams,
  ): { readonly totals: object; readonly message_stats: object } {
    return {
      totals: this.#fields(queues, lengths, Number(query.get("lengths_age"))),
      message_stats: this.#fields(queues, messageStats, Number(query.get("msg_rates_age"))),
    };
  }

  #fields(queues: readonly Queue[], parts: typeof lengths, ageSeconds: number): object {
    const current = queues.map(countsOf);
    const fields: Record<string, unknown> = {};
    for (const [field, counters] of Object.entries(parts)) {
      const sum = (all: readonly (Counts | undefined)[]): number =>
        counters.reduce((total, name) => all.reduce((sum, counts) => sum + (counts?.[name] ?? 0), total), 0);
      fields[field] = sum(current);
      fields[`${field}_details`] = this.#details((back) => sum(this.#countsAt(queues, back)), ageSeconds);
    }
    return fields;
  }

  /** Before its first sample, a queue counts as unchanged: it may come from a snapshot, so its counters need not be recent. */
  #countsAt(queues: readonly Queue[], back: number): (Counts | undefined)[] {
    return queues
      .map((queue) => this.#samples.get(queue))
      .map((samples) => samples?.[back] ?? samples?.at(-1));
  }

  #details(valueAt: (back: number) => number, ageSeconds: number): object {
    const times = this.#times;
    const rateSince = (back: number): number =>
      back === 0 ? 0 : rounded(((valueAt(0) - valueAt(back)) * 1_000) / (times[0]!.now - times[back]!.now));
    const rate = rateSince(Math.min(1, times.length - 1));
    if (!(ageSeconds > 0)) return { rate };
    const samples = times
      .slice(0, Math.floor((ageSeconds * 1_000) / sampleMs) + 1)
      .map(({ wall }, back) => ({ sample: valueAt(back), timestamp: wall }));
    const avg = rounded(samples.reduce((sum, { sample }) => sum + sample, 0) / samples.length);
    return { rate, samples, avg, avg_rate: rateSince(samples.length - 1) };
  }

  [Symbol.dispose](): void {
    this.#cancel();
  }
}
