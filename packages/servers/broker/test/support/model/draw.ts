// Draws the entries of two nodes whose clients send any request of AMQP 0-9-1. Most requests make sense in the model's state.
import { declare, operation, subscribe } from "../harness.ts";
import { replyTo } from "./broker.ts";

const table = (fields) => new Map(Object.entries(fields).filter(([, value]) => value !== undefined));

/** Few queues and exchanges, so that clients meet. Each sequence combines other arguments. */
export function drawSettings(random) {
  const pick = (...items) => items[random.between(0, items.length - 1)];
  const sometimes = (part, value) => (random.float() < part ? value : undefined);
  const names = ["p", "q", "r", "s"].slice(0, random.between(2, 4));
  const queueOf = () => {
    const type = pick(undefined, undefined, undefined, "quorum", "quorum", "stream");
    const bytesMax = sometimes(0.3, pick(5, 12, 30));
    if (type === "stream")
      return {
        arguments: table({
          "x-queue-type": type,
          "x-max-length-bytes": bytesMax,
          "x-max-age": sometimes(0.5, "1s"),
        }),
      };
    const deadLetters = sometimes(0.7, pick("", "", "x", "amq.fanout", "later"));
    const flags = type ? {} : pick({}, {}, {}, { durable: false }, { autoDelete: true }, { exclusive: true });
    const fields = {
      "x-queue-type": type,
      "x-max-length-bytes": bytesMax,
      "x-max-length": sometimes(0.3, pick(0, 1, 4)),
      "x-overflow": pick(undefined, "reject-publish", "reject-publish-dlx"),
      "x-message-ttl": sometimes(0.3, pick(0, 100, 600)),
      "x-expires": sometimes(0.15, pick(300, 1_000)),
      "x-max-priority": sometimes(0.3, 2),
      "x-single-active-consumer": sometimes(0.25, true),
      "x-delivery-limit": type && sometimes(0.7, pick(0, 1, 2)),
      "x-dead-letter-exchange": deadLetters,
      "x-dead-letter-routing-key": deadLetters === undefined ? undefined : sometimes(0.6, pick(...names)),
    };
    return { ...flags, arguments: table(fields) };
  };
  const exchangeOf = (type, more) => ({
    type,
    internal: random.float() < 0.05,
    ...pick({}, {}, { durable: false }, { autoDelete: true }),
    arguments: table({ "alternate-exchange": sometimes(0.3, pick("x", "amq.fanout")), ...more }),
  });
  // The dead letters of this queue reach another one.
  const limit = pick(
    { "x-max-length": 1 },
    { "x-max-length": 1, "x-overflow": "reject-publish-dlx" },
    { "x-queue-type": "quorum", "x-delivery-limit": pick(0, 1) },
    { "x-message-ttl": 600 },
  );
  const toOther = { "x-dead-letter-exchange": "", "x-dead-letter-routing-key": sometimes(0.6, "p") };
  const limited = sometimes(0.7, { q: { arguments: table({ ...limit, ...toOther }) } });
  // A rejected message returns to this queue.
  const retries = sometimes(0.3, { p: { arguments: table({ "x-dead-letter-exchange": "" }) } });
  return {
    queues: { ...Object.fromEntries(names.map((name) => [name, queueOf()])), ...retries, ...limited },
    requeuePart: pick(0.1, 0.5, 0.9),
    exchanges: {
      x: exchangeOf(pick("topic", "direct", "headers")),
      later: exchangeOf("x-delayed-message", { "x-delayed-type": pick("fanout", "direct") }),
    },
    wall: 1_800_000_000_000,
  };
}

