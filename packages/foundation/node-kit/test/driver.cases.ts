import { getEventListeners } from "node:events";
import test, { type ExecutionContext } from "ava";
import {
  type Channel,
  type Clock,
  type Core,
  type DriverParts,
  drive,
  type Effect,
  type Host,
  invariant,
  type NodeId,
  type Receiver,
  seededRandom,
} from "../src/index.ts";

type Own = { readonly type: "done"; readonly what: string };
type Echo = Core<string, string, Own>;

/** A host whose parts the test controls. */
function bench(t: ExecutionContext) {
  let now = 0;
  const wakes: { at: number; fn: () => void }[] = [];
  const sent: string[] = [];
  const reached: string[] = [];
  const failed = new AbortController();
  let receiver: Receiver<string> = () => {};
  const clock: Clock = {
    now: () => now,
    wall: () => now,
    wake(at, fn) {
      const wake = { at, fn };
      wakes.push(wake);
      return () => void (wakes.includes(wake) && wakes.splice(wakes.indexOf(wake), 1));
    },
  };
  const channel: Channel<string> = {
    name: "test",
    send: (to: NodeId, message) => sent.push(`${to}:${message}`) > 0,
    receive: (fn) => {
      receiver = fn;
    },
    drained: async () => {},
    [Symbol.dispose]: () => {},
  };
  const host = {
    clock,
    random: seededRandom(1),
    failed: failed.signal,
    fail: (error: Error) => failed.abort(error),
    reach: (point: string) => void reached.push(point),
  } as unknown as Host;
  const writes: { records: readonly string[]; done: () => void; broken: (error: Error) => void }[] = [];
  const persist = (records: readonly string[]) =>
    new Promise<void>((done, broken) => void writes.push({ records, done, broken }));
  const performed: string[] = [];
  const stops: unknown[] = [];
  const turn = () => new Promise<void>((resolve) => setImmediate(resolve));
  return {
    host,
    sent,
    reached,
    writes,
    performed,
    stops,
    wakes,
    turn,
    t,
    pass: (ms: number) => {
      now += ms;
    },
    /** Calls everything that is due, in order of time, as a real clock would. */
    fire: () => {
      const due = wakes.filter(({ at }) => at <= now).sort((a, b) => a.at - b.at);
      for (const wake of due) {
        wakes.splice(wakes.indexOf(wake), 1);
        wake.fn();
      }
    },
    receive: (message: string) => receiver("peer", message),
    run: (core: Echo, more: Partial<DriverParts<string, string, Own>> = {}) =>
      drive<string, string, Own>(host, {
        name: "echo",
        core,
        channel,
        persist,
        perform: ({ what }) => void performed.push(what),
        stopped: ({ cause }) => void stops.push(cause),
        ...more,
      }),
  };
}

class Recorder implements Echo {
  deadline = Number.POSITIVE_INFINITY;
  readonly inputs: string[] = [];
  drains = 0;
  effects: Effect<string, string, Own>[] = [];
  advance(now: number): void {
    this.inputs.push(`advance ${now}`);
    this.deadline = Number.POSITIVE_INFINITY;
  }
  receive(from: NodeId, message: string): void {
    this.inputs.push(`${from} ${message}`);
    this.effects.push({ type: "send", to: from, message: `re ${message}` });
  }
  drain(): readonly Effect<string, string, Own>[] {
    this.drains++;
    return this.effects.splice(0);
  }
}

test("messages of one turn are drained together, at its end", async (t) => {
  const b = bench(t);
  const core = new Recorder();
  using _ = b.run(core);
  await b.turn();
  const before = core.drains;
  for (const message of ["1", "2", "3"]) b.receive(message);
  t.deepEqual(b.sent, []);
  await b.turn();
  t.deepEqual(b.sent, ["peer:re 1", "peer:re 2", "peer:re 3"]);
  t.is(core.drains - before, 1);
});

