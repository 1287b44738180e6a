import test from "ava";
import { readProperties } from "../../src/amqp/properties.ts";
import { FloatValue } from "../../src/amqp/table.ts";
import { MemoryMachine } from "../../src/core/machine.ts";
import { declare, Harness, operation, subscribe } from "../support/harness.ts";

const at = [1, 1];
const on = (name, args, message) => operation(at, name, args, message);
const declareQueue = (queue, more = {}) => on("queue.declare", { ...declare, queue, ...more });
const declareExchange = (exchange, type, more = {}) =>
  on("exchange.declare", { ...declare, exchange, type, internal: false, ...more });
const bind = (queue, exchange, key = "", table = []) =>
  on("queue.bind", { queue, exchange, key, nowait: true, arguments: new Map(table) });
const bindExchange = (destination, source, key = "") =>
  on("exchange.bind", { destination, source, key, nowait: true, arguments: new Map() });
const publish = (exchange, key, properties = {}, more = {}, body = "x") =>
  on("basic.publish", { exchange, key, mandatory: false, immediate: false, ...more }, { body, properties });
const consume = (queue, more = {}) => on("basic.consume", { ...subscribe, queue, tag: "", ...more });
const remove = (queue, more = {}) =>
  on("queue.delete", { queue, ifUnused: false, ifEmpty: false, nowait: false, ...more });
const get = (queue) => on("basic.get", { queue, noAck: true });
const table = (...entries) => ({ arguments: new Map(entries) });

function connected(...operations) {
  const harness = new Harness();
  harness.enter(1);
  harness.apply(operations);
  return harness;
}

const dropExchange = (exchange, ifUnused = false) =>
  on("exchange.delete", { exchange, ifUnused, nowait: false });
const q = declareQueue("q");
const x = declareExchange("x", "direct");
const other = [2, 1];