function drawMessage(model, channel, { pick, isLikely, between, uses, settings }) {
  const queues = Object.keys(settings.queues);
  const replies = model.channels.filter(model.replyConsumerOf).map(model.replyAddressOf);
  const option = (name, part, value) => (uses(name) && isLikely(part) ? value : undefined);
  const exchange = isLikely(0.55) ? "" : pick([...channel.connection.vhost.exchanges.keys()]);
  const key = (isLikely(0.2) && pick(replies)) || pick([...queues, ...queues, "p.b"]);
  const headers = table({
    a: pick([1, 2, undefined]),
    CC: option("CC", 0.3, [pick(queues)]),
    BCC: option("BCC", 0.4, [pick(queues)]),
    "x-delay": option("x-delay", 0.6, pick([-1, 0, 1, 300, 2_000])),
    "x-stream-filter-value": pick(["red", "blue", undefined]),
  });
  const properties = {
    headers: headers.size > 0 ? headers : undefined,
    priority: option("priority", 0.7, between(0, 3)),
    expiration: isLikely(0.002) ? "soon" : option("expiration", 0.3, `${pick([0, 30, 200, 900])}`),
    replyTo: isLikely(model.replyConsumerOf(channel) ? 0.5 : 0.002) ? replyTo : undefined,
    userId: isLikely(0.002) ? "other" : option("userId", 0.1, "guest"),
  };
  const about = { exchange, key, mandatory: isLikely(0.3), immediate: isLikely(0.002) };
  return ["basic.publish", about, { body: `${between(0, 1e9)}`.slice(0, between(0, 9)), properties }];
}

function drawRequest(model, channel, run) {
  const { pick, isLikely, between, oneOf, settings } = run;
  const { vhost } = channel.connection;
  const queue = isLikely(0.02) ? "" : pick(Object.keys(settings.queues));
  const own = pick(Object.keys(settings.exchanges));
  const anyExchange = () => (isLikely(0.02) ? "" : pick([...Object.keys(settings.exchanges), "amq.fanout"]));
  const nowait = isLikely(0.1);
  const mistake = (...changes) => (isLikely(0.1) ? pick(changes) : {});
  const declareQueue = () => [
    "queue.declare",
    {
      ...declare,
      queue,
      nowait,
      ...settings.queues[queue],
      ...mistake(
        { passive: true },
        { durable: false },
        { exclusive: true },
        { autoDelete: true },
        { arguments: table({ "x-max-length": 9 }) },
      ),
    },
  ];
  const declareExchange = () => [
    "exchange.declare",
    {
      ...declare,
      exchange: own,
      nowait,
      ...settings.exchanges[own],
      ...mistake(
        { passive: true },
        { durable: false },
        { autoDelete: true },
        { type: "unknown" },
        { exchange: "amq.new" },
      ),
    },
  ];
  if (queue !== "" && !vhost.queues.has(queue) && isLikely(0.95)) return declareQueue();
  if (!vhost.exchanges.has(own) && isLikely(0.95)) return declareExchange();
  if (channel.mode === undefined && run.uses("confirms") && isLikely(0.3))
    return ["confirm.select", { nowait }];

  // A stream needs a prefetch count.
  const isStream = vhost.queues.get(queue)?.type === "stream" && isLikely(0.95);
  const tag = isLikely(0.01) ? 999 : pick([...channel.unacked.keys()]);
  const several = () => (isLikely(0.1) ? { tag: 0, multiple: true } : { tag, multiple: isLikely(0.3) });
  const binding = () => ({
    key: pick(["*", "#", "p.*", "p", "q"]),
    nowait,
    arguments: table({
      "x-match": pick(["any", "all"]),
      a: pick([1, null]),
      b: pick([1, undefined, undefined]),
    }),
  });
  const unbind = () => {
    const { source, target, ...rest } = pick(vhost.bindings) ?? {};
    if (target?.name) return ["queue.unbind", { ...rest, exchange: source.exchange, queue: target.name }];
    return (
      target && [
        "exchange.unbind",
        { ...rest, nowait, source: source.exchange, destination: target.exchange },
      ]
    );
  };
  const consume = () => {
    if (isStream && channel.prefetch === 0)
      return ["basic.qos", { size: 0, count: between(1, 3), global: false }];
    const reading = {
      "x-stream-offset": pick(["first", "last", "next", undefined, between(0, 5)]),
      ...(isLikely(0.3) && { "x-stream-filter": "red", "x-stream-match-unfiltered": isLikely(0.5) }),
    };
    const fields = isStream ? reading : { "x-priority": isLikely(0.3) ? between(-1, 2) : undefined };
    const flags = { noAck: !isStream && isLikely(0.1), exclusive: isLikely(0.04), nowait };
    return [
      "basic.consume",
      { ...subscribe, ...flags, queue, tag: isLikely(0.15) ? "own" : "", arguments: table(fields) },
    ];
  };
  return oneOf({
    publish: [12, () => drawMessage(model, channel, run)],
    "publish again": [6, () => drawMessage(model, channel, run)],
    ack: [3, () => tag && ["basic.ack", several()]],
    nack: [4, () => tag && ["basic.nack", { ...several(), requeue: isLikely(settings.requeuePart) }]],
    reject: [3, () => tag && ["basic.reject", { tag, requeue: isLikely(settings.requeuePart) }]],
    get: [3, () => (isStream ? undefined : ["basic.get", { queue, noAck: isLikely(0.2) }])],
    consume: [3, consume],
    replies: [0.4, () => ["basic.consume", { ...subscribe, queue: replyTo, tag: "", noAck: isLikely(0.95) }]],
    cancel: [1.5, () => ["basic.cancel", { tag: pick([...channel.consumers.keys()]) ?? "none", nowait }]],
    qos: [
      1.5,
      () => ["basic.qos", { size: isLikely(0.02) ? 1 : 0, count: between(0, 3), global: isLikely(0.3) }],
    ],
    recover: [0.5, () => ["basic.recover", { requeue: isLikely(0.95) }]],
    declareQueue,
    declareExchange: [0.5, declareExchange],
    bind: [3, () => ["queue.bind", { ...binding(), queue, exchange: anyExchange() }]],
    bindExchange: [
      0.7,
      () => ["exchange.bind", { ...binding(), source: anyExchange(), destination: anyExchange() }],
    ],
    unbind,
    unbindOther: [0.3, () => ["queue.unbind", { ...binding(), queue, exchange: anyExchange() }]],
    deleteQueue: [
      0.4,
      () => ["queue.delete", { queue, ifUnused: isLikely(0.3), ifEmpty: isLikely(0.3), nowait }],
    ],
    deleteExchange: [
      0.2,
      () => ["exchange.delete", { exchange: anyExchange(), ifUnused: isLikely(0.5), nowait }],
    ],
    purge: [0.2, () => ["queue.purge", { queue, nowait }]],
    move: [0.4, () => ["queue.move", { queue, target: pick(Object.keys(settings.queues)) }]],
    transaction: [0.2, () => [pick(["tx.select", "tx.commit", "tx.rollback"]), {}]],
    close: [0.3, () => ["channel.close", { code: 200, text: "", classId: 0, methodId: 0 }]],
    openTwice: [0.05, () => ["channel.open", {}]],
    refuse: [
      0.1,
      () => ["client.refuse", { code: 406, text: "PRECONDITION_FAILED - no", classId: 0, methodId: 0 }],
    ],
    leave: [0.2, () => ["client.leave", {}]],
  });
}

