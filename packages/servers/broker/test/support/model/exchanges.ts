// The model of a vhost's exchanges and bindings.
import { isDeepStrictEqual } from "node:util";
import { Topics } from "@coterie/state-machine";

/** An error that closes the channel or the connection. */
export class Refusal extends Error {
  constructor(code) {
    super(`${code}`);
    this.code = code;
  }
}

export function refuseIf(condition, code) {
  if (condition) throw new Refusal(code);
}

function matchesTopic([first, ...rest], words) {
  if (first === undefined) return words.length === 0;
  if (first === "#")
    return matchesTopic(rest, words) || (words.length > 0 && matchesTopic([first, ...rest], words.slice(1)));
  return words.length > 0 && (first === "*" || first === words[0]) && matchesTopic(rest, words.slice(1));
}

function matches(type, binding, key, headers) {
  if (type === "fanout") return true;
  if (type === "direct") return binding.key === key;
  const wordsOf = (text) => (text === "" ? [] : text.split("."));
  if (type === "topic") return matchesTopic(wordsOf(binding.key), wordsOf(key));
  const wanted = [...binding.arguments].filter(([name]) => !name.startsWith("x-"));
  const isMet = ([name, value]) => headers.has(name) && (value === null || headers.get(name) === value);
  return binding.arguments.get("x-match") === "any" ? wanted.some(isMet) : wanted.every(isMet);
}

/** AMQP does not say which queue gets a message first. For topics, the model takes the order from the broker. */
function ordered(type, bindings, key) {
  if (type !== "topic") return bindings;
  const topics = new Topics();
  for (const binding of bindings) topics.add(binding.key, binding);
  const order = [...topics.match(key)];
  return bindings.toSorted((a, b) => order.indexOf(a) - order.indexOf(b));
}

export class Vhost {
  queues = new Map();
  exchanges = new Map();
  bindings = [];

  constructor(name, reach) {
    Object.assign(this, { name, reach });
    const flags = { durable: true, autoDelete: false, internal: false, arguments: new Map() };
    this.exchanges.set("", { ...flags, exchange: "", type: "direct" });
    this.exchanges.set("amq.fanout", { ...flags, exchange: "amq.fanout", type: "fanout" });
  }

  exchange(name) {
    return this.exchanges.get(name) ?? refuseIf(true, 404);
  }

  declareExchange(request, node) {
    const { exchange: name, passive, type } = request;
    if (passive) return this.exchange(name);
    refuseIf(name === "", 403);
    refuseIf(type === "unknown", 406);
    const known = this.exchanges.get(name);
    refuseIf(known === undefined && name.startsWith("amq."), 403);
    if (known === undefined) return this.exchanges.set(name, { ...request, node });
    const essence = ({ type, durable, autoDelete, internal, arguments: table }) => [
      type,
      durable,
      autoDelete,
      internal,
      table,
    ];
    refuseIf(!isDeepStrictEqual(essence(known), essence(request)), 406);
  }

  isSource(exchange) {
    return this.bindings.some(({ source }) => source === exchange);
  }

  deleteExchange(exchange) {
    this.exchanges.delete(exchange.exchange);
    this.unbindAll(({ source, target }) => source === exchange || target === exchange);
  }

  /** An auto-delete exchange ends with its last binding. */
  unbindAll(isMeant) {
    const removed = this.bindings.filter(isMeant);
    this.bindings = this.bindings.filter((binding) => !isMeant(binding));
    for (const { source } of removed)
      if (source.autoDelete && this.exchanges.get(source.exchange) === source && !this.isSource(source)) {
        this.reach("an exchange is deleted with its last binding");
        this.deleteExchange(source);
      }
  }

  static isSame = (a) => (b) =>
    a.source === b.source &&
    a.target === b.target &&
    a.key === b.key &&
    isDeepStrictEqual(a.arguments, b.arguments);

  bind(binding) {
    if (!this.bindings.some(Vhost.isSame(binding))) this.bindings.push(binding);
  }

  /** Returns the queues of a message, and the exchanges that delay it. */
  route(from, keys, headers) {
    const [queues, delaying, visited] = [new Set(), [], new Set([from])];
    for (const exchange of visited) {
      const type = exchange.arguments.get("x-delayed-type") ?? exchange.type;
      if (type !== exchange.type && headers.get("x-delay") > 0) {
        delaying.push(exchange);
        continue;
      }
      const own = this.bindings.filter(({ source }) => source === exchange);
      const targets = keys.flatMap((key) =>
        exchange.exchange === ""
          ? (this.queues.get(key) ?? [])
          : ordered(
              type,
              own.filter((binding) => matches(type, binding, key, headers)),
              key,
            ).map(({ target }) => target),
      );
      for (const target of targets) ("exchange" in target ? visited : queues).add(target);
      const alternate = this.exchanges.get(exchange.arguments.get("alternate-exchange"));
      if (targets.length === 0 && alternate) visited.add(alternate);
    }
    this.reach("a message passes two exchanges", visited.size > 1 && queues.size > 0);
    return { queues: [...queues], delaying };
  }
}
