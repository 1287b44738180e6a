import type { Cancel, Clock } from "@coterie/host";
import type { Queue } from "../core/model.ts";
import type { State } from "../core/state.ts";

/** RabbitMQ's interval, which the thresholds of autoscalers assume. */
export const sampleMs = 5_000;

const names = ["ready", "unacked", "published", "delivered", "acknowledged"] as const;
type Counts = Record<(typeof names)[number], number>;

const countsBy = (count: (name: keyof Counts) => number): Counts =>
  Object.fromEntries(names.map((name) => [name, count(name)])) as Counts;
const countsOf = ({ size, unacked, totals }: Queue): Counts => ({ ready: size, unacked, ...totals });

/** Samples the counters of all queues, and reports them with their change per second in the last interval. */
export class Rates implements Disposable {
  readonly #clock: Clock;
  readonly #machine: { readonly state: State };
  readonly #samples: WeakMap<Queue, { readonly counts: Counts; readonly rates: Counts }> = new WeakMap();
  #sampledAt = 0;
  #cancel: Cancel = () => {};

  constructor(clock: Clock, machine: { readonly state: State }) {
    this.#clock = clock;
    this.#machine = machine;
    this.#sample();
  }

  #sample(): void {
    const now = this.#clock.now();
    const seconds = (now - this.#sampledAt) / 1_000;
    for (const { queues } of this.#machine.state.vhosts.values())
      for (const queue of queues.values()) {
        const counts = countsOf(queue);
        // A queue that is seen for the first time may come from a snapshot, so its counters need not be recent.
        const before = this.#samples.get(queue)?.counts;
        const rates = countsBy((name) =>
          before === undefined ? 0 : (counts[name] - before[name]) / seconds,
        );
        this.#samples.set(queue, { counts, rates });
      }
    this.#sampledAt = now;
    this.#cancel = this.#clock.wake(now + sampleMs, () => this.#sample());
  }

  /** The sums over the queues, under RabbitMQ's names. */
  of(queues: readonly Queue[]): { readonly totals: object; readonly message_stats: object } {
    const counts = countsBy(() => 0);
    const rates = countsBy(() => 0);
    for (const queue of queues) {
      const current = countsOf(queue);
      const sample = this.#samples.get(queue);
      for (const name of names) {
        counts[name] += current[name];
        rates[name] += sample?.rates[name] ?? 0;
      }
    }
    const field = (name: string, ...parts: readonly (keyof Counts)[]): object => {
      const sum = (all: Counts): number => parts.reduce((total, part) => total + all[part], 0);
      return { [name]: sum(counts), [`${name}_details`]: { rate: Math.round(sum(rates) * 10) / 10 } };
    };
    return {
      totals: {
        ...field("messages", "ready", "unacked"),
        ...field("messages_ready", "ready"),
        ...field("messages_unacknowledged", "unacked"),
      },
      message_stats: {
        ...field("publish", "published"),
        ...field("deliver", "delivered"),
        ...field("deliver_get", "delivered"),
        ...field("ack", "acknowledged"),
      },
    };
  }

  [Symbol.dispose](): void {
    this.#cancel();
  }
}
