import { Topics } from "@coterie/state-machine";
import type { Table } from "../../amqp/table.ts";
import { mqttExchange, subscriptionPrefix } from "../mqtt/names.ts";
import { SubscriptionIndex } from "../mqtt/subscription-index.ts";
import { exactKeyOfBinding, exactKeyOfMessage } from "../mqtt/topic-keys.ts";
import { mayCrossLink } from "./federation.ts";
import { HashRing, hashedValue } from "./hash-ring.ts";
import { isSameTable, matchesHeaders } from "./headers.ts";

export const exchangeTypes = ["direct", "fanout", "topic", "headers"] as const;
export const hashType = "x-consistent-hash";
/** The types since version 3 of the rules. RabbitMQ's exchange federation declares the second one for its links. */
export const laterExchangeTypes = ["x-consistent-hash", "x-federation-upstream"] as const;
type RoutingType = (typeof exchangeTypes | typeof laterExchangeTypes)[number];
/** Delays messages, and then routes them like the type in its argument `x-delayed-type`. */
export const delayedType = "x-delayed-message";
export type ExchangeType = RoutingType | typeof delayedType;

/** A queue or an exchange. */
export interface BindingTarget {
  readonly name: string;
  /** Bindings to this queue or exchange. */
  readonly incoming: Set<Binding>;
}

export interface Binding {
  readonly source: Exchange;
  readonly target: BindingTarget;
  readonly key: string;
  readonly arguments: Table;
}

export interface ExchangeSettings {
  readonly type: ExchangeType;
  readonly durable: boolean;
  readonly autoDelete: boolean;
  readonly internal: boolean;
  readonly arguments: Table;
}

export class Exchange implements BindingTarget {
  readonly name: string;
  readonly settings: ExchangeSettings;
  /** The node where the exchange was declared. A transient exchange is deleted if that node is the last to stop. */
  readonly node: string;
  /** Bindings from this exchange. */
  readonly bindings: Set<Binding> = new Set();
  readonly incoming: Set<Binding> = new Set();
  /** The alternate exchange that a policy sets. */
  policyAlternate: string | undefined;
  readonly routing: RoutingType;
  /** Built on first use after each change of the bindings. */
  #ring: HashRing<Binding> | undefined;
  readonly #byKey: Map<string, Set<Binding>> = new Map();
  readonly #topics: Topics<Binding> = new Topics();
  /** Only in MQTT's exchange. */
  readonly #subscriptions: SubscriptionIndex<Binding> | undefined;

  constructor(name: string, settings: ExchangeSettings, node: string) {
    this.name = name;
    this.settings = settings;
    this.node = node;
    const { type, arguments: table } = settings;
    this.routing = type === delayedType ? (table.get("x-delayed-type") as RoutingType) : type;
    this.#subscriptions = name === mqttExchange ? new SubscriptionIndex() : undefined;
  }

  /** The alternate exchange, for messages that match no binding. The argument has precedence over a policy. */
  get alternate(): string | undefined {
    return this.declaredAlternate ?? this.policyAlternate;
  }

  get declaredAlternate(): string | undefined {
    const name = this.settings.arguments.get("alternate-exchange");
    return typeof name === "string" ? name : undefined;
  }

  find(target: BindingTarget, key: string, args: Table): Binding | undefined {
    for (const binding of this.#byKey.get(key) ?? [])
      if (binding.target === target && isSameTable(binding.arguments, args)) return binding;
    return undefined;
  }

  add(binding: Binding): void {
    this.bindings.add(binding);
    this.#ring = undefined;
    const same = this.#byKey.get(binding.key) ?? new Set();
    this.#byKey.set(binding.key, same.add(binding));
    if (this.routing === "topic") this.#topics.add(binding.key, binding);
    if (binding.target.name.startsWith(subscriptionPrefix))
      this.#subscriptions?.add(binding, binding.key, exactKeyOfBinding(binding.key, binding.arguments));
  }

  delete(binding: Binding): void {
    this.bindings.delete(binding);
    this.#ring = undefined;
    const same = this.#byKey.get(binding.key)!;
    same.delete(binding);
    if (same.size === 0) this.#byKey.delete(binding.key);
    if (this.routing === "topic") this.#topics.delete(binding.key, binding);
    this.#subscriptions?.delete(binding, binding.key);
  }

  /** The bindings that match a message. `headers` is called only if the exchange needs them. */
  route(
    rules: number,
    key: string,
    headers: () => Table,
    properties: Uint8Array | undefined,
    isFromMqtt: boolean,
  ): Iterable<Binding> {
    switch (this.routing) {
      case "direct":
        return this.#byKey.get(key) ?? [];
      case "fanout":
        return this.bindings;
      case "topic": {
        const byKey = this.#topics.match(key);
        if (rules < 6 || this.#subscriptions === undefined) return byKey;
        return this.#subscriptions.refine(byKey, key, exactKeyOfMessage(key, headers(), isFromMqtt));
      }
      case "x-consistent-hash":
        this.#ring ??= new HashRing(this.bindings);
        return this.#ring.route(hashedValue(this.settings.arguments, key, headers, properties));
      case "x-federation-upstream":
        return mayCrossLink(this.settings.arguments, headers()) ? this.bindings : [];
      case "headers": {
        const given = headers();
        return [...this.bindings].filter((binding) => matchesHeaders(binding.arguments, given));
      }
    }
  }
}
