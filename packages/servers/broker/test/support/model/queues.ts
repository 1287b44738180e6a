// The model of queues: what happens to a message between its publisher and its consumer.

const never = Number.POSITIVE_INFINITY;
const bytesOf = ({ messages }) => messages.reduce((sum, { body }) => sum + body.length, 0);

export const withHeaders = (properties, ...entries) => ({
  ...properties,
  headers: new Map([...(properties.headers ?? []), ...entries]),
});

export function newQueue(vhost, name, { durable, autoDelete, arguments: table }, owner, node) {
  return {
    ...{ vhost, name, durable, autoDelete, table, owner, node },
    type: table.get("x-queue-type") ?? "classic",
    ttlMs: table.get("x-message-ttl") ?? never,
    expiresMs: table.get("x-expires") ?? never,
    lengthMax: table.get("x-max-length") ?? never,
    bytesMax: table.get("x-max-length-bytes") ?? never,
    ageMsMax: table.has("x-max-age") ? 1_000 * Number.parseInt(table.get("x-max-age"), 10) : never,
    overflow: table.get("x-overflow") ?? "drop-head",
    priorityMax: table.get("x-max-priority") ?? 0,
    deliveryLimit: table.get("x-delivery-limit") ?? never,
    isSingle: table.has("x-single-active-consumer"),
    /** In the order of delivery. */
    messages: [],
    consumers: [],
    /** The consumers whose turn is next. */
    turns: [],
    lastPosition: 0,
  };
}

export class Queues {
  time = 0;
  wall = 0;
  wallOffset = 0;
  downtime = 0;
  delayed = [];
  /** Queues that may have something to deliver, to expire or to drop. */
  changed = new Set();
  /** What clients receive. */
  sent = [];

  constructor(reach) {
    this.reach = reach;
  }

  send({ connection, number }, name, args = {}, message = undefined) {
    const content = message && { body: message.body, properties: message.properties };
    this.sent.push({ to: `${connection.name}.${number}`, name, args, ...content });
  }