/** Requests, each after others, and the answer: a method, or the text of the error that closes the channel or the connection. */
const answers = [
  [[q], q, "queue.declare-ok"],
  [
    [q],
    declareQueue("q", { durable: false }),
    "PRECONDITION_FAILED - inequivalent arg 'durable' for queue 'q' in vhost '/': received 'false' but current is 'true'",
  ],
  [[q], declareQueue("q", { autoDelete: true }), /inequivalent arg 'auto_delete'/],
  [[q], declareQueue("q", { exclusive: true }), /^RESOURCE_LOCKED - /],
  ...[
    ["x-queue-type", "quorum"],
    ["x-message-ttl", 5],
    ["x-expires", 5],
    ["x-max-length", 5],
    ["x-max-length-bytes", 5],
    ["x-overflow", "reject-publish"],
    ["x-dead-letter-exchange", "x"],
    ["x-max-priority", 5],
    ["x-single-active-consumer", true],
  ].map((entry) => [[q], declareQueue("q", table(entry)), new RegExp(`inequivalent arg '${entry[0]}'`)]),
  [[q], declareQueue("q", table(["x-overflow", "drop-head"])), "queue.declare-ok"],
  [[], declareQueue("q", { passive: true }), "NOT_FOUND - no queue 'q' in vhost '/'"],
  [[q], declareQueue("q", { passive: true, durable: false }), "queue.declare-ok"],
  [[], declareQueue("amq.q"), /^ACCESS_REFUSED - queue name 'amq.q' contains reserved prefix/],
  [
    [],
    declareQueue("q", { durable: false, ...table(["x-queue-type", "quorum"]) }),
    /invalid property 'non-durable'/,
  ],
  [
    [],
    declareQueue("q", { exclusive: true, ...table(["x-queue-type", "quorum"]) }),
    /invalid property 'exclusive-owner'/,
  ],
  [
    [],
    declareQueue("q", { autoDelete: true, ...table(["x-queue-type", "quorum"]) }),
    /invalid property 'auto-delete'/,
  ],
  [[declareQueue("q", { exclusive: true })], declareQueue("q", { exclusive: true }), "queue.declare-ok"],
  [
    [declareQueue("q", { exclusive: true })],
    operation(other, "basic.get", { queue: "q", noAck: true }),
    /^RESOURCE_LOCKED/,
  ],
  [[q], get(""), "basic.get-empty"],
  [[], get(""), "NOT_FOUND - no previously declared queue"],
  [[q, publish("", "q")], remove("q"), 'queue.delete-ok {"messages":1}'],
  [[q], remove("none"), 'queue.delete-ok {"messages":0}'],
  [[q, publish("", "q")], remove("q", { ifEmpty: true }), /^PRECONDITION_FAILED - .* is not empty/],
  [[q], remove("q", { ifEmpty: true, ifUnused: true }), "queue.delete-ok"],
  [[q, consume("q")], remove("q", { ifUnused: true }), /^PRECONDITION_FAILED - .* in use/],
  [[x], x, "exchange.declare-ok"],
  [[x], declareExchange("x", "fanout"), /inequivalent arg 'type'/],
  [[x], declareExchange("x", "direct", { durable: false }), /inequivalent arg 'durable'/],
  [[x], declareExchange("x", "direct", { autoDelete: true }), /inequivalent arg 'auto_delete'/],
  [[x], declareExchange("x", "direct", { internal: true }), /inequivalent arg 'internal'/],
  [
    [x],
    declareExchange("x", "direct", table(["alternate-exchange", "y"])),
    /inequivalent arg 'alternate-exchange'/,
  ],
  [[], declareExchange("x", "none"), /invalid exchange type 'none'/],
  [[], declareExchange("amq.x", "direct"), /^ACCESS_REFUSED - exchange name/],
  [[], declareExchange("", "direct"), /^ACCESS_REFUSED - operation not permitted on the default exchange/],
  [[], declareExchange("x", "direct", { passive: true }), "NOT_FOUND - no exchange 'x' in vhost '/'"],
  [[x], declareExchange("x", "fanout", { passive: true }), "exchange.declare-ok"],
  [[], dropExchange("amq.direct"), /^ACCESS_REFUSED/],
  [[], dropExchange("none"), "exchange.delete-ok"],
  [[q, x, bind("q", "x")], dropExchange("x", true), /^PRECONDITION_FAILED - .* in use/],
  [[q, x], bind("q", ""), /^ACCESS_REFUSED/],
  [[q], bind("q", "none"), "NOT_FOUND - no exchange 'none' in vhost '/'"],
  [[x], bind("none", "x"), "NOT_FOUND - no queue 'none' in vhost '/'"],
  [[], publish("none", "q"), "NOT_FOUND - no exchange 'none' in vhost '/'"],
  [[declareExchange("x", "direct", { internal: true })], publish("x", ""), /cannot publish to internal/],
  [[], publish("", "q", {}, { immediate: true }), "NOT_IMPLEMENTED - immediate=true"],
  [[], publish("", "q", {}, { mandatory: true }), "basic.return"],
  [[], publish("", "q", { userId: "other" }), /^PRECONDITION_FAILED - user_id property set to 'other'/],
  [[], publish("", "q", { expiration: "soon" }), "PRECONDITION_FAILED - invalid expiration 'soon'"],
  [[], publish("", "q", { headers: new Map([["CC", "q"]]) }), /^PRECONDITION_FAILED - the header CC/],
  [[], publish("", "q", { headers: new Map([["BCC", ["q", 1]]]) }), /^PRECONDITION_FAILED - the header BCC/],
  [[], publish("", "q", { replyTo: "amq.rabbitmq.reply-to" }), /fast reply consumer does not exist/],
  [
    [q, consume("q", { tag: "t" })],
    consume("q", { tag: "t" }),
    "NOT_ALLOWED - attempt to reuse consumer tag 't'",
  ],
  [[q, consume("q", { exclusive: true })], consume("q"), /^ACCESS_REFUSED - .* in exclusive use/],
  [[q, consume("q")], consume("q", { exclusive: true }), /^ACCESS_REFUSED - .* in exclusive use/],
  [[q], consume("q", table(["x-priority", "high"])), /x-priority must be a whole number/],
  [[], consume("amq.rabbitmq.reply-to"), /reply consumer cannot acknowledge/],
  [[q], consume("q", table(["x-priority", 2n ** 40n])), "basic.consume-ok"],
  [[], declareQueue(""), 'queue.declare-ok {"queue":"amq.gen-'],
  [
    [consume("amq.rabbitmq.reply-to", { noAck: true })],
    publish("", "", { replyTo: "amq.rabbitmq.reply-to" }),
    "ack 1",
  ],
  [[], on("basic.qos", { size: 1, count: 0, global: false }), /^NOT_IMPLEMENTED - prefetch_size/],
  [[], on("basic.ack", { tag: 1, multiple: false }), "PRECONDITION_FAILED - unknown delivery tag 1"],
  [[], on("basic.ack", { tag: 1, multiple: true }), "PRECONDITION_FAILED - unknown delivery tag 1"],
  [[], on("basic.recover", { requeue: false }), "NOT_IMPLEMENTED - requeue=false"],
  [[], on("channel.flow", { active: true }), "channel.flow-ok"],
  [[], on("channel.flow", { active: false }), "NOT_IMPLEMENTED - active=false"],
  [[], on("channel.open", {}), "CHANNEL_ERROR - second 'channel.open' seen"],
  [[], on("tx.select", {}), "PRECONDITION_FAILED - cannot switch from confirm to tx mode"],
  [[], on("access.request", { realm: "" }), "access.request-ok"],
  [[], on("mqtt.retain", { key: "k" }), /^COMMAND_INVALID - mqtt.retain needs an MQTT session/],
  [
    [operation([1, 2], "channel.open", {}), operation([1, 2], "tx.select", {})],
    operation([1, 2], "confirm.select", {}),
    "PRECONDITION_FAILED - cannot switch from tx to confirm mode",
  ],
  [[], on("tx.commit", {}), "PRECONDITION_FAILED - channel is not transactional"],
  [[], on("basic.get-empty", {}), "COMMAND_INVALID - basic.get-empty is not a request that clients can send"],
  [[q], on("queue.move", { queue: "q", target: "q" }), /cannot be moved to the same queue/],
];

