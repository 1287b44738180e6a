import { SessionExpiredError } from "@coterie/state-machine";
import { idle, ManualClock } from "@coterie/test-support";
import test from "ava";
import { limits } from "../../src/core/limits.ts";
import { LocalView } from "../../src/node/local-view.ts";
import { Producer } from "../../src/node/puts/producer.ts";
import { Scene } from "../support/scene.ts";

/** A producer whose log applies commands at once, unless the test holds them back. */
class Puts {
  scene = new Scene({ bytesMax: 3 * (limits.messageBytes + 20) });
  clock = new ManualClock();
  /** How many log sessions were opened. */
  sessions = 0;
  /** Called before a session is opened, and before each command. */
  onOpen = async () => {};
  onPropose = async () => {};
  producer;

  constructor() {
    const { machine } = this.scene;
    const log = { openSession: (wait) => this.open(wait) };
    const view = new LocalView(log, machine, this.clock);
    this.producer = new Producer(log, view, this.clock, 1_000);
    machine.onChange = () => view.room.onChange();
  }

  async open(wait) {
    const session = ++this.sessions;
    await this.onOpen(wait);
    const propose = async (command, options) => {
      await this.onPropose(options, session, command);
      return this.scene.do(command);
    };
    return { propose };
  }

  put(text, options = {}) {
    return this.producer.put("q", [text], options);
  }

  /** Fills the queue, so that the next puts wait for room. */
  async fill() {
    for (let i = 0; i < 3; i++) await this.put("x".repeat(15));
  }

  /** Makes room for one short message. */
  enlarge() {
    this.scene.open("q", { bytesMax: 4 * (limits.messageBytes + 20) });
  }
}

const untilAborted = ({ signal }) =>
  new Promise((_, reject) => signal?.addEventListener("abort", () => reject(signal.reason)));

for (const how of ["aborted", "timed out"])
  test(`a put that is ${how} while it waits for room does not hold back a smaller one behind it`, async (t) => {
    const puts = new Puts();
    await puts.fill();
    const stop = new AbortController();
    const large = t.throwsAsync(puts.put("x".repeat(600), { signal: stop.signal, timeoutMs: 100 }));
    const small = puts.put("small");
    await idle();
    puts.enlarge();
    await idle();
    if (how === "aborted") stop.abort();
    else await puts.clock.pass(100);
    await large;
    t.is((await small).length, 1);
    await puts.clock.pass(2_000);
    t.is(puts.clock.alarms.size, 0);
  });

test("a put that fails after it has waited for room leaves the room to the next one", async (t) => {
  const puts = new Puts();
  await puts.fill();
  const [first, second] = [puts.put("first"), puts.put("second")];
  await idle();
  puts.onPropose = async () => {
    puts.onPropose = async () => {};
    throw new Error("busy");
  };
  puts.enlarge();
  await t.throwsAsync(first, { message: "busy" });
  t.deepEqual(await second, [4]);
});

test("puts share one log session, and one that gives up while the session is opened does not affect others", async (t) => {
  const puts = new Puts();
  puts.onOpen = untilAborted;
  const stops = [1, 2, 3].map(() => new AbortController());
  const [first, second, third] = stops.map(({ signal }, i) => puts.put(`${i}`, { signal }));
  await idle();
  stops[1].abort(new Error("second"));
  await t.throwsAsync(second, { message: "second" });
  puts.onOpen = async () => {};
  stops[0].abort(new Error("first"));
  await t.throwsAsync(first, { message: "first" });
  t.deepEqual(await third, [1]);
  t.is(puts.sessions, 2);
});

test("a put ends at its timeout while another one is opening the session", async (t) => {
  const puts = new Puts();
  const opened = Promise.withResolvers();
  puts.onOpen = () => opened.promise;
  const patient = puts.put("patient", { timeoutMs: 10_000 });
  const late = t.throwsAsync(puts.put("late", { timeoutMs: 100 }), { name: "TimeoutError" });
  await puts.clock.pass(100);
  t.false((await late).mayCommit);
  opened.resolve();
  t.deepEqual(await patient, [1]);
  t.deepEqual(puts.scene.waiting().length, 1);
});

