// What the broker promises clients of AMQP 0-9-1: the model of nodes, connections, channels and requests.
import { isDeepStrictEqual } from "node:util";
import { methodId, readMethod } from "../../../src/amqp/methods.ts";
import { readProperties } from "../../../src/amqp/properties.ts";
import { Refusal, refuseIf, Vhost } from "./exchanges.ts";
import { newQueue, Queues } from "./queues.ts";

export const replyTo = "amq.rabbitmq.reply-to";
export const vhostNames = ["/", "other"];
const leaseMs = 10_000;
const without = (list, item) => list.filter((other) => other !== item);

export class BrokerModel extends Queues {
  nodes = new Map();
  /** When each node's clock has started, by the clock of the TTLs. */
  origins = new Map();
  vhosts = new Map(vhostNames.map((name) => [name, new Vhost(name, this.reach)]));

  /** Returns what clients receive. */
  apply({ node: id, life, number, wall, operations }, { time, term }) {
    if (term !== this.term) Object.assign(this, { term, electedAt: time });
    if (!this.origins.has(id) || time - this.electedAt > 10_000)
      this.origins.set(id, wall - time - this.downtime);
    Object.assign(this, {
      time,
      downtime: Math.max(this.downtime, wall - time - this.origins.get(id)),
      wall: Math.max(this.wall, wall),
      wallOffset: Math.max(this.wallOffset, wall - time),
    });
    const timers = this.queues.map((queue) => [
      this.dueAt(queue),
      `${queue.vhost.name}\0${queue.name}`,
      queue,
    ]);
    const node = this.#sender(id, life, number);
    for (const other of this.nodes.values())
      if (other.seenAt + leaseMs <= time) this.#endNode(other, "is lost");
    for (const [at, , queue] of timers.sort((a, b) => a[0] - b[0] || (a[1] < b[1] ? -1 : 1))) {
      if (at > time || queue.isDeleted) continue;
      const isUnused = queue.consumers.length === 0 && queue.usedAt + queue.expiresMs <= time;
      this.reach("an unused queue expires", isUnused);
      if (isUnused) this.#deleteQueue(queue);
      else this.expire(queue, this.now);
    }
    this.settle();
    this.publishDelayed();
    const validated = new Set();
    for (const [at, operation] of node ? operations.entries() : []) {
      if (!validated.has(operation)) this.#validate(node, operations.slice(at), validated);
      this.#perform(node, operation);
      this.settle();
    }
    return this.sent.splice(0);
  }

  get queues() {
    return [...this.vhosts.values()].flatMap(({ queues }) => [...queues.values()]);
  }

  get channels() {
    const connections = [...this.nodes.values()].flatMap(({ connections }) => [...connections.values()]);
    return connections.flatMap(({ channels }) => [...channels.values()]);
  }