  #insert(queue, message) {
    queue.messages.push(message);
    queue.messages.sort((a, b) => b.priority - a.priority || a.position - b.position);
    this.changed.add(queue);
  }

  /** Returns whether the queue accepts the message. */
  enqueue(queue, message) {
    const isFull =
      queue.messages.length >= queue.lengthMax || bytesOf(queue) + message.body.length > queue.bytesMax;
    if (isFull && queue.overflow !== "drop-head") return false;
    const lifeMs = Math.min(queue.ttlMs, Number(message.properties.expiration ?? never));
    this.#insert(queue, {
      ...message,
      priority: Math.min(message.priority, queue.priorityMax),
      position: ++queue.lastPosition,
      addedAt: this.time,
      expiresAt: queue.type === "stream" ? never : this.now + lifeMs,
      returns: 0,
      blindKeys: queue.type === "stream" ? [] : message.blindKeys,
    });
    if (queue.type === "stream") queue.turns = [...new Set([...queue.turns, ...queue.consumers])];
    return true;
  }

  offer(queue, message) {
    if (this.enqueue(queue, message)) return true;
    this.reach(`a full queue: ${queue.overflow}`);
    if (queue.overflow === "reject-publish-dlx") this.deadLetter(queue, message, "maxlen");
    return false;
  }

  /** Returns the queues of a message, and keeps it for the exchanges that delay it. */
  route(vhost, exchange, keys, message) {
    const { properties } = message;
    const { queues, delaying } = vhost.route(exchange, keys, properties.headers ?? new Map());
    for (const { exchange: name } of delaying) {
      const delayMs = properties.headers.get("x-delay");
      const delayed = {
        ...message,
        properties: withHeaders(properties, ["x-delay", -delayMs]),
        priority: properties.priority ?? 0,
      };
      this.delayed.push({ vhost, name, keys, message: delayed, at: this.time + this.wallOffset + delayMs });
    }
    return { queues, isDelayed: delaying.length > 0 };
  }

  deadLetter(queue, message, reason) {
    const { vhost, table, name } = queue;
    const exchange = vhost.exchanges.get(table.get("x-dead-letter-exchange"));
    if (exchange === undefined) return;
    const { expiration, ...kept } = message.properties;
    const copies = kept.headers?.get("CC") ?? [];
    const earlier = kept.headers?.get("x-death") ?? [];
    const same = earlier.find((death) => death.get("queue") === name && death.get("reason") === reason);
    const about = { exchange: message.exchange, queue: name, reason };
    const death = new Map(
      same ??
        Object.entries({
          ...about,
          time: new Date(this.wall - (this.wall % 1_000)),
          "routing-keys": [message.key, ...copies],
          ...(expiration !== undefined && { "original-expiration": expiration }),
        }),
    ).set("count", (same?.get("count") ?? 0n) + 1n);
    const deaths = [death, ...earlier.filter((other) => other !== same)];
    const headers = (earlier.length === 0 ? ["first", "last"] : ["last"]).flatMap((which) =>
      Object.entries(about).map(([field, value]) => [`x-${which}-death-${field}`, value]),
    );
    const ownKey = table.get("x-dead-letter-routing-key");
    const blindKeys = ownKey === undefined ? message.blindKeys : [];
    const key = ownKey ?? message.key;
    const properties = withHeaders(kept, ...headers, ["x-death", deaths]);
    const history = [about, ...(message.history ?? [])];
    const letter = { ...message, exchange: exchange.exchange, key, blindKeys, properties, history };
    const keys = ownKey === undefined ? [key, ...copies, ...blindKeys] : [key];
    for (const target of this.route(vhost, exchange, keys, letter).queues) {
      // A message returns to a queue only if a client has rejected it on the way.
      const since = history.slice(0, history.findIndex((one) => one.queue === target.name) + 1);
      const isCycle = since.length > 0 && since.every((one) => one.reason !== "rejected");
      this.reach(isCycle ? "a cycle of dead letters" : `a dead letter: ${reason}`);
      this.reach(
        "a dead letter follows a blind copy",
        !isCycle && target.name !== key && blindKeys.includes(target.name),
      );
      this.reach("a message dies twice for the same reason", same !== undefined);
      if (!isCycle) this.enqueue(target, letter);
    }
  }

  requeue({ queue, message }) {
    if (queue.isDeleted || queue.type === "stream") return;
    if (message.returns >= queue.deliveryLimit) return this.deadLetter(queue, message, "delivery_limit");
    this.#insert(queue, { ...message, returns: message.returns + 1 });
  }

  #take(queue, message) {
    return queue.messages.splice(queue.messages.indexOf(message), 1)[0];
  }

  /** Only dead letters expire behind the head of a queue. A requeued message waits for the requeued ones ahead of it. */
  #nextToExpire({ messages, table }) {
    if (!table.has("x-dead-letter-exchange")) return messages[0];
    const firstReturned = ({ priority }) =>
      messages.find((one) => one.returns > 0 && one.priority === priority);
    const candidates = messages.filter((one) => one.returns === 0 || one === firstReturned(one));
    return candidates.sort((a, b) => a.expiresAt - b.expiresAt || a.position - b.position)[0];
  }

  /** A stream removes old messages at full seconds, and keeps its last message whatever its size. */
  #removalAt(queue) {
    if (bytesOf(queue) > queue.bytesMax && queue.messages.length > 1) return 0;
    return Math.ceil(((queue.messages[0]?.addedAt ?? never) + queue.ageMsMax) / 1_000) * 1_000;
  }

  /** TTLs include the downtime. */
  get now() {
    return this.time + this.downtime;
  }

  dueAt(queue) {
    if (queue.type === "stream") return Math.max(this.#removalAt(queue), queue.usedAt + 1);
    const unusedAt = queue.consumers.length > 0 ? never : queue.usedAt + queue.expiresMs;
    return Math.min(unusedAt, (this.#nextToExpire(queue)?.expiresAt ?? never) - this.downtime);
  }

  expire(queue, by) {
    if (queue.type === "stream") {
      queue.usedAt = this.time;
      for (; this.#removalAt(queue) <= this.time; queue.messages.shift())
        this.reach("a stream removes a message");
      return;
    }
    for (let next = this.#nextToExpire(queue); next?.expiresAt <= by; next = this.#nextToExpire(queue)) {
      this.reach("a message expires behind the head", next !== queue.messages[0]);
      this.deadLetter(queue, this.#take(queue, next), "expired");
    }
  }

  #hasRoom(consumer) {
    const { channel, noAck, prefetch } = consumer;
    const held = [...channel.unacked.values()].filter((one) => one.consumer !== undefined);
    const own = held.filter((one) => one.consumer === consumer);
    return noAck || (own.length < (prefetch || never) && held.length < (channel.prefetchOfAll || never));
  }

  /** Consumers take turns, those with a higher priority first. */
  queueUp(consumer) {
    const { queue } = consumer;
    if (!queue?.consumers.includes(consumer) || queue.turns.includes(consumer) || !this.#hasRoom(consumer))
      return;
    if (queue.isSingle && queue.active !== consumer) return;
    queue.turns = [...queue.turns, consumer].sort((a, b) => b.priority - a.priority);
    if (queue.messages.length > 0) this.changed.add(queue);
  }

  hand(channel, name, args, queue, message, { consumer, noAck }) {
    const { exchange, key, returns, position, properties } = message;
    const tag = ++channel.lastTag;
    if (!noAck) channel.unacked.set(tag, { queue, message, consumer });
    const header =
      queue.type === "stream"
        ? ["x-stream-offset", BigInt(position - 1)]
        : queue.type === "quorum" && returns > 0 && ["x-delivery-count", BigInt(returns)];
    const shown = { ...message, properties: header ? withHeaders(properties, header) : properties };
    this.send(channel, name, { ...args, tag, redelivered: returns > 0, exchange, key }, shown);
    this.reach(`a delivery from a ${queue.type} queue`);
    this.reach("a message is delivered again", returns > 0);
  }

  #deliver(queue, consumer, message) {
    this.hand(consumer.channel, "basic.deliver", { consumer: consumer.tag }, queue, message, {
      consumer,
      ...consumer,
    });
    // The queue that takes the channel's last free place goes to the back, and so does the consumer.
    const { channel } = consumer;
    const held = [...channel.unacked.values()].filter((one) => one.consumer !== undefined);
    if (consumer.noAck || held.length !== channel.prefetchOfAll) return;
    const rank = ([, one]) => Number(one.queue === queue) + Number(one === consumer);
    channel.consumers = new Map([...channel.consumers].sort((a, b) => rank(a) - rank(b)));
  }

  #deliverAll(queue) {
    while (queue.messages.length > 0 && queue.turns.length > 0) {
      const consumer = queue.turns.shift();
      if (!this.#hasRoom(consumer)) continue;
      this.reach("consumers take turns", queue.turns.length > 0);
      this.#deliver(queue, consumer, queue.messages.shift());
      this.queueUp(consumer);
      this.expire(queue, this.now - 1);
    }
  }

  #deliverStream(queue) {
    for (const consumer of queue.turns.splice(0))
      for (const message of queue.messages) {
        if (!this.#hasRoom(consumer)) break;
        if (message.position < consumer.position) continue;
        consumer.position = message.position + 1;
        if (consumer.wants(message.properties.headers?.get("x-stream-filter-value")))
          this.#deliver(queue, consumer, message);
      }
  }

  settle() {
    for (const queue of this.changed) {
      this.changed.delete(queue);
      if (queue.isDeleted) continue;
      // A message with a TTL of 0 is delivered at once or not at all.
      this.expire(queue, this.now - 1);
      if (queue.type === "stream") this.#deliverStream(queue);
      else this.#deliverAll(queue);
      this.expire(queue, this.now);
      if (queue.type === "stream" || queue.overflow !== "drop-head") continue;
      while (queue.messages.length > queue.lengthMax || bytesOf(queue) > queue.bytesMax) {
        const lowest = queue.messages.find(({ priority }) => priority === queue.messages.at(-1).priority);
        this.reach("a full queue: drop-head");
        this.deadLetter(queue, this.#take(queue, lowest), "maxlen");
      }
    }
  }

  publishDelayed() {
    for (;;) {
      const [next] = this.delayed.toSorted((a, b) => a.at - b.at);
      if (!(next?.at <= this.time + this.wallOffset)) return;
      this.delayed.splice(this.delayed.indexOf(next), 1);
      const { vhost, name, keys, message } = next;
      if (vhost.exchanges.has(name))
        for (const queue of this.route(vhost, vhost.exchange(name), keys, message).queues) {
          this.reach("a delayed message arrives");
          this.offer(queue, message);
        }
      this.settle();
    }
  }
}