test("after a long pause, many puts at once open one new session", async (t) => {
  const puts = new Puts();
  puts.onPropose = async (_, session) => {
    if (session === 1) throw new SessionExpiredError(1);
  };
  const numbers = await Promise.all(["a", "b", "c"].map((text) => puts.put(text)));
  t.deepEqual(numbers, [[1], [2], [3]]);
  t.is(puts.sessions, 2);
});

test("a put into a full queue fails at once after the queues were closed", async (t) => {
  const puts = new Puts();
  await puts.fill();
  const waiting = t.throwsAsync(puts.put("before"), { message: "closed" });
  await idle();
  puts.producer.close(() => new Error("closed"));
  await waiting;
  await t.throwsAsync(puts.put("after"), { message: "closed" });
});

test("a burst of puts waits for its turn, in order, and the default timeout does not end while puts succeed [slow]", async (t) => {
  const puts = new Puts();
  puts.scene.open("q", { bytesMax: 1e9 });
  const held = [];
  puts.onPropose = () => new Promise((resolve) => held.push(resolve));
  // Puts with different signals share no command.
  const all = Promise.all(
    Array.from({ length: 7_000 }, (_, i) => puts.put(i, { signal: new AbortController().signal })),
  );
  const rounds = [];
  for (await idle(); held.length > 0; await idle()) {
    rounds.push(held.length);
    await puts.clock.pass(900);
    for (const resolve of held.splice(0)) resolve();
  }
  t.deepEqual(rounds, [2_048, 2_048, 2_048, 856]);
  t.true((await all).every(([id], i) => id === i + 1));
});

function batchingPuts() {
  const puts = new Puts();
  puts.scene.do({ type: "upgrade", version: 10 });
  for (const queue of ["q", "other"]) puts.scene.open(queue, { bytesMax: 1e9 });
  return puts;
}

test("concurrent puts share a command, and keep their order, their ids and their own timeouts", async (t) => {
  const puts = batchingPuts();
  const commands = [];
  const { signal } = new AbortController();
  await puts.put("opens the session");
  puts.onPropose = async (wait, _, command) =>
    void commands.push([command.puts?.length, wait.timeoutMs, wait.signal]);
  const numbers = await Promise.all([
    ...["alone", "a", "b"].map((text) => puts.put(text)),
    puts.put("with tags", { tags: ["tag"] }),
    ...["c", "d"].map((text) => puts.put(text)),
    ...["e", "f"].map((text) => puts.producer.put("other", [text], {})),
    ...["g", "h"].map((text) => puts.put(text, { signal })),
    puts.put("hurried", { timeoutMs: 100, signal }),
  ]);
  t.deepEqual(numbers.flat(), [2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]);
  t.deepEqual(commands, [
    [undefined, 1_000, undefined],
    [7, 1_000, undefined],
    [2, 1_000, signal],
    [undefined, 100, signal],
  ]);
  const withIds = await Promise.all(["w", "x", "y", "x"].map((id) => puts.put(id, { id })));
  t.deepEqual(withIds.flat(), [13, 14, 15, 14]);
});

test("if a shared command is refused, each put gets its own outcome", async (t) => {
  const tooLarge = Object.assign(new Error("too large"), { code: "RAFT_COMMAND_TOO_LARGE" });
  for (const [refuse, wanted] of [
    [(puts) => puts.scene.open("q", { bytesMax: 2 * (limits.messageBytes + 20) }), [1, 2, "QUEUE_FULL"]],
    [() => Promise.reject(tooLarge), [1, 2, 3]],
    [() => Promise.reject(Object.assign(new Error("lost"), { code: "UNKNOWN" })), [1, "UNKNOWN", "UNKNOWN"]],
  ]) {
    const puts = batchingPuts();
    puts.onPropose = async (_, __, { type }) => type === "put-batch" && refuse(puts);
    const all = ["a", "b", "c"].map((text) =>
      puts.put(text, { whenFull: "refuse" }).catch(({ code }) => code),
    );
    t.deepEqual((await Promise.all(all)).flat(), wanted);
  }
});

test("a batch adds nothing to a queue whose dead letters are full", async (t) => {
  const puts = batchingPuts();
  puts.scene.open("q.dead");
  puts.scene.open("other", { deadLetters: null });
  puts.scene.machine.state.queues.get("q.dead").bytes = limits.bytesMax / 4;
  const all = ["other", "other", "q", "other"].map((queue) =>
    puts.producer.put(queue, ["x"], { whenFull: "refuse" }).catch(({ code }) => code),
  );
  t.deepEqual((await Promise.all(all)).flat(), [1, 2, "QUEUE_FULL", 3]);
});

