import test from "ava";
import { findLife } from "../../src/core/history/lookup.ts";
import { Scene, textOf } from "../support/scene.ts";

/** A queue at version 10. Its consumers take one message each. */
class Line extends Scene {
  #consumers = 0;

  constructor(settings = {}) {
    super({ keepMs: 1e9, ...settings });
    this.time = 1_000;
    this.do({ type: "upgrade", version: 10 });
  }

  add(text, options = {}) {
    const messages = [{ body: Buffer.from(text), ...(options.key && { isAside: true }), ...options }];
    return this.do({ type: "put", version: 10, queue: "q", messages }).values[0];
  }

  replace(text, options = {}) {
    return this.add(text, { id: "page", replace: true, ...options });
  }

  take(leaseMs = 1e9) {
    const session = this.session(`c${++this.#consumers}`, leaseMs);
    this.do({ type: "consume", session, consumer: 1, queue: "q", prefetch: 1, wants: 1, mayWait: false });
    return this.handed.splice(0).map(textOf)[0];
  }

  /** Takes and acknowledges messages. */
  run(countMax = 99) {
    const texts = [];
    while (texts.length < countMax) {
      const text = this.take();
      if (text === undefined) break;
      this.end(text);
      texts.push(text);
    }
    return texts.join(" ");
  }

  retryAll() {
    return this.do({ type: "move", version: 1, queue: "q.dead", to: "q" }).values[0];
  }

  list(filter) {
    return this.machine.query({ type: "list-messages", queue: "q", limit: 9, ...filter });
  }
}

const final = { retryAfterMs: Infinity };
const postponed = { retryAfterMs: 50, isPostponed: true };

test("a superseded message never returns, and its successor waits for its attempt", async (t) => {
  const endings = {
    failure: (line) => line.end("old", "refused"),
    release: (line) => line.end("old", "released"),
    postponement: (line) => line.end("old", "refused", postponed),
    shutdown: (line) => line.do({ type: "close", session: line.held[0].session }),
    loss: (line) => line.pass(600),
    limit: (line) => line.pass(200),
  };
  for (const [name, end] of Object.entries(endings))
    for (const [key, keyConcurrencyMax] of [[], ["k"], ["k", 2]]) {
      const line = new Line({ keyConcurrencyMax, ...(name === "limit" && { holdMsMax: 100 }) });
      const old = line.replace("old", { key });
      line.take(500);
      line.do({ type: "cancel-message", version: 7, queue: "q", id: line.replace("cancelled", { key }) });
      t.is(line.replace("second", { key }), line.replace("last", { key }));
      t.is(line.take(), undefined, name);
      await line.restore();
      line.taken();
      end(line);
      line.pass(5_000);
      t.is(line.run(), "last", name);
      t.like(findLife(line.machine.state, old), { state: "cancelled", reason: "superseded" });
    }
});

test("a blocked successor keeps its place, and holds up no key that has room", (t) => {
  const line = new Line({ keyConcurrencyMax: 2 });
  line.replace("old", { key: "k" });
  line.take();
  line.replace("new", { key: "k" });
  for (const text of "ab") line.add(text, { key: "k" });
  t.is(line.run(1), "a");
  line.end("old");
  t.is(line.run(), "new b");
});

test("a superseded dead letter cannot be retried, even after its id is forgotten", (t) => {
  const line = new Line();
  line.replace("dead before");
  line.end(line.take(), "refused", final);
  line.pass(60_000);
  line.do({ type: "forget-ids", version: 4 });
  line.replace("dead after");
  line.take();
  line.replace("last");
  line.end("dead after", "refused", final);
  line.end(line.take(), "refused", final);
  t.is(line.retryAll(), 1);
  t.is(line.run(), "last");
  t.deepEqual(line.waiting("q.dead"), ["dead before", "dead after"]);
});

test("a superseded parent does not start when its child ends or is retried", (t) => {
  for (const hasFailed of [false, true]) {
    const line = new Line();
    const put = (text, more) => ({ queue: "q", body: Buffer.from(text), ...more });
    const flows = [[put("parent", { id: "page" }), put("child", { parent: 0 })]];
    line.do({ type: "put-flows", version: 7, at: 0, flows });
    if (hasFailed) for (const _ of flows[0]) line.end(line.take(), "refused", final);
    line.replace("new");
    if (hasFailed) line.retryAll();
    t.is(line.run(), "child new");
  }
});

test("consumers are not told to skip two messages of one id in a row", (t) => {
  const line = new Line();
  const told = [];
  line.machine.onSuperseded = (message) => told.push(textOf(message));
  line.replace("0");
  for (const next of "1234") {
    const text = line.take();
    line.replace(next);
    line.end(text, told.includes(text) ? "released" : "acknowledged");
  }
  t.deepEqual(told, ["0", "2"]);
});