test("each request gets its answer, or closes the channel or the connection with a reason", (t) => {
  for (const [i, [before, request, expected]] of answers.entries()) {
    const harness = connected(...before);
    harness.enter(2);
    const [line = ""] = harness.apply([request]);
    const about = `${i}: ${line}`;
    const text = /"text":"(.*)","classId"/.exec(line)?.[1];
    if (expected instanceof RegExp) t.regex(text ?? "", expected, about);
    else if (/^[A-Z]/.test(expected)) t.is(text, expected, about);
    else t.true(line.split(".1 ")[1]?.startsWith(expected), about);
    const isHard = /^(NOT_IMPLEMENTED|CHANNEL_ERROR|NOT_ALLOWED|COMMAND_INVALID)/.test(text ?? "");
    if (text?.includes(" - ")) t.is(line.includes("connection.close"), isHard, about);
  }
});

test("after a request has closed its channel, later ones are ignored, also if the client's node has refused them", (t) => {
  const failing = on("basic.ack", { tag: 9, multiple: false });
  const refused = { code: 406, text: "PRECONDITION_FAILED - too large", classId: 60, methodId: 40 };
  const closing = { code: 200, text: "", classId: 0, methodId: 0 };
  const later = [
    on("client.refuse", refused),
    failing,
    publish("", "q"),
    get("q"),
    on("channel.close", closing),
  ];
  for (const request of later) {
    const harness = connected(q);
    const lines = harness.apply([failing, request]);
    t.is(lines.length, 1);
    t.regex(lines[0], /^a1.1 channel.close .*unknown delivery tag 9/);
    t.deepEqual(harness.apply([on("channel.open", {})]), ["a1.1 channel.open-ok {}"]);
  }
});