  /** Only the next entry of a node's latest incarnation counts. */
  #sender(id, life, number) {
    const known = this.nodes.get(id);
    if (known?.life >= life) {
      const isNext = known.life === life && !known.isOver && known.number + 1 === number;
      this.reach("an entry is repeated or out of order", !isNext);
      return isNext ? Object.assign(known, { number, seenAt: this.time }) : undefined;
    }
    if (known) this.#endNode(known, "restarts");
    this.nodes.set(id, { id, life, number, isOver: false, seenAt: this.time, connections: new Map() });
    return this.nodes.get(id);
  }

  #endNode(node, how) {
    if (node.isOver) return;
    node.isOver = true;
    this.reach(`a node with clients ${how}`, node.connections.size > 0);
    for (const connection of node.connections.values()) this.#closeConnection(connection);
    const isLast = [...this.nodes.values()].every(({ isOver }) => isOver);
    for (const vhost of isLast ? this.vhosts.values() : []) {
      const isTransient = (one) => one.node === node.id && !one.durable;
      for (const queue of vhost.queues.values()) if (isTransient(queue)) this.#deleteQueue(queue);
      for (const exchange of vhost.exchanges.values())
        if (isTransient(exchange) && !vhost.isSource(exchange)) vhost.deleteExchange(exchange);
    }
    this.sent.push({ to: node.id, name: "over" });
  }

  #closeConnection(connection) {
    connection.node.connections.delete(connection.number);
    for (const channel of connection.channels.values()) this.#closeChannel(channel);
    for (const queue of this.queues) if (queue.owner === connection) this.#deleteQueue(queue);
  }

  #closeChannel(channel) {
    channel.connection.channels.delete(channel.number);
    for (const consumer of [...channel.consumers.values()]) this.#cancel(consumer);
    for (const held of channel.unacked.values()) this.requeue(held);
  }

  #cancel(consumer) {
    const { queue, channel, tag } = consumer;
    channel.consumers.delete(tag);
    if (!queue?.consumers.includes(consumer)) return;
    Object.assign(queue, {
      consumers: without(queue.consumers, consumer),
      turns: without(queue.turns, consumer),
      usedAt: this.time,
    });
    this.changed.add(queue);
    this.reach(
      "the next single consumer becomes active",
      queue.active === consumer && queue.consumers.length > 0,
    );
    this.#chooseActive(queue);
    this.reach("a queue is deleted with its last consumer", queue.autoDelete && queue.consumers.length === 0);
    if (queue.autoDelete && queue.consumers.length === 0) this.#deleteQueue(queue);
  }

  #chooseActive(queue) {
    if (!queue.isSingle || queue.consumers.includes(queue.active)) return;
    [queue.active] = queue.consumers.toSorted((a, b) => b.priority - a.priority);
    if (queue.active) this.queueUp(queue.active);
  }

  #deleteQueue(queue) {
    queue.isDeleted = true;
    queue.vhost.queues.delete(queue.name);
    for (const { channel, tag } of queue.consumers.splice(0)) {
      channel.consumers.delete(tag);
      this.reach("a queue with consumers is deleted");
      if (channel.connection.hearsCancel) this.send(channel, "basic.cancel", { tag, nowait: true });
    }
    queue.vhost.unbindAll(({ target }) => target === queue);
    return queue.messages.splice(0).length;
  }

  /** Tries a transaction on a copy of its channel. The first invalid request is refused before any is carried out. */
  #validate(node, operations, validated) {
    const [first] = operations;
    const channel = node.connections.get(first.connection)?.channels.get(first.channel);
    if (channel?.mode !== "tx") return;
    const copy = { ...channel, unacked: new Map(channel.unacked), prefetchOfAll: 1, consumers: new Map() };
    for (const operation of operations) {
      const { name, args } = readMethod(operation.method);
      if (operation.connection !== first.connection || operation.channel !== first.channel) return;
      if (!/^basic\.(publish|ack|nack|reject)$/.test(name)) return;
      validated.add(operation);
      try {
        if (name === "basic.publish") this.#checkPublish(channel, args, operation);
        else this.#takeUnacked(copy, args.tag, args.multiple);
      } catch (error) {
        return this.#refuse(channel.connection, channel, name, error);
      }
    }
  }

  #refuse(connection, channel, name, error) {
    if (!(error instanceof Refusal)) throw error;
    const { code } = error;
    const id = name === "client.refuse" ? 0 : methodId(name);
    const about = { code, classId: id >>> 16, methodId: id % 65_536 };
    this.reach(`refused with ${code}`);
    if (code > 500) {
      this.#closeConnection(connection);
      this.send({ connection, number: 0 }, "connection.close", about);
    } else if (channel !== undefined) {
      this.#closeChannel(channel);
      this.send(channel, "channel.close", about);
    }
  }

  #perform(node, operation) {
    const { name, args } = readMethod(operation.method);
    const connection = node.connections.get(operation.connection);
    if (connection === undefined)
      return name === "client.enter" && this.#enter(node, operation.connection, args);
    const at = { connection, number: operation.channel };
    const channel = connection.channels.get(at.number);
    try {
      if (name === "client.leave") {
        this.#closeConnection(connection);
        this.send(at, "connection.close-ok");
      } else if (name === "channel.open") {
        refuseIf(channel !== undefined, 504);
        const counters = { lastTag: 0, published: 0, prefetch: 0, prefetchOfAll: 0 };
        connection.channels.set(at.number, { ...at, ...counters, consumers: new Map(), unacked: new Map() });
        this.send(at, "channel.open-ok");
      } else if (name === "client.refuse") refuseIf(true, args.code);
      else if (channel !== undefined) {
        const answer = (fields) => args.nowait || this.send(channel, `${name}-ok`, fields);
        this.#requests(channel, args, operation, answer)[name]?.();
      }
    } catch (error) {
      this.#refuse(connection, channel, error.method ?? name, error);
    }
  }

  #enter(node, number, { vhost, salt, hearsCancel }) {
    const about = { node, number, salt, hearsCancel, name: `${node.id}${number}`, names: 0 };
    const connection = { ...about, vhost: this.vhosts.get(vhost), channels: new Map() };
    node.connections.set(number, connection);
    this.send({ connection, number: 0 }, "connection.open-ok");
  }

  #queue({ connection, lastQueue }, name) {
    const queue = connection.vhost.queues.get(name || lastQueue) ?? refuseIf(true, 404);
    refuseIf(queue.owner !== undefined && queue.owner !== connection, 405);
    return queue;
  }

  #requests(channel, args, operation, answer) {
    const { connection } = channel;
    const { vhost, node } = connection;
    const queueOf = () => this.#queue(channel, args.queue);
    const refuseDefault = (...names) => refuseIf(names.includes(""), 403);
    const binding = (source, target) => ({ source, target, key: args.key, arguments: args.arguments });
    const settled = (act, multiple = args.multiple) =>
      this.#takeUnacked(channel, args.tag, multiple).forEach(act);
    const reject = (held) => {
      if (args.requeue) this.requeue(held);
      else if (!held.queue.isDeleted) this.deadLetter(held.queue, held.message, "rejected");
    };
    const select = (mode) => {
      refuseIf((channel.mode ?? mode) !== mode, 406);
      channel.mode = mode;
      answer();
    };
    const endTransaction = () => refuseIf(channel.mode !== "tx", 406) ?? answer();
    return {
      "basic.publish": () => this.#publish(channel, args, operation),
      "basic.ack": () => settled(() => {}),
      "basic.nack": () => settled(reject),
      "basic.reject": () => settled(reject, false),
      "basic.recover": () => {
        refuseIf(!args.requeue, 540);
        for (const held of this.#takeUnacked(channel, 0, true)) this.requeue(held);
        answer();
      },
      "basic.get": () => {
        const queue = queueOf();
        refuseIf(queue.type === "stream", 540);
        queue.usedAt = this.time;
        this.changed.add(queue);
        this.expire(queue, this.now);
        const message = queue.messages.shift();
        if (message === undefined) this.send(channel, "basic.get-empty");
        else this.hand(channel, "basic.get-ok", { messages: queue.messages.length }, queue, message, args);
      },
      "basic.qos": () => {
        refuseIf(args.size !== 0, 540);
        // A prefetch count for each consumer lifts the one of the channel.
        Object.assign(
          channel,
          args.global ? { prefetchOfAll: args.count } : { prefetch: args.count, prefetchOfAll: 0 },
        );
        for (const consumer of channel.consumers.values()) this.queueUp(consumer);
        answer();
      },
      "basic.consume": () => this.#consume(channel, args, answer),
      "basic.cancel": () => {
        if (channel.consumers.has(args.tag)) this.#cancel(channel.consumers.get(args.tag));
        answer({ tag: args.tag });
      },
      "exchange.declare": () => {
        vhost.declareExchange(args, node.id);
        answer();
      },
      "exchange.delete": () => {
        refuseIf(args.exchange === "" || args.exchange.startsWith("amq."), 403);
        const exchange = vhost.exchanges.get(args.exchange);
        refuseIf(args.ifUnused && vhost.isSource(exchange), 406);
        if (exchange) vhost.deleteExchange(exchange);
        answer();
      },
      "exchange.bind": () => {
        refuseDefault(args.source, args.destination);
        vhost.bind(binding(vhost.exchange(args.source), vhost.exchange(args.destination)));
        answer();
      },
      "exchange.unbind": () => {
        refuseDefault(args.source, args.destination);
        vhost.unbindAll(
          Vhost.isSame(binding(vhost.exchanges.get(args.source), vhost.exchanges.get(args.destination))),
        );
        answer();
      },
      "queue.declare": () => {
        const queue = this.#declareQueue(channel, args);
        Object.assign(queue, { usedAt: this.time });
        channel.lastQueue = queue.name;
        this.changed.add(queue);
        answer({ queue: queue.name, messages: queue.messages.length, consumers: queue.consumers.length });
      },
      "queue.bind": () => {
        const queue = queueOf();
        refuseDefault(args.exchange);
        vhost.bind(binding(vhost.exchange(args.exchange), queue));
        answer();
      },
      "queue.unbind": () => {
        refuseDefault(args.exchange);
        if (args.queue === "" || vhost.queues.has(args.queue))
          vhost.unbindAll(Vhost.isSame(binding(vhost.exchanges.get(args.exchange), queueOf())));
        answer();
      },
      "queue.purge": () => {
        const queue = queueOf();
        refuseIf(queue.type === "stream", 540);
        this.changed.add(queue);
        answer({ messages: queue.messages.splice(0).length });
      },
      "queue.move": () => {
        const [queue, target] = [queueOf(), this.#queue(channel, args.target)];
        refuseIf(queue === target || queue.type === "stream", 406);
        let messages = 0;
        for (
          ;
          queue.messages.length > 0 && this.enqueue(target, { ...queue.messages[0], history: [] });
          messages++
        ) {
          queue.messages.shift();
          this.expire(queue, this.now);
        }
        this.changed.add(queue);
        answer({ messages });
      },
      "queue.delete": () => {
        if (args.queue !== "" && !vhost.queues.has(args.queue)) return answer({ messages: 0 });
        const queue = queueOf();
        const isKept =
          (args.ifUnused && queue.consumers.length > 0) || (args.ifEmpty && queue.messages.length > 0);
        refuseIf(isKept && queue.type !== "stream", 406);
        answer({ messages: this.#deleteQueue(queue) });
      },
      "channel.close": () => {
        this.#closeChannel(channel);
        answer();
      },
      "confirm.select": () => select("confirm"),
      "tx.select": () => select("tx"),
      "tx.commit": endTransaction,
      "tx.rollback": endTransaction,
    };
  }

  #newName(prefix, connection) {
    return `${prefix}-${connection.salt}${(++connection.names).toString(36)}`;
  }

  #declareQueue(channel, args) {
    const { connection } = channel;
    const { vhost, node } = connection;
    const { passive, exclusive, durable, autoDelete } = args;
    if (passive) return this.#queue(channel, args.queue);
    const name = args.queue || this.#newName("amq.gen", connection);
    const wanted = newQueue(vhost, name, args, exclusive ? connection : undefined, node.id);
    if (!vhost.queues.has(name)) {
      refuseIf(wanted.type !== "classic" && (!durable || exclusive || autoDelete), 406);
      return vhost.queues.set(name, wanted).get(name);
    }
    const known = this.#queue(channel, name);
    refuseIf(known.owner !== wanted.owner, 405);
    refuseIf((!exclusive && known.durable !== durable) || known.autoDelete !== autoDelete, 406);
    refuseIf(!isDeepStrictEqual(known.table, wanted.table), 406);
    return known;
  }

  #consume(channel, { queue: name, tag: given, noAck, exclusive, arguments: table }, answer) {
    const tag = given || this.#newName("amq.ctag", channel.connection);
    refuseIf(channel.consumers.has(tag), 530);
    const queue = name === replyTo ? undefined : this.#queue(channel, name);
    const { prefetch, prefetchOfAll } = channel;
    const consumer = {
      channel,
      queue,
      tag,
      noAck,
      exclusive,
      prefetch,
      priority: table.get("x-priority") ?? 0,
    };
    if (queue === undefined) refuseIf(!noAck, 406);
    else if (queue.type === "stream") {
      refuseIf(table.has("x-priority") || prefetch === 0, 406);
      refuseIf(noAck || prefetchOfAll > 0, 540);
      const offset = table.get("x-stream-offset") ?? "next";
      consumer.position =
        { first: 0, last: queue.lastPosition, next: queue.lastPosition + 1 }[offset] ?? offset + 1;
      const filter = table.get("x-stream-filter");
      consumer.wants = (value) =>
        !filter || (value ? value === filter : table.get("x-stream-match-unfiltered"));
    } else {
      refuseIf(table.has("x-stream-offset") || table.has("x-stream-filter"), 406);
      refuseIf(queue.consumers.length > 0 && (exclusive || queue.consumers[0].exclusive), 403);
    }
    channel.consumers.set(tag, consumer);
    answer({ tag });
    if (queue === undefined) return;
    queue.consumers.push(consumer);
    this.#chooseActive(queue);
    this.queueUp(consumer);
  }

  #takeUnacked(channel, tag, multiple) {
    const isAll = multiple && tag === 0;
    refuseIf(!isAll && !channel.unacked.has(tag), 406);
    const taken = [...channel.unacked].filter(([at]) => isAll || at === tag || (multiple && at < tag));
    for (const [at] of taken) channel.unacked.delete(at);
    this.reach("several messages are settled at once", taken.length > 1);
    const freed =
      channel.prefetchOfAll > 0 ? channel.consumers.values() : taken.map(([, { consumer }]) => consumer);
    for (const consumer of freed) if (consumer) this.queueUp(consumer);
    return taken.map(([, held]) => held);
  }

  replyAddressOf = ({ connection, number }) => `${replyTo}.${connection.salt}.${number}`;
  replyConsumerOf = ({ consumers }) => [...consumers.values()].findLast(({ queue }) => queue === undefined);

  #checkPublish(channel, { exchange: name, immediate }, operation) {
    const { vhost } = channel.connection;
    refuseIf(immediate, 540);
    const exchange = vhost.exchange(name);
    refuseIf(exchange.internal, 403);
    const properties = readProperties(operation.properties);
    refuseIf((properties.userId ?? "guest") !== "guest" || properties.expiration === "soon", 406);
    if (properties.replyTo === replyTo) {
      refuseIf(this.replyConsumerOf(channel) === undefined, 406);
      properties.replyTo = this.replyAddressOf(channel);
    }
    return { exchange, properties };
  }

  #publish(channel, args, operation) {
    const { vhost } = channel.connection;
    const { exchange: name, key, mandatory } = args;
    const { exchange, properties } = this.#checkPublish(channel, args, operation);
    const blindKeys = properties.headers?.get("BCC") ?? [];
    properties.headers?.delete("BCC");
    const body = `${Buffer.from(operation.body)}`;
    const message = { exchange: name, key, body, properties, blindKeys, priority: properties.priority ?? 0 };
    const asking = this.channels.find(
      (one) => name === "" && this.replyAddressOf(one) === key && one.connection.vhost === vhost,
    );
    const listener = asking && this.replyConsumerOf(asking);
    let isAccepted = true;
    if (listener) {
      this.reach("a direct reply");
      const about = {
        consumer: listener.tag,
        tag: ++asking.lastTag,
        redelivered: false,
        exchange: name,
        key,
      };
      this.send(asking, "basic.deliver", about, message);
    } else {
      const keys = [key, ...(properties.headers?.get("CC") ?? []), ...blindKeys];
      const { queues, isDelayed } = this.route(vhost, exchange, keys, message);
      isAccepted = !queues.map((queue) => this.offer(queue, message)).includes(false);
      const isReturned = mandatory && queues.length === 0 && !isDelayed;
      this.reach("a message is returned", isReturned);
      if (isReturned) this.send(channel, "basic.return", { code: 312, exchange: name, key }, message);
    }
    if (channel.mode === "tx" && !isAccepted)
      throw Object.assign(new Refusal(), { code: 406, method: "tx.commit" });
    if (channel.mode === "confirm")
      this.send(channel, isAccepted ? "ack" : "nack", { published: ++channel.published });
  }
}