test("a queue whose dead letters are full takes no messages until they have room", async (t) => {
  const puts = new Puts();
  puts.scene.open("q.dead");
  puts.scene.open("other", { deadLetters: null });
  const dead = puts.scene.machine.state.queues.get("q.dead");
  dead.bytes = limits.bytesMax / 4;
  await t.throwsAsync(puts.put("x", { whenFull: "refuse" }), {
    code: "QUEUE_FULL",
    message: /dead-letter queue of q/,
  });
  const waiting = puts.put("waits");
  t.deepEqual(await puts.producer.put("other", ["x"], {}), [1]);
  await idle();
  dead.bytes--;
  puts.scene.pass(1);
  t.deepEqual(await waiting, [2]);
});

const large = "x".repeat(400);

for (const order of [{ key: "k" }, { id: "page", replace: true }])
  test(`a put with ${Object.keys(order).at(-1)} does not overtake an earlier one that waits for room`, async (t) => {
    const puts = new Puts();
    puts.scene.do({ type: "upgrade", version: 10 });
    await puts.put("x".repeat(150));
    const added: string[] = [];
    const put = (name: string, text = name) => puts.put(text, order).then(() => added.push(name));
    const all = [put("first", large), put("second")];
    await idle();
    all.push(put("third"));
    await idle();
    t.deepEqual(added, []);
    await t.throwsAsync(puts.put("refused", { ...order, whenFull: "refuse" }), { code: "QUEUE_FULL" });
    await puts.put("other", { key: "other" });
    puts.scene.open("q", { bytesMax: 10_000 });
    await Promise.all(all);
    t.deepEqual(added, ["first", "second", "third"]);
  });

test("a put behind another of its key ends at its timeout or signal, and follows one that has given up", async (t) => {
  const puts = new Puts();
  await puts.put("x".repeat(150));
  const [head, middle] = [new AbortController(), new AbortController()];
  const put = (text: string, options = {}) => puts.put(text, { key: "k", ...options });
  const first = t.throwsAsync(put(large, { signal: head.signal }));
  const late = t.throwsAsync(put("late", { timeoutMs: 100 }), { code: "QUEUE_FULL" });
  const aborted = t.throwsAsync(put("aborted", { signal: middle.signal }), { name: "AbortError" });
  const last = put("last");
  await idle();
  middle.abort();
  await puts.clock.pass(100);
  await Promise.all([late, aborted]);
  t.is(puts.scene.waiting().length, 1);
  head.abort();
  await first;
  t.deepEqual(await last, [2]);
  await puts.clock.pass(2_000);
  t.is(puts.clock.alarms.size, 0);
});

test("with plenty of room, the puts of a key do not wait for each other", async (t) => {
  const puts = new Puts();
  puts.scene.open("q", { bytesMax: 100_000 });
  const answer = Promise.withResolvers<void>();
  let proposed = 0;
  puts.onPropose = (_options, _session, command) => {
    proposed += (command.puts ?? command.messages).length;
    return answer.promise;
  };
  const all = ["a", "b", "c"].map((text) => puts.put(text, { key: "k" }));
  await idle();
  t.is(proposed, 3);
  answer.resolve();
  t.deepEqual(await Promise.all(all), [[1], [2], [3]]);
});

test("close sends the puts that wait for their turn, unless they are behind one that waits for room", async (t) => {
  const puts = new Puts();
  puts.scene.open("q", { bytesMax: 4_000 });
  await puts.put("x".repeat(2_000));
  const stuck = ["x".repeat(2_000), "behind"].map((text) =>
    t.throwsAsync(puts.put(text, { key: "stuck" }), { message: "closed" }),
  );
  await idle();
  const all = ["a", "b", "c"].map((text) => puts.put(text, { key: "k" }));
  puts.producer.close(() => new Error("closed"));
  t.deepEqual(await Promise.all(all), [[2], [3], [4]]);
  await Promise.all(stuck);
  t.is(puts.clock.alarms.size, 0);
});