function drawOperation(model, node, at, run) {
  const connection = model.nodes.get(node)?.connections.get(at[0]);
  if (connection === undefined) {
    const vhost = at[0] === 2 && node === "b" && run.uses("vhosts") ? "other" : "/";
    const about = { vhost, user: "guest", name: "", hearsCancel: run.isLikely(0.7), salt: `${node}${at[0]}` };
    return operation([at[0], 0], "client.enter", about);
  }
  const channel = connection.channels.get(at[1]);
  if (channel === undefined) return operation(at, "channel.open", {});
  const [name, ...rest] = drawRequest(model, channel, run);
  return operation(name === "client.leave" ? [at[0], 0] : at, name, ...rest);
}

export function drawEntry(model, { time }, run) {
  const { pick, isLikely, between, settings } = run;
  const node = isLikely(0.7) ? "a" : "b";
  const { life = 0, number = 0, isOver = true } = model.nodes.get(node) ?? {};
  const wall = settings.wall + time + between(-50, 50);
  if (isOver || isLikely(0.005)) return { node, life: life + 1, number: 1, wall, operations: [] };
  // Clients do not wait for responses, so a request may follow one that closes the channel.
  const channels = Array.from({ length: between(1, 5) }, () =>
    pick([
      [1, 1],
      [1, 1],
      [1, 2],
      [2, 1],
    ]),
  );
  const isKnown = ([connection, channel]) =>
    model.nodes.get(node).connections.get(connection)?.channels.has(channel);
  const asking = channels.filter((at, i) => isKnown(at) || i === 0);
  const operations = asking.map((at) => drawOperation(model, node, at, run));
  const stray = isLikely(0.02) ? pick([{ number }, { number: number + 2 }, { life: life - 1 }]) : {};
  return { node, life, number: number + 1, wall, operations, ...stray };
}