test("a message that is replaced again and again starts when it would have without that", (t) => {
  const limits = [{}, { keyConcurrencyMax: 1 }, { keyConcurrencyMax: 2 }];
  for (const settings of limits.flatMap((one) => [one, { ...one, ageingMs: 10 }]))
    for (const [key, later] of [[], ["k"], ["k", "later"]]) {
      const orderWith = (options) => {
        const line = new Line(settings);
        for (const text of "abcd") line.add(text, { key: text });
        line.replace("own", { key });
        if (later) line.add(later, { key });
        for (const text of "abcdabcd") line.add(text, { key: text });
        const order = [];
        while (order.at(-1) !== "own") {
          if (options) line.replace("own", { key, ...options });
          line.pass(10);
          order.push(line.run(1));
        }
        return order.join();
      };
      for (const delayMs of [0, 5])
        t.is(orderWith({ delayMs }), orderWith(), JSON.stringify([settings, key, later, delayMs]));
    }
});

test("a replacement is found under its new key and tags, and has its new priority", (t) => {
  const line = new Line();
  line.add("other");
  line.replace("old", { key: "a", tags: ["a"] });
  line.replace("new", { key: "b", tags: ["b"], priority: 1 });
  const found = (name) => [
    line.list({ key: name }),
    line.machine.query({ type: "search", tags: [name], limit: 9 }),
  ];
  t.deepEqual(
    ["a", "b"].flatMap(found).map(({ messages }) => messages.length),
    [0, 0, 1, 1],
  );
  t.is(line.run(), "new other");
  t.is(line.machine.state.queues.get("q").keyed.size, 0);
});

test("a debounce is due after delayMsMax, which begins again after each start", (t) => {
  const line = new Line();
  const runs = [];
  for (let i = 1; i <= 10; i++) {
    line.replace(`${i}`, { delayMs: 30, delayMsMax: 100 });
    line.pass(20);
    runs.push(line.run());
  }
  t.deepEqual(runs.filter(Boolean), ["5", "10"]);
});

test("a downtime before a debounce does not shorten its longest wait", (t) => {
  const line = new Line();
  const debounce = { delayMs: 500, delayMsMax: 600 };
  line.do({ type: "put", queue: "q", at: 1, messages: [{ body: Buffer.from("earlier"), delayMs: 1e6 }] });
  line.replace("old", debounce);
  line.do({ type: "skip-downtime", version: 5, lostMs: 2_000, at: 1e9 });
  t.is(line.machine.state.timers.shift.offsetMs, 2_000);
  line.replace("new", debounce);
  t.is(line.run(), "");
  line.pass(500);
  t.is(line.run(), "new");
});

test("keyPriority orders a key and its list, and the key keeps its turn", (t) => {
  const line = new Line({ keyConcurrencyMax: 1 });
  for (const text of "xy") line.add(text, { key: "other" });
  line.add("low", { key: "k", keyPriority: -1 });
  t.is(line.run(1), "x");
  line.add("a", { key: "k" });
  t.is(line.run(2), "a y");
  line.add("b", { key: "k" });
  line.add("c", { key: "k", priority: 9 });
  for (const keyPriority of [1, 3, 2]) line.add(`${keyPriority}`, { key: "k", keyPriority });
  const listed = [];
  for (let page = { next: undefined }; listed.length === 0 || (page.next && listed.length < 9);) {
    page = line.list({ wanted: ["ready", "blocked"], limit: 1, after: page.next });
    listed.push(textOf(page.messages[0].message));
  }
  t.is(listed.join(" "), "3 2 1 b c low");
  line.end(line.take(), "refused");
  line.add("4", { key: "k", keyPriority: 4 });
  t.is(line.run(), "", "a retry is not overtaken");
  line.pass(100);
  t.is(line.run(), "3 4 2 1 b c low");
});

test("keepsTurn counts only after the upgrade to version 11", (t) => {
  for (const version of [10, 11]) {
    const line = new Line();
    line.do({ type: "upgrade", version });
    for (const text of "ab") line.add(text, { key: "k", keepsTurn: true });
    line.end(line.take(), "refused", postponed);
    t.is(line.take(), version === 10 ? "b" : undefined);
  }
});

test("a postponed message holds up its key only if a delayed one would", (t) => {
  for (const isAside of [true, undefined]) {
    const line = new Line();
    for (const text of "ab") line.add(text, { key: "k", isAside });
    line.end(line.take(), "refused", postponed);
    t.is(line.take(), isAside && "b");
    line.pass(50);
    t.is(line.run(), isAside ? "" : "a b");
    if (isAside) line.end("b");
    t.is(line.run(), isAside ? "a" : "");
  }
});

test("a superseded dead letter also stays if a move has no version, as while a member is down", (t) => {
  const line = new Line();
  line.replace("old");
  line.end(line.take(), "refused", final);
  line.replace("new");
  line.do({ type: "move", queue: "q.dead", to: "q" });
  t.is(line.run(), "new");
});

test("a full queue takes a replacement that needs no more room than the message that it replaces", (t) => {
  const line = new Line({ bytesMax: 310 });
  const number = line.replace("version 1");
  t.is(line.replace("version 2"), number);
  t.throws(() => line.replace("version 3 is longer"));
  t.is(line.take(), "version 2");
  t.throws(() => line.replace("version 4"), undefined, "a held message keeps its room");
});
