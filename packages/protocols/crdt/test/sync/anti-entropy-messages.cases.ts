// What anti-entropy says to a peer, and when. The test plays the peers and the source.
import test from "ava";
import { CorruptBytesError, HistoryForgottenError } from "../../src/errors.ts";
import { createAntiEntropy, createDocument, documentSource, schema } from "../../src/index.ts";
import { decodeFrame, encodeFrame } from "../../src/sync/long/frames.ts";
import { channelEnd } from "../support/channel-end.ts";

const kinds = ["", "ask", "tell", "update", "forgotten", "here"];
const nameOf = (frame) => (frame.kind === "whole" ? kinds[frame.bytes[1]] : frame.kind);

function exchanging(overrides = {}, options = {}) {
  const end = channelEnd();
  const source = {
    ...{ version: () => Uint8Array.of(1), take: () => Uint8Array.of(2), pendingBytes: 0 },
    ...{ since() {}, lacks: () => false, apply: () => 1, ...overrides },
  };
  const exchange = createAntiEntropy(end.host, { channel: end.channel, source, peers: ["a"], ...options });
  return {
    ...end,
    exchange,
    say: (kind, from = "a") => end.hear(from, Uint8Array.of(0xd0, 0xca, kinds.indexOf(kind), 7)),
    sayPart(index) {
      const id = { incarnation: 1, number: 0 };
      end.hear("a", encodeFrame({ kind: "part", id, length: 99, size: 1, index, bytes: Uint8Array.of(0) }));
    },
    /** The messages since the last call, without acknowledgements of parts. */
    said: () =>
      end.sent
        .splice(0)
        .map(({ to, message, atMs }) => `${nameOf(decodeFrame(message))} ${to} ${atMs}`)
        .filter((line) => !line.startsWith("have")),
  };
}

test("a reused replica id gets one warning, and other rejected updates get none", (t) => {
  const [first, second] = ["Hello", "Good morning"].map((title) => {
    const document = createDocument(schema.map({ title: schema.text() }), { unsafeReplicaId: "a 1" });
    document.root.title.insert(0, title);
    return document;
  });
  const reused = second.takeUpdate();
  for (const [update, count] of [
    [reused, 1],
    [Uint8Array.of(7), 0],
  ]) {
    const { host, say, exchange } = exchanging({ apply: () => first.apply(update) });
    const warnings = [];
    host.warn = (text) => warnings.push(text);
    say("update");
    say("update");
    t.is(exchange.metrics().refused, 2);
    t.is(warnings.length, count);
    for (const text of warnings) t.regex(text, /from a .*"a 1" was used by two writers/);
  }
});

test("without onForgotten, each peer that has discarded needed history causes one warning", (t) => {
  for (const [onForgotten, wanted] of [
    [undefined, ["a", "b"]],
    [() => {}, []],
  ]) {
    const { host, say } = exchanging({}, { peers: ["a", "b"], onForgotten });
    const warnings: string[] = [];
    host.warn = (text: string) => warnings.push(text);
    for (const from of ["a", "a", "b", "a"]) say("forgotten", from);
    t.deepEqual(
      warnings.map((text) => /^Peer (\w+) has discarded history/.exec(text)?.[1]),
      wanted,
    );
  }
});

test("a request always gets a reply, and a reply never gets a version", (t) => {
  for (const [kind, hasNews, lacks, wanted] of [
    ["ask", false, false, ["tell"]],
    ["ask", true, false, ["update"]],
    ["ask", true, true, ["update", "tell"]],
    ["tell", true, false, ["update"]],
    ["tell", false, true, []],
  ]) {
    const observed = [];
    const { say, said, pass } = exchanging({
      since: () => (hasNews ? Uint8Array.of(3) : undefined),
      lacks: () => lacks,
      observe: (peer, version) => observed.push(peer, ...version),
    });
    say(kind);
    say(kind, "stranger");
    t.deepEqual([said(), observed], [wanted.map((name) => `${name} a 0`), ["a", 7]]);
    pass(1_000);
    t.deepEqual(said(), [kind === "tell" && lacks ? "ask a 250" : "ask a 1000"]);
  }
});

test("changes that keep coming do not delay their push, and setting the same peers does not delay requests", (t) => {
  const { exchange, said, pass, wakes, say } = exchanging({}, { peers: ["a", "b"], pushDelayMs: 900 });
  for (let i = 0; i < 20; i++) {
    exchange.changed();
    exchange.peers = ["b", "a"];
    pass(100);
  }
  t.deepEqual(said(), [
    "update a 900",
    "update b 900",
    "ask a 1000",
    "ask b 1000",
    "update a 1800",
    "update b 1800",
  ]);
  exchange[Symbol.dispose]();
  t.deepEqual(said(), ["update a 2000", "update b 2000"]);
  exchange.changed();
  say("ask");
  t.deepEqual([said(), wakes.size], [[], 0]);
});

const timeOf = (line) => Number(line.split(" ")[2]);

