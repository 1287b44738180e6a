import { Topics } from "@coterie/state-machine";

/** Finds the subscriptions that the exact key of an MQTT message adds to those of its routing key, or takes from them. */
export class SubscriptionIndex<Target> {
  readonly #topics: Topics<Target> = new Topics();
  /** The subscriptions whose filter is known. */
  readonly #exactKeys: Map<Target, string> = new Map();
  /** The number of filters with dots. */
  #dotted = 0;

  /** Earlier releases and RabbitMQ store no filter. Such a subscription matches by either key, so that it misses nothing. */
  add(target: Target, key: string, exactKey: string | undefined): void {
    this.#topics.add(exactKey ?? key, target);
    if (exactKey === undefined) return;
    this.#exactKeys.set(target, exactKey);
    if (exactKey !== key) this.#dotted++;
  }

  delete(target: Target, key: string): void {
    const exactKey = this.#exactKeys.get(target) ?? key;
    this.#topics.delete(exactKey, target);
    this.#exactKeys.delete(target);
    if (exactKey !== key) this.#dotted--;
  }

  /** `byKey`: everything that matches the message's routing key. `exactKey` is undefined for a message from AMQP. */
  refine(byKey: readonly Target[], key: string, exactKey: string | undefined): readonly Target[] {
    if (exactKey === undefined || (exactKey === key && this.#dotted === 0)) return byKey;
    const others = byKey.filter((target) => !this.#exactKeys.has(target));
    return [...new Set([...others, ...this.#topics.match(exactKey)])];
  }
}
