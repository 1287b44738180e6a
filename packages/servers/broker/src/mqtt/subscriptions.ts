import { Topics } from "@coterie/state-machine";
import type { Table, Value } from "../amqp/table.ts";
import type { Qos } from "../core/mqtt/names.ts";
import type { Binding } from "../core/routing/exchange.ts";

/** The binding argument with a subscription's options. */
const optionsArgument = "x-mqtt-subscription-opts";

/** A subscription is stored as a binding of the session's queue for its QoS. */
export interface Subscription {
  readonly key: string;
  readonly qos: Qos;
  readonly noLocal: boolean;
  readonly retainAsPublished: boolean;
  readonly identifier: number | undefined;
  readonly arguments: Table;
}

export function newSubscription(about: Omit<Subscription, "arguments">): Subscription {
  const options = new Map<string, Value>();
  if (about.noLocal) options.set("no-local", true);
  if (about.retainAsPublished) options.set("retain-as-published", true);
  if (about.identifier !== undefined) options.set("id", about.identifier);
  return { ...about, arguments: new Map(options.size === 0 ? [] : [[optionsArgument, options]]) };
}

export function subscriptionOf({ key, arguments: table }: Binding, qos: Qos): Subscription {
  const given = table.get(optionsArgument);
  const options: Table = given instanceof Map ? given : new Map();
  const id = options.get("id");
  return {
    key,
    qos,
    noLocal: options.get("no-local") === true,
    retainAsPublished: options.get("retain-as-published") === true,
    identifier: typeof id === "number" && id > 0 && id < 2 ** 28 ? id : undefined,
    arguments: table,
  };
}

/** A connection's copy of its session's subscriptions, including changes that the log has not applied yet. */
export class Subscriptions {
  readonly #byKey: Map<string, Subscription> = new Map();
  /** The number of subscriptions with options. Most clients have none. */
  #special = 0;
  readonly #topics: Topics<Subscription> = new Topics();

  get size(): number {
    return this.#byKey.size;
  }

  get(key: string): Subscription | undefined {
    return this.#byKey.get(key);
  }

  add(subscription: Subscription): void {
    this.delete(subscription.key);
    this.#byKey.set(subscription.key, subscription);
    this.#topics.add(subscription.key, subscription);
    if (subscription.arguments.size > 0) this.#special++;
  }

  delete(key: string): void {
    const subscription = this.#byKey.get(key);
    if (subscription === undefined) return;
    this.#byKey.delete(key);
    this.#topics.delete(key, subscription);
    if (subscription.arguments.size > 0) this.#special--;
  }

  /** The matching subscriptions. Empty if they cannot affect the delivery, which saves the memory of cached matches. */
  affecting(key: string): readonly Subscription[] {
    return this.#special > 0 || key.startsWith("$") ? this.#topics.match(key) : [];
  }
}