test("a silent peer is asked up to eight times less often, and any message of it ends that", (t) => {
  const { exchange, said, pass, say } = exchanging({}, { answerTimeoutMs: 500 });
  pass(35_000);
  t.deepEqual(
    said().map(timeOf),
    [1, 2, 3, 4, 6, 10, 18, 26, 34].map((seconds) => 1_000 * seconds),
  );
  say("here");
  pass(8_100);
  say("ask");
  t.deepEqual(said(), ["ask a 42000", "ask a 43000", "tell a 43100"]);
  t.like(exchange.metrics(), { answered: 0, refused: 0 }, "the peer's own request is no reply");
  say("update");
  t.like(exchange.metrics(), { answered: 1, applied: 1, timeouts: 10 });
});

test("while a long message arrives, no peer is asked for the same data, and requests go on once it stalls", (t) => {
  const { exchange, said, pass, say, sayPart } = exchanging({ lacks: () => true }, { peers: ["a", "b"] });
  pass(1_000);
  said();
  for (let index = 0; index < 10; index++) {
    sayPart(index);
    pass(500);
  }
  say("ask", "b");
  t.deepEqual([said(), exchange.metrics().timeouts], [["here b 6000"], 1], "only the silent peer is overdue");
  pass(1_000);
  t.deepEqual(said(), ["ask a 6750", "ask b 6750"]);
  exchange[Symbol.dispose]();
  t.is(exchange.metrics().heldBytes, 0);
});

test("a request does not start a second copy of an update that is being sent", (t) => {
  let count = 0;
  const { say, exchange } = exchanging({ since: () => ++count && new Uint8Array(500) }, { partBytes: 100 });
  for (let i = 0; i < 2; i++) say("ask");
  t.deepEqual([count, exchange.metrics().dropped], [1, 0]);
});

test("a writer from before discarded history gets the version, and errors of the program are not hidden", (t) => {
  const failing = (error) => () => {
    throw error;
  };
  for (const [error, wanted] of [
    [new HistoryForgottenError("old"), ["tell a 0"]],
    [new CorruptBytesError("bad"), []],
  ]) {
    const { say, said, exchange } = exchanging({ apply: failing(error) });
    say("update");
    t.deepEqual([said(), exchange.metrics().refused], [wanted, 1]);
  }
  const { say } = exchanging({ apply: failing(new Error("bug")), since: failing(new Error("bug")) });
  for (const kind of ["update", "ask"]) t.throws(() => say(kind), { message: "bug" });
});

test("a source tells replicas with the same changes apart if only one has discarded history", (t) => {
  const [ahead, behind] = ["a", "b"].map((replica) => createDocument(schema.text(), { replica }));
  ahead.root.insert(0, "words");
  behind.apply(ahead.takeUpdate());
  ahead.forgetForAll();
  const [first, second] = [ahead, behind].map((one) => documentSource(one));
  t.deepEqual(
    [first.lacks(second.version()), second.lacks(first.version()), second.since(first.version())],
    [false, true, undefined],
  );
  second.apply(first.since(second.version()));
  t.deepEqual([second.version(), first.since(second.version())], [first.version(), undefined]);
});

/** Two replicas of a counter with many past writers. An `isOld` peer neither sends nor reads digests. */
function idlePair(writers) {
  const content = schema.counter();
  const nodes = ["a", "b"].map((replica) =>
    Object.assign(channelEnd(), { document: createDocument(content, { replica }) }),
  );
  for (let at = 0; at < writers; at++) {
    const past = createDocument(content, { replica: `past writer ${at}` });
    past.root.add(1);
    const update = past.takeUpdate();
    for (const { document } of nodes) document.apply(update);
  }
  const pair = { nodes, isOld: false, observed: 0, run };
  for (const node of nodes) {
    const source = { ...documentSource(node.document), observe: () => pair.observed++ };
    const peers = [node === nodes[0] ? "b" : "a"];
    node.exchange = createAntiEntropy(node.host, { channel: node.channel, source, peers });
  }
  /** Returns the bytes that were sent. */
  function run(ms) {
    let bytes = 0;
    for (let left = ms; left > 0; left -= 50)
      for (const [at, node] of nodes.entries()) {
        node.pass(50);
        for (const { message } of node.sent.splice(0)) {
          bytes += message.length;
          if (!pair.isOld || message[2] < kinds.indexOf("here")) nodes[1 - at].hear("ab"[at], message);
        }
      }
    return bytes;
  }
  run(2_500);
  return pair;
}

test("idle replicas exchange digests instead of long versions, and still repair a lost push", (t) => {
  const [few, many] = [10, 100].map(idlePair);
  const bytes = many.run(5_000);
  t.true(bytes > 0 && bytes <= 20 * 12, `${bytes} bytes`);
  t.is(few.run(5_000), bytes);
  t.true(many.observed >= 28, "each request and reply reports the peer's version");
  const [a, b] = many.nodes;
  a.document.root.add(1);
  many.run(1_000);
  t.is(b.document.root.value, 101);
  many.run(2_000);
  t.is(many.run(5_000), bytes);
  t.like(a.exchange.metrics(), { refused: 0, timeouts: 0 });
});

test("a peer that no longer reads digests gets whole versions again", (t) => {
  const pair = idlePair(10);
  const [a, b] = pair.nodes;
  pair.isOld = true;
  pair.run(1_000);
  t.true(pair.run(1_000) > 4 * 150);
  a.document.root.add(1);
  pair.run(1_000);
  t.is(b.document.root.value, 11);
});
