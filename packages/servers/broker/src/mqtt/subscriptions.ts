import { Topics } from "@coterie/state-machine";
import type { Table, Value } from "../amqp/table.ts";
import { filterArgument, type Qos } from "../core/mqtt/names.ts";
import { SubscriptionIndex } from "../core/mqtt/subscription-index.ts";
import { exactKeyOf, exactKeyOfBinding, keyOf } from "../core/mqtt/topic-keys.ts";
import type { Binding } from "../core/routing/exchange.ts";

/** The binding argument with a subscription's options. */
const optionsArgument = "x-mqtt-subscription-opts";

/** A subscription is stored as a binding of the session's queue for its QoS. */
export interface Subscription {
  readonly key: string;
  /** Undefined if the binding has no filter. */
  readonly exactKey: string | undefined;
  readonly qos: Qos;
  readonly noLocal: boolean;
  readonly retainAsPublished: boolean;
  readonly identifier: number | undefined;
  readonly arguments: Table;
}

export function newSubscription(
  filter: string,
  about: Omit<Subscription, "arguments" | "exactKey">,
): Subscription {
  const options = new Map<string, Value>();
  if (about.noLocal) options.set("no-local", true);
  if (about.retainAsPublished) options.set("retain-as-published", true);
  if (about.identifier !== undefined) options.set("id", about.identifier);
  const table = new Map<string, Value>([[filterArgument, filter]]);
  if (options.size > 0) table.set(optionsArgument, options);
  return { ...about, exactKey: exactKeyOf(filter), arguments: table };
}

export function subscriptionOf({ key, arguments: table }: Binding, qos: Qos): Subscription {
  const given = table.get(optionsArgument);
  const options: Table = given instanceof Map ? given : new Map();
  const id = options.get("id");
  return {
    key,
    exactKey: exactKeyOfBinding(key, table),
    qos,
    noLocal: options.get("no-local") === true,
    retainAsPublished: options.get("retain-as-published") === true,
    identifier: typeof id === "number" && id > 0 && id < 2 ** 28 ? id : undefined,
    arguments: table,
  };
}

const idOf = ({ exactKey, key }: Subscription): string => exactKey ?? key;

/** A connection's copy of its session's subscriptions, including changes that the log has not applied yet. */
export class Subscriptions {
  readonly #byId: Map<string, Subscription> = new Map();
  /** The number of subscriptions with options. Most clients have none. */
  #special = 0;
  readonly #topics: Topics<Subscription> = new Topics();
  readonly #index: SubscriptionIndex<Subscription> = new SubscriptionIndex();

  get size(): number {
    return this.#byId.size;
  }

  /** The subscription with this filter, or else one without a filter that has the same binding key. */
  get(filter: string): Subscription | undefined {
    const exactKey = exactKeyOf(filter);
    const similar = this.#byId.get(keyOf(exactKey));
    return this.#byId.get(exactKey) ?? (similar?.exactKey === undefined ? similar : undefined);
  }

  add(subscription: Subscription): void {
    this.delete(this.#byId.get(idOf(subscription)));
    this.#byId.set(idOf(subscription), subscription);
    this.#topics.add(subscription.key, subscription);
    this.#index.add(subscription, subscription.key, subscription.exactKey);
    if (subscription.arguments.has(optionsArgument)) this.#special++;
  }

  delete(subscription: Subscription | undefined): void {
    if (subscription === undefined) return;
    this.#byId.delete(idOf(subscription));
    this.#topics.delete(subscription.key, subscription);
    this.#index.delete(subscription, subscription.key);
    if (subscription.arguments.has(optionsArgument)) this.#special--;
  }

  /** The matching subscriptions. Empty if they cannot affect the delivery, which saves the memory of cached matches. */
  affecting(key: string, exactKey: string | undefined): readonly Subscription[] {
    if (this.#special === 0 && !key.startsWith("$")) return [];
    return this.#index.refine(this.#topics.match(key), key, exactKey);
  }
}