const queues = ["a", "b", "c"];

/** The queues that have a message, with a letter for each. */
function routed(...operations) {
  const { machine } = connected(...queues.map((name) => declareQueue(name)), x, ...operations);
  const { queues: found } = machine.state.vhosts.get("/");
  return queues.map((name) => name.repeat(found.get(name).size)).join("");
}

test("exchanges route each message to the queues whose bindings match, once", (t) => {
  const all = (exchange, ...keys) => keys.map((key, i) => bind(queues[i], exchange, key));
  const unbind = on("queue.unbind", { queue: "a", exchange: "x", key: "1", arguments: new Map() });
  const alternate = declareExchange("y", "direct", table(["alternate-exchange", "amq.fanout"]));
  const copies = {
    headers: new Map([
      ["CC", ["b"]],
      ["BCC", ["c", "a"]],
    ]),
  };
  for (const [i, [expected, ...operations]] of [
    ["b", publish("", "b")],
    ["abc", publish("", "a", copies)],
    ["ac", ...all("x", "1", "2", "1"), publish("x", "1")],
    ["", ...all("x", "1", "2", "1"), publish("x", "3")],
    ["a", ...all("x", "1"), ...all("x", "1"), publish("x", "1")],
    ["", ...all("x", "1"), ...all("x", "1"), unbind, publish("x", "1")],
    ["a", ...all("x", "1"), bind("a", "x", "2"), unbind, publish("x", "1"), publish("x", "2")],
    ["abc", ...all("amq.fanout", "1", "2", "3"), publish("amq.fanout", "")],
    ["ab", ...all("amq.topic", "1.*", "#", "1"), publish("amq.topic", "1.2")],
    ["a", ...all("x", "1"), bindExchange("x", "amq.fanout"), publish("amq.fanout", "1")],
    [
      "ab",
      bindExchange("amq.fanout", "x", "1"),
      bindExchange("x", "amq.fanout"),
      ...all("x", "1"),
      ...all("amq.fanout", "", ""),
      publish("x", "1"),
    ],
    ["a", alternate, ...all("y", "1"), ...all("amq.fanout", "", ""), publish("y", "1")],
    ["ab", alternate, ...all("y", "1"), ...all("amq.fanout", "", ""), publish("y", "2")],
    ["", ...all("x", "1"), dropExchange("x"), x, publish("x", "1")],
    ["", ...all("x", "1"), remove("a"), declareQueue("a"), publish("x", "1")],
  ].entries())
    t.is(routed(...operations), expected, `${i}`);
});

test("a headers exchange compares values of every type", (t) => {
  const matches = (wanted, headers) =>
    routed(
      bind("a", "amq.headers", "", wanted),
      publish("amq.headers", "", { headers: new Map(headers) }),
    ) === "a";
  const pairs = [
    ["p", 1],
    ["q", 2],
  ];
  for (const [i, [expected, wanted, headers]] of [
    [true, pairs, pairs],
    [false, pairs, [["p", 1]]],
    [
      false,
      [["x-match", "all"], ...pairs],
      [
        ["p", 1],
        ["q", 3],
      ],
    ],
    [
      true,
      [["x-match", "any"], ...pairs],
      [
        ["p", 0],
        ["q", 2],
      ],
    ],
    [
      false,
      [["x-match", "any"], ...pairs],
      [
        ["p", 0],
        ["q", 0],
      ],
    ],
    [
      false,
      [
        ["x-match", "any"],
        ["x-p", 1],
      ],
      [["x-p", 1]],
    ],
    [
      true,
      [
        ["x-match", "any-with-x"],
        ["x-p", 1],
      ],
      [["x-p", 1]],
    ],
    [true, [["x-p", 1]], []],
    [
      false,
      [
        ["x-match", "all-with-x"],
        ["x-p", 1],
      ],
      [],
    ],
    [true, [["p", null]], [["p", "anything"]]],
    [false, [["p", null]], []],
  ].entries())
    t.is(matches(wanted, headers), expected, `${i}`);

  const values = [
    true,
    1,
    "1",
    2n ** 60n,
    new FloatValue(1.5),
    new FloatValue(2.5),
    new Date(1_000),
    new Date(2_000),
    Uint8Array.of(1),
    Uint8Array.of(2),
    [1, "a"],
    [1],
    new Map([["a", 1]]),
    new Map([["a", 2]]),
    new Map([["b", 1]]),
  ];
  for (const [i, one] of values.entries())
    for (const [j, two] of values.entries())
      t.is(matches([["p", one]], [["p", two]]), i === j, `${i} and ${j}`);
});