test("effects that wait for durability are carried out only after the write, and crash points are reached in order", async (t) => {
  const b = bench(t);
  const core = new Recorder();
  core.effects.push(
    {
      type: "persist",
      records: ["vote"],
      whenDurable: [
        { type: "send", to: "x", message: "granted" },
        { type: "done", what: "stored" },
      ],
    },
    { type: "send", to: "x", message: "at once" },
  );
  using _ = b.run(core);
  await b.turn();
  t.deepEqual(b.sent, ["x:at once"]);
  t.deepEqual(b.reached, ["echo:before-persist", "echo:before-send", "echo:after-send"]);
  b.writes[0]!.done();
  await b.turn();
  t.deepEqual(b.sent, ["x:at once", "x:granted"]);
  t.deepEqual(b.performed, ["stored"]);
  t.deepEqual(b.reached.slice(3), ["echo:after-persist", "echo:before-send", "echo:after-send"]);
});

test("a failed write fails the host, and nothing happens after it", async (t) => {
  const b = bench(t);
  const core = new Recorder();
  core.effects.push({ type: "persist", records: ["x"], whenDurable: [{ type: "done", what: "never" }] });
  using _ = b.run(core);
  await b.turn();
  b.writes[0]!.broken(new Error("the disk is gone"));
  await b.turn();
  t.is(b.host.failed.reason.message, "the disk is gone");
  b.receive("late");
  await b.turn();
  t.deepEqual(core.inputs, []);
  t.deepEqual(b.performed, []);
});

test("a core that throws fails the host", async (t) => {
  const b = bench(t);
  const core = new Recorder();
  core.receive = () => {
    throw new Error("invariant broken");
  };
  using _ = b.run(core);
  b.receive("x");
  await b.turn();
  t.is(b.host.failed.reason.message, "invariant broken");
});

test("time passes for a core at its deadline, not before, and one timer is kept", async (t) => {
  const b = bench(t);
  const core = new Recorder();
  core.deadline = 100;
  using _ = b.run(core);
  await b.turn();
  core.deadline = 150;
  b.receive("moves the deadline");
  await b.turn();
  t.is(b.wakes.length, 1);
  b.pass(100);
  b.fire();
  await b.turn();
  t.deepEqual(core.inputs, ["peer moves the deadline"]);
  b.pass(50);
  b.fire();
  await b.turn();
  t.deepEqual(core.inputs, ["peer moves the deadline", "advance 150"]);
});

test("after a stall the messages that were waiting are read before time passes", async (t) => {
  const b = bench(t);
  const core = new Recorder();
  core.deadline = 100;
  using _ = b.run(core);
  await b.turn();
  b.pass(5_000);
  b.fire();
  t.deepEqual(core.inputs, [], "the first late wake-up only asks for another turn");
  b.receive("had been waiting");
  b.fire();
  t.deepEqual(core.inputs, ["peer had been waiting", "advance 5000"]);
});

test("a disposed driver does nothing more", async (t) => {
  const b = bench(t);
  const core = new Recorder();
  core.deadline = 10;
  const driver = b.run(core);
  await b.turn();
  driver[Symbol.dispose]();
  b.pass(100);
  b.fire();
  b.receive("x");
  await b.turn();
  t.deepEqual(core.inputs, []);
});

test("a node is told once that it has stopped, and why; later calls are refused", async (t) => {
  const b = bench(t);
  const driver = b.run(new Recorder());
  driver.demandRunning();
  const why = new Error("the disk has failed");
  b.host.fail(why);
  driver[Symbol.dispose]();
  t.deepEqual(b.stops, [why]);
  t.throws(() => driver.demandRunning(), { code: "COTERIE_STOPPED" });
});