test("auto-delete queues and exchanges are deleted with their last consumer or binding", (t) => {
  const temporary = { autoDelete: true };
  const harness = connected(
    declareExchange("y", "direct", temporary),
    declareExchange("x", "direct", temporary),
    declareQueue("a", temporary),
    declareQueue("b"),
    bindExchange("x", "y"),
    bind("a", "x"),
    bind("b", "x"),
    consume("a", { tag: "1" }),
    consume("a", { tag: "2" }),
  );
  const names = () => {
    const { queues, exchanges } = harness.machine.state.vhosts.get("/");
    return [...queues.keys(), ...["x", "y"].filter((name) => exchanges.has(name))].join("");
  };
  const cancel = (tag) => on("basic.cancel", { tag, nowait: false });
  for (const [request, left] of [
    [cancel("1"), "abxy"],
    [cancel("2"), "bxy"],
    [remove("b"), ""],
  ]) {
    harness.apply([request]);
    t.is(names(), left);
  }
});

test("the clients of a deleted queue are told, and can still acknowledge its messages", (t) => {
  const harness = connected(q, publish("", "q"), consume("q", { tag: "t" }));
  t.deepEqual(harness.apply([remove("q")]), [
    'a1.1 basic.cancel {"tag":"t","nowait":true}',
    'a1.1 queue.delete-ok {"messages":0}',
  ]);
  t.deepEqual(harness.apply([on("basic.nack", { tag: 1, multiple: false, requeue: true })]), []);
  t.is(harness.apply([q])[0], 'a1.1 queue.declare-ok {"queue":"q","messages":0,"consumers":0}');
});

test("a long queue keeps its order while messages are taken and returned, whatever is packed", (t) => {
  const overflow = {
    segmentBytes: 2_000,
    write: (bytes) => bytes,
    read: (segment) => segment,
    retain() {},
    release() {},
  };
  const harness = new Harness((output) => new MemoryMachine(overflow, output));
  harness.enter(1);
  harness.apply([q]);
  const bodyOf = ([line]) => line.split(" ").at(-1);
  let [sent, next] = [0, 0];
  for (let round = 0; round < 40; round++) {
    const count = round < 20 ? 30 : 0;
    harness.apply(Array.from({ length: count }, () => publish("", "q", {}, {}, `${sent++}`)));
    const taken = Array.from({ length: 5 }, () =>
      bodyOf(harness.apply([on("basic.get", { queue: "q", noAck: false })])),
    );
    t.deepEqual(
      taken,
      [0, 1, 2, 3, 4].map((i) => `${next + i}`),
    );
    harness.apply([on("basic.nack", { tag: 0, multiple: true, requeue: true })]);
    for (let i = 0; i < 15; i++) t.is(bodyOf(harness.apply([get("q")])), `${next++}`);
  }
  t.is(harness.apply([q])[0], 'a1.1 queue.declare-ok {"queue":"q","messages":0,"consumers":0}');
});

test("messages move to another queue in order, up to its limit", (t) => {
  const full = table(["x-max-length", 2], ["x-overflow", "reject-publish"]);
  const sending = ["1", "2", "3"].map((body) => publish("", "q", {}, {}, body));
  const harness = connected(q, declareQueue("full", full), ...sending);
  const moved = harness.apply([on("queue.move", { queue: "q", target: "full" })]);
  t.deepEqual(moved, ['a1.1 queue.move-ok {"messages":2}']);
  const bodies = ["full", "full", "q"].map((queue) =>
    harness
      .apply([get(queue)])[0]
      .split(" ")
      .at(-1),
  );
  t.deepEqual(bodies, ["1", "2", "3"]);
});

const sizesOf = ({ machine }, ...names) =>
  names.map((name) => machine.state.vhosts.get("/").queues.get(name).size);
const toDead = table(["x-dead-letter-exchange", ""], ["x-dead-letter-routing-key", "dead"]);

test("acknowledged messages are gone, recovered ones return, and rejected ones are dead letters", (t) => {
  const sending = Array.from({ length: 4 }, () => publish("", "q"));
  const harness = connected(declareQueue("dead"), declareQueue("q", toDead), ...sending);
  const fetch = on("basic.get", { queue: "q", noAck: false });
  harness.apply([fetch, on("basic.ack", { tag: 1, multiple: false })]);
  t.deepEqual(sizesOf(harness, "q", "dead"), [3, 0]);
  for (const name of ["basic.recover", "basic.recover-async"]) {
    harness.apply([fetch, on(name, { requeue: true })]);
    t.deepEqual(sizesOf(harness, "q", "dead"), [3, 0], name);
  }
  harness.apply([fetch, on("basic.reject", { tag: 4, requeue: false })]);
  t.deepEqual(sizesOf(harness, "q", "dead"), [2, 1]);
});

test("with a prefetch count for the whole channel, an acknowledgement makes room for its other consumers", (t) => {
  const harness = connected(
    declareQueue("a"),
    declareQueue("b"),
    on("basic.qos", { size: 0, count: 1, global: true }),
  );
  const lines = harness.apply([
    consume("a"),
    consume("b"),
    publish("", "a", {}, {}, "1"),
    publish("", "b", {}, {}, "2"),
  ]);
  const bodies = (sent) =>
    sent.filter((line) => line.includes("basic.deliver")).map((line) => line.split(" ").at(-1));
  t.deepEqual(bodies(lines), ["1"]);
  t.deepEqual(bodies(harness.apply([on("basic.ack", { tag: 1, multiple: false })])), ["2"]);
});

test("messages expire behind an empty priority, and keep their properties when they return or die", (t) => {
  const limited = { arguments: new Map([...toDead.arguments, ["x-max-priority", 3]]) };
  const quorum = table(["x-queue-type", "quorum"]);
  const harness = connected(declareQueue("dead", quorum), declareQueue("q", limited));
  const properties = { expiration: "50", contentType: "text/plain", headers: new Map([["a", 1]]) };
  harness.apply([publish("", "q", properties)]);
  harness.time += 100;
  harness.apply([]);
  t.deepEqual(sizesOf(harness, "q", "dead"), [0, 1]);

  const received = [];
  harness.output.send = (_, __, ___, ____, content) =>
    content && received.push(readProperties(content.properties));
  const fetch = on("basic.get", { queue: "dead", noAck: false });
  harness.apply([fetch, on("basic.nack", { tag: 1, multiple: false, requeue: true }), fetch]);
  const [first, second] = received.map(({ headers, ...others }) => ({
    ...others,
    ...Object.fromEntries(headers),
  }));
  t.like(first, { contentType: "text/plain", expiration: undefined, a: 1 });
  t.is(first["x-death"][0].get("original-expiration"), "50");
  for (const which of ["first", "last"]) {
    const death = ["exchange", "queue", "reason"].map((name) => first[`x-${which}-death-${name}`]);
    t.deepEqual(death, ["", "q", "expired"]);
  }
  t.deepEqual(second, { ...first, "x-delivery-count": 1n });
});