test("when the host fails, the node stops at once, and leaves no listener, timer or source of metrics", async (t) => {
  const b = bench(t);
  const core = new Recorder();
  core.deadline = 1_000;
  const measured = new Set<string>();
  b.host.measure = (name) => {
    measured.add(name);
    return () => void measured.delete(name);
  };
  const driver = b.run(core, { metrics: () => ({}) });
  const silent = b.run(new Recorder(), { stopped: undefined } as never);
  await b.turn();
  t.deepEqual([...measured], ["echo"]);
  const { drains } = core;
  driver.touch();
  b.host.fail(new Error("the disk has failed"));
  t.is(b.stops.length, 1);
  await b.turn();
  t.is(core.drains, drains, "nothing is carried out after that");
  driver[Symbol.dispose]();
  silent[Symbol.dispose]();
  t.deepEqual([b.stops.length, b.wakes.length, measured.size], [1, 0, 0]);
  t.is(getEventListeners(b.host.failed, "abort").length, 0);
  b.run(core);
  t.is(b.stops.length, 2, "a node on a failed host is stopped from the start");
});

test("inputs that effects give to the core are drained in the same turn", async (t) => {
  const b = bench(t);
  const core = new Recorder();
  core.effects.push({ type: "done", what: "1" });
  using driver = b.run(core, {
    perform: ({ what }) => {
      b.performed.push(what);
      if (what.length < 3) core.effects.push({ type: "done", what: `${what}1` });
      driver.touch();
    },
  });
  await Promise.resolve();
  t.deepEqual(b.performed, ["1", "11", "111"]);
  b.receive("x");
  await b.turn();
  t.deepEqual(b.sent, ["peer:re x"]);
});

test("a wake-up that is late by 20 ms is normal, and a later one shows a stall", async (t) => {
  for (const lateMs of [20, 21]) {
    const b = bench(t);
    const core = new Recorder();
    core.deadline = 100;
    using _ = b.run(core);
    await b.turn();
    b.pass(100 + lateMs);
    b.fire();
    t.is(core.inputs.length, lateMs === 20 ? 1 : 0);
    b.fire();
    t.deepEqual(core.inputs, [`advance ${100 + lateMs}`]);
  }
});

test("a very near deadline that is postponed causes no wake-up, and one that stays is met", async (t) => {
  const { run, turn, wakes, pass, fire } = bench(t);
  const core = new Recorder();
  using driver = run(core);
  const wakesFor = async (deadline: number) => {
    core.deadline = deadline;
    driver.touch();
    await turn();
    return wakes.map(({ at }) => at);
  };
  t.deepEqual(await wakesFor(100), [100]);
  t.deepEqual(await wakesFor(1), [100, 1]);
  t.deepEqual(await wakesFor(100), [100]);
  await wakesFor(1);
  pass(1);
  fire();
  t.deepEqual(core.inputs, ["advance 1"]);
  await wakesFor(2);
  driver[Symbol.dispose]();
  t.deepEqual(wakes, []);
});

test("a driver that stops drains nothing more, drops the rest of its effects, and fails its host with an Error", async (t) => {
  for (const when of ["before the turn", "in an effect", "by throwing"]) {
    const [failure, performed] = [new AbortController(), []];
    const driver = drive(
      { failed: failure.signal, fail: (error) => failure.abort(error) },
      {
        core: { drain: () => performed.push("drained") && [{ type: "first" }, { type: "second" }] },
        channel: { receive() {}, [Symbol.dispose]() {} },
        perform({ type }) {
          performed.push(type);
          if (when === "by throwing") throw "text";
          failure.abort(new Error("text"));
        },
      },
    );
    if (when === "before the turn") driver[Symbol.dispose]();
    await null;
    t.deepEqual(performed, when === "before the turn" ? [] : ["drained", "first"]);
    if (performed.length > 0) t.is(failure.signal.reason.message, "text");
  }
});

test("a broken invariant throws", (t) => {
  invariant(true, "all is well");
  t.throws(() => invariant(false, "all is well"), { code: "COTERIE_INVARIANT" });
});