test("a node can tell whether an entry of its process was applied", (t) => {
  const harness = connected();
  const last = { node: "a", life: 1, number: 2 };
  const isApplied = (more) => harness.machine.hasApplied({ ...last, ...more });
  t.deepEqual(
    [isApplied({}), isApplied({ number: 3 }), isApplied({ life: 2 }), isApplied({ node: "b" })],
    [true, false, false, false],
  );
});

test("an empty name means the queue declared last, as its own key too", (t) => {
  const unbind = (key) => on("queue.unbind", { queue: "", exchange: "x", key, arguments: new Map() });
  t.is(routed(declareQueue("b"), bind("", "x"), publish("x", "b")), "b");
  t.is(routed(declareQueue("b"), bind("", "x", "1"), publish("x", "1"), publish("x", "b")), "b");
  t.is(routed(declareQueue("b"), bind("", "x"), unbind(""), publish("x", "b")), "");
  t.is(routed(declareQueue("b"), bind("", "x", "1"), unbind(""), publish("x", "1")), "b");
  const harness = connected(q, x, bind("q", "x", "1"));
  t.is(
    harness.apply([on("queue.unbind", { queue: "q", exchange: "x", key: "1", arguments: new Map() })])[0],
    "a1.1 queue.unbind-ok {}",
  );
});

test("headers match if all, or any, of the wanted ones have equal values", (t) => {
  const matches = (wanted, headers) =>
    routed(
      bind("a", "amq.headers", "", wanted),
      publish("amq.headers", "", { headers: new Map(headers) }),
    ) === "a";
  t.true(
    matches(
      [
        ["x-match", "any-with-x"],
        ["x-p", 1],
        ["q", 2],
      ],
      [["x-p", 1]],
    ),
  );
  t.true(matches([["p", 5]], [["p", 5n]]));
  t.false(matches([["p", [1, "a"]]], [["p", [1, "b"]]]));
});

test("a queue with a limit in bytes rejects what does not fit", (t) => {
  const harness = connected(
    declareQueue("q", table(["x-max-length-bytes", 4], ["x-overflow", "reject-publish"])),
  );
  const sent = ["12345", "123", "12", "1", ""].map(
    (body) => harness.apply([publish("", "q", {}, {}, body)])[0].split(" ")[1],
  );
  t.deepEqual(sent, ["nack", "ack", "nack", "ack", "ack"]);
});

test("if the single active consumer leaves, the one with the highest priority follows", (t) => {
  const withPriority = (tag, priority) => consume("q", { tag, ...table(["x-priority", priority]) });
  const active = table(["x-single-active-consumer", true]);
  const harness = connected(
    declareQueue("q", active),
    ...[3, 1, 5, 4].map((priority) => withPriority(`${priority}`, priority)),
  );
  const receiver = () => /"consumer":"(\d)"/.exec(harness.apply([publish("", "q")]).join())[1];
  const order = ["3", "5", "4", "1"].map((tag) => {
    const found = receiver();
    harness.apply([on("basic.cancel", { tag, nowait: true })]);
    return found;
  });
  t.deepEqual(order, ["3", "5", "4", "1"]);
});

test("receivers see copies to others, but no blind ones", (t) => {
  const harness = connected(declareQueue("a"), declareQueue("b"), declareQueue("c"));
  harness.apply([
    publish("", "a", {
      headers: new Map([
        ["CC", ["b"]],
        ["BCC", ["c"]],
      ]),
    }),
  ]);
  const received = [];
  harness.output.send = (_, __, ___, ____, content) =>
    received.push(readProperties(content.properties).headers);
  harness.apply(["a", "b", "c"].map(get));
  t.deepEqual(received, Array(3).fill(new Map([["CC", ["b"]]])));
});

test("an error that the client's node has found is reported with the method that caused it", (t) => {
  const refuse = on("client.refuse", {
    code: 404,
    text: "NOT_FOUND - no such thing",
    classId: 60,
    methodId: 40,
  });
  t.deepEqual(connected().apply([refuse]), [
    'a1.1 channel.close {"code":404,"text":"NOT_FOUND - no such thing","classId":60,"methodId":40}',
  ]);
});
