// The parts of a node without a vote, with members whose answers the test gives.
import { getEventListeners } from "node:events";
import { memoryDisk } from "@coterie/storage";
import { ManualClock, outcomeOf } from "@coterie/test-support";
import { RemoteError, UnreachableError } from "@coterie/transport";
import test from "ava";
import { AskedMembers } from "../../src/follow/asked-members.ts";
import { followLog } from "../../src/follow/follower.ts";
import { FollowerVersions } from "../../src/follow/follower-versions.ts";
import { KnownMembers } from "../../src/follow/known-members.ts";

function hostOf(disk = memoryDisk()) {
  const said = [];
  const transport = { suggest: (id, address) => said.push(`${id} at ${address}`) };
  const tell = (text) => said.push(text);
  return {
    id: "f",
    clock: new ManualClock(1_000_000),
    random: { float: () => 0 },
    disk,
    transport,
    said,
    warn: tell,
    fail: tell,
  };
}
/** An rpc that takes every call. */
function rpcOf(call) {
  let calls = 0;
  return { call: (...given) => ++calls && call(...given), metrics: () => ({ calls }) };
}
const membersOf = (version, voters, learners = "") => ({
  version,
  voters: [...voters].map((id) => ({ id, address: `tcp://${id}` })),
  learners: [...learners],
});
const refusal = (fields) => ({ refusal: { code: "NO", message: "no", ...fields } });

test("a request goes to another member only if it certainly had no effect, or is a question", async (t) => {
  const unknown = new RemoteError("a", "m", "ERR_UNKNOWN_METHOD", "");
  for (const [answer, command, question] of [
    [{}, "a? a: done", "a: done"],
    [refusal({ elsewhere: true }), "a? a b? b: done", "a b: done"],
    [refusal({ elsewhere: true, mayCommit: true }), "a? a: TimeoutError true", "a: TimeoutError true"],
    [refusal({}), "a? a: MemberRefusedError false", "a: MemberRefusedError false"],
    [new UnreachableError("a", "m"), "a? a b? b: done", "a b: done"],
    [unknown, "a? a b? b: done", "a b: done"],
    [new Error("lost"), "a? a: TimeoutError true", "a a a: TimeoutError false"],
  ])
    for (const isQuestion of [false, true]) {
      const [host, calls] = [hostOf(), []];
      const call = async (to, method) => {
        calls.push(to + method);
        if (to === "a" && method === "" && answer instanceof Error) throw answer;
        return to === "a" && method === "" ? answer : {};
      };
      const members = new AskedMembers(host, ["a", "b"], rpcOf(call), { method: "?", isQuestion: true });
      const sent = outcomeOf(members.send({ what: "It", method: "", isQuestion }, { timeoutMs: 250 }));
      await host.clock.pass(250);
      const effect = sent.error ? ` ${sent.error.mayCommit === true}` : "";
      t.is(`${calls.join(" ")}: ${sent.is}${effect}`, isQuestion ? question : command);
    }
});

test("a request gets through on links that are slower than the first timeout of a question", async (t) => {
  const [host, timeouts] = [hostOf(), []];
  const call = async (_to, _method, _request, { timeoutMs }) => {
    timeouts.push(timeoutMs);
    if (timeoutMs < 2_000) throw new Error("timed out");
    return {};
  };
  const members = new AskedMembers(host, ["a", "b"], rpcOf(call), { isQuestion: true });
  const sent = outcomeOf(members.send({ isQuestion: false }, { timeoutMs: 10_000 }));
  await host.clock.pass(1_000);
  t.deepEqual([sent.is, timeouts.slice(0, 3)], ["done", [750, 1_500, 3_000]]);
});

test("a node pauses once all members have refused, and gives up pending requests only at a silent member", async (t) => {
  const [host, signals] = [hostOf(), []];
  const call = async (_to, _method, _request, { signal }) => {
    signals.push(signal);
    return refusal({ elsewhere: true });
  };
  const members = new AskedMembers(host, ["a", "b", "c"], rpcOf(call));
  const sent = outcomeOf(members.send({ isQuestion: true }, { timeoutMs: 1_000 }));
  await host.clock.pass(100);
  t.deepEqual([signals.length, signals[0].aborted], [6, false]);
  members.moveOn("b");
  t.deepEqual([members.current, signals[0].aborted], ["a", false], "a late report about another member");
  members.moveOn("a");
  await host.clock.pass(100);
  t.deepEqual([signals[0].aborted, signals.at(-1).aborted], [true, false]);
  members[Symbol.dispose]();
  await host.clock.pass(0);
  t.deepEqual([sent.is, signals.at(-1).aborted, host.clock.alarms.size], ["StoppedError", true, 0]);
});

test("a node leaves a member that was removed or has no leader for long, and asks former members last", async (t) => {
  const host = hostOf();
  const members = new AskedMembers(host, ["a", "b"], {}, {}, "g");
  members.heardOf("", membersOf(2, "xy"));
  t.deepEqual(
    [members.current, members.membersVersion],
    ["a", 0],
    "a member without a leader may be outdated",
  );
  members.heardOf("b", membersOf(3, "bc"));
  const asked = Array.from({ length: 4 }, () => {
    const { current } = members;
    members.moveOn(current);
    return current;
  });
  t.deepEqual([asked.join(""), members.membersVersion], ["bcab", 3]);
  await host.clock.pass(5_000);
  members.heardOf("");
  await host.clock.pass(1);
  t.throws(() => members.heardOf(""), { message: "c knows no leader" });
  members.moveOn("c");
  t.notThrows(() => members.heardOf(""));
});

test("the latest voters are known after a restart, and a report that arrives during the start is not overwritten", async (t) => {
  const disk = memoryDisk();
  const start = async (...reports) => {
    const host = hostOf(disk);
    const known = new KnownMembers(host, "g/1", ["a", "b"], () => host.said.push("loaded"));
    for (const report of reports) known.learn(report);
    await known.idle;
    return [known.current.join(""), known.version, host.said.at(-1)];
  };
  await start(membersOf(1, "ab"));
  t.deepEqual(await start(), ["", 0, undefined]);
  await start(membersOf(2, "ac"), membersOf(3, "cd", "az"));
  t.deepEqual(await start(), ["cda", 0, "loaded"]);
  t.deepEqual(await start(membersOf(4, "b")), ["b", 4, "b at tcp://b"]);
  t.deepEqual(await start(), ["b", 0, "loaded"]);
});

test("the voters are stored again after a failed write", async (t) => {
  const host = hostOf();
  const known = new KnownMembers(host, "g", ["a"], () => {});
  for (const rename of [() => Promise.reject(new Error("The disk is full.")), host.disk.rename]) {
    host.disk.rename = rename;
    known.learn(membersOf(1, "bc"));
    await known.idle;
  }
  t.regex(host.said.join(), /The disk is full/);
  const restarted = new KnownMembers(host, "g", ["a"], () => {});
  await restarted.idle;
  t.deepEqual(restarted.current, ["b", "c"]);
});

test("a follower holds back later versions while it is connected, and one that is too old is refused", (t) => {
  const host = hostOf();
  const versions = new FollowerVersions(host, "g");
  const lowestAfter = (ms) => {
    host.clock.time += ms;
    return versions.lowest();
  };
  versions.admit("f", 1, 1);
  lowestAfter(10_000);
  versions.admit("g", 2, 1);
  t.deepEqual([lowestAfter(20_000), lowestAfter(1), lowestAfter(10_000)], [1, 2, Number.POSITIVE_INFINITY]);
  for (const ms of [0, 59_999, 1]) {
    lowestAfter(ms);
    t.throws(() => versions.admit("f", 1, 2), { message: /needs version 2/ });
  }
  t.deepEqual([host.said.length, versions.lowest()], [2, Number.POSITIVE_INFINITY]);
});

/** A follower whose state is the list of its commands. The test answers its latest request. */
function follower(changes = {}) {
  const host = hostOf();
  const self = { host, state: [], asked: [], streams: 0 };
  const ask = (what) => {
    self.asked.push(what);
    self.request = Promise.withResolvers();
    return self.request.promise;
  };
  const buffer = new Uint8Array(1);
  const stateMachine = {
    commands: { encode: (value) => buffer.fill(value), decode: (value) => value },
    results: { decode: ([value]) => value },
    query: () => self.state.join(""),
    apply: (command) => self.state.push(command),
    async restore(chunks) {
      self.state = [];
      for await (const chunk of chunks) self.state.push(...chunk);
    },
    ...changes,
  };
  // While a copy arrives, a request only lets the member check the version.
  const call = async (to, { name }, { after, command }) =>
    name === "Follow" && self.streams === 0
      ? ask(`${to} after ${after}`)
      : { index: self.committed, result: command, leader: "" };
  async function* fetch(from) {
    const [index, ...state] = await ask(`copy of ${from}`);
    self.streams++;
    try {
      // The index is split, and its end shares a piece with the state.
      yield Uint8Array.of(index, 0, 0);
      yield Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, state[0]);
      await host.clock.sleep(10);
      yield Uint8Array.from(state.slice(1));
    } finally {
      self.streams--;
    }
  }
  const options = { group: "g", members: ["a", "b"], stateMachine };
  self.log = followLog(host, options, { calls: rpcOf(call), copies: { fetch } });
  self.answer = (value, ms = 0) => {
    self.request.resolve(value);
    return host.clock.pass(ms);
  };
  self.news = (upTo, commands = [], forgotten = false) =>
    self.answer({ upTo, forgotten, leader: "a", commands: commands.map((command) => ({ command })) });
  return self;
}

test("a follower copies the bytes of a command that waits for a member", async (t) => {
  const node = follower();
  node.committed = 5;
  await node.answer([5, 1], 10);
  t.deepEqual(await Promise.all([node.log.propose(2), node.log.propose(3)]), [2, 3]);
});

test("each command that is sent through an rpc has the next number", async (t) => {
  const [host, numbers] = [hostOf(), []];
  const rpc = rpcOf(async (_to, _method, { number }) => numbers.push(number?.sequence) && {});
  for (let i = 0; i < 2; i++) {
    using members = new AskedMembers(host, ["a"], rpc, { request: {}, isQuestion: true });
    await members.send({ request: {}, bytes: 0 }, { timeoutMs: 100 });
  }
  t.deepEqual(numbers, [undefined, 1, undefined, 2]);
});

test("a follower never shows half a copy or an older state, and its callers see their own writes", async (t) => {
  const node = follower();
  const { log, host, answer, news } = node;
  const stale = () => outcomeOf(log.read(null, { consistency: "stale" }));
  const first = stale();
  await answer([5, 1, 2], 10);
  t.is(first.value, "12");

  node.committed = 8;
  const calls = [log.propose(4), log.read(null), log.read(null, { consistency: "stale", maxStalenessMs: 1 })];
  const outcomes = calls.map(outcomeOf);
  await news(7, [3]);
  t.true(outcomes.every(({ is }) => is === "pending"));
  await news(8, [4]);
  t.deepEqual(
    outcomes.map(({ value }) => value),
    [4, "1234", "1234"],
  );

  await news(8, [], true);
  await answer([7, 1, 2, 3], 10);
  await answer([8, 1, 2, 3, 4], 5);
  const during = stale();
  await host.clock.pass(5);
  t.is(during.value, "1234");
  await news(6);
  t.is(node.asked.join(), "copy of a,a after 5,a after 7,a after 8,copy of a,copy of b,b after 8,b after 8");

  node.committed = 20;
  const [written, read] = [log.propose(5, { timeoutMs: 50 }), log.barrier()].map(outcomeOf);
  await host.clock.pass(50);
  t.is(written.value, 5, "a command that has taken effect succeeds, although this copy is behind");
  await log[Symbol.asyncDispose]();
  await host.clock.pass(0);
  t.deepEqual([read.is, host.clock.alarms.size], ["StoppedError", 0]);
});

test("a follower closes the stream of a copy that is too old, or that its state machine does not read to its end", async (t) => {
  const restores = [() => Promise.reject(new Error("bug")), async () => {}];
  const node = follower({ restore: () => restores.shift()() });
  await node.answer([5, 1, 2]);
  await node.answer([5, 1, 2]);
  await node.news(5, [], true);
  await node.answer([4, 1, 2]);
  t.deepEqual([node.asked.slice(0, 4).join(), node.streams], ["copy of a,copy of b,b after 5,copy of b", 0]);
});

test("a follower restores in one piece by default, warns of an error in restore, and tries again", async (t) => {
  for (const restoresInPieces of [false, true]) {
    const [pieces, errors] = [[], [new Error("bug"), new Error("bug")]];
    const node = follower({
      restoresInPieces,
      async restore(chunks) {
        if (errors.length > 0) throw errors.pop();
        for await (const chunk of chunks) pieces.push(chunk.join(""));
      },
    });
    for (let i = 0; i < 3; i++) await node.answer([5, 1, 2], 100);
    t.deepEqual([pieces, node.log.status().appliedIndex], [restoresInPieces ? ["1", "2"] : ["12"], 5]);
    t.is(node.host.said.length, 1);
    t.regex(node.host.said[0], /threw in restore.*bug/);
  }
});

test("a follower refuses once", async (t) => {
  const once = { session: 1, sequence: 1, answered: 0 };
  t.is(
    (
      await follower()
        .log.propose(1, { once })
        .catch((error) => error)
    ).name,
    "OptionError",
  );
});

test("a follower applies commands with their position, and fails its host if its state machine throws", async (t) => {
  const [positions, bug] = [[], new Error("bug")];
  const node = follower({
    apply(command, at) {
      if (command === "bad") throw bug;
      positions.push(at);
    },
  });
  await node.answer([5, 1], 10);
  const at = [
    { index: 6, time: 3, term: 2 },
    { index: 7, time: 4 },
  ];
  await node.answer({ upTo: 8, leader: "a", commands: [...at, { command: "bad" }] }, 200);
  t.deepEqual([positions, node.host.said, node.asked.length], [at, [bug], 2]);
});

test("a follower that members do not accept tells its waiting callers, and asks the next member", async (t) => {
  const node = follower();
  const read = outcomeOf(node.log.read(null, { consistency: "stale" }));
  await node.answer(Promise.reject(new RemoteError("a", "m", "LOG_OUTSIDER", "no")));
  t.deepEqual([read.is, node.asked], ["MemberRefusedError", ["copy of a", "copy of b"]]);
});

test("a command waits for a silent member, while later ones go to the next", async (t) => {
  const [host, resumed] = [hostOf(), Promise.withResolvers()];
  const call = (to, method, _request, { signal }) =>
    new Promise((resolve, reject) => {
      if (method === "?" || to === "b") resolve({});
      if (method !== "lost") void resumed.promise.then(resolve);
      signal.addEventListener("abort", reject);
    });
  const members = new AskedMembers(host, ["a", "b"], rpcOf(call), { method: "?", isQuestion: true });
  const send = (errand, timeoutMs = 10_000) => outcomeOf(members.send(errand, { timeoutMs }));
  const [write, lost] = [send({}), send({ method: "lost" })];
  const [renewal, unlimited] = [send({ endsAtSilence: true }), send({}, Number.POSITIVE_INFINITY)];
  await host.clock.pass(750);
  members.moveOn("a");
  const later = send({});
  await host.clock.pass(750);
  t.deepEqual([write.is, later.is], ["pending", "done"]);
  t.deepEqual([renewal.is, unlimited.is], ["TimeoutError", "pending"]);
  resumed.resolve({});
  await host.clock.pass(0);
  members[Symbol.dispose]();
  await host.clock.pass(0);
  t.deepEqual([write.is, lost.is], ["done", "StoppedError"]);
});

test("a command stops waiting for a silent member that refuses connections, or after ten seconds", async (t) => {
  for (const [steps, wanted] of [
    ["a silence", "TimeoutError"],
    ["silence a", "TimeoutError"],
    ["silence 10000", "TimeoutError"],
    ["b silence b 9999", "pending"],
    ["a 20000", "pending"],
    ["a answer silence", "pending"],
  ]) {
    const [host, listeners] = [hostOf(), new Set()];
    host.transport.onUnreachable = (listener) =>
      listeners.add(listener) && (() => listeners.delete(listener));
    const call = (_to, method, _request, { signal }) =>
      new Promise((resolve, reject) =>
        method === "?" ? resolve({}) : signal.addEventListener("abort", reject),
      );
    const members = new AskedMembers(host, ["a", "b"], rpcOf(call), { method: "?", isQuestion: true });
    const sent = outcomeOf(members.send({}, { timeoutMs: 120_000 }));
    await host.clock.pass(0);
    for (const step of steps.split(" ")) {
      if (step === "silence") members.moveOn("a");
      else if (step === "answer") members.heardOf("a");
      else if (members.has(step)) for (const listener of listeners) listener(step);
      await host.clock.pass(Number(step) || 0);
    }
    t.is(sent.is, wanted, steps);
    members[Symbol.dispose]();
    await host.clock.pass(0);
    t.deepEqual([sent.error.mayCommit, listeners.size], [true, 0]);
  }
});

/** Members whose calls end when the test says so. `sent` lists the commands, each with its member. */
function askedByHand() {
  const [host, open, sent] = [hostOf(), [], []];
  const call = (to, method) =>
    new Promise((resolve) => {
      if (method !== "?") sent.push(`${method}${to}`);
      open.push(resolve);
    });
  const members = new AskedMembers(host, ["a", "b"], rpcOf(call), { method: "?", isQuestion: true });
  const send = (method, wait) => outcomeOf(members.send({ method }, { timeoutMs: 10_000, ...wait }));
  const answer = (index, response = {}) => {
    open[index](response);
    return host.clock.pass(0);
  };
  return { clock: host.clock, members, sent, send, answer };
}

test("forwarded order: commands go to a new member in the order of their calls, whichever probe it answers first", async (t) => {
  const { members, sent, send, answer } = askedByHand();
  for (const name of "123") send(name);
  await answer(1);
  t.is(sent.join(), "1a,2a,3a");
  members.moveOn("a", false);
  send("4");
  await answer(6);
  // A late response of the previous member causes no further probe.
  await answer(3);
  send("5");
  t.is(sent.join(), "1a,2a,3a,4b,5b");
});

test("forwarded order: after a move to the leader, commands wait up to 750 ms for those at the previous member", async (t) => {
  for (const isAnswered of [true, false]) {
    const { clock, members, sent, send, answer } = askedByHand();
    send("1");
    await answer(0);
    members.moveTo("b");
    const aborted = new AbortController();
    const ended = [send("x", { timeoutMs: 100 }), send("y", { signal: aborted.signal })];
    for (const name of "23") send(name);
    aborted.abort();
    await clock.pass(749);
    t.deepEqual([sent.join(), ended[0].error?.mayCommit, ended[1].is], ["1a", false, "AbortError"]);
    await (isAnswered ? answer(1) : clock.pass(1));
    send("4");
    t.is(sent.join(), "1a,2b,3b,4b");
  }
});

test("forwarded order: after a move to the leader, commands wait as long as the previous member answers", async (t) => {
  const { clock, members, sent, send, answer } = askedByHand();
  for (const name of "12") send(name);
  await answer(0);
  members.moveTo("b");
  send("3");
  await answer(2);
  await clock.pass(1_000);
  t.is(sent.join(), "1a,2a");
  await answer(3);
  t.is(sent.join(), "1a,2a,3b");
});

test("forwarded order: a command that times out behind others goes to no other member", async (t) => {
  const { members, sent, send, answer } = askedByHand();
  const [, late] = [send("1"), send("2")];
  await answer(0);
  await answer(3, { leader: "a", ...refusal({ code: "RAFT_TIMEOUT", elsewhere: true }) });
  t.deepEqual([sent.join(), members.current, late.error?.mayCommit], ["1a,2a", "a", false]);
});

/** Members whose outboxes take `room` calls. `sent` lists the commands, each with its member. */
function askedWithOutbox(ids = ["a", "b"]) {
  const [host, link] = [hostOf(), { queuedBytes: 1, silentMs: 0 }];
  const self = { clock: host.clock, link, room: { a: 1, b: 100 }, sent: [] };
  host.transport.link = () => link;
  let calls = 0;
  const call = (to, method) => {
    if (method !== "?" && self.room[to]-- <= 0) return Promise.reject(new UnreachableError(to, method));
    calls++;
    if (method !== "?") self.sent.push(`${method}${to}`);
    return Promise.resolve({});
  };
  const rpc = { call, metrics: () => ({ calls }) };
  const members = new AskedMembers(host, ids, rpc, { method: "?", isQuestion: true });
  self.send = (method, wait, traits) =>
    outcomeOf(members.send({ method, bytes: 1, ...traits }, { timeoutMs: 10_000, ...wait }));
  return self;
}

test("forwarded order: commands wait for a full outbox with their timeouts and signals, and urgent ones go first", async (t) => {
  const { clock, room, sent, send } = askedWithOutbox(["a"]);
  const aborted = new AbortController();
  for (const name of "12") send(name);
  const ended = [send("x", { timeoutMs: 100 }), send("y", { signal: aborted.signal })];
  send("3", {}, { bytes: 2 ** 26 - 10 });
  ended.push(send("z", {}, { bytes: 20 }));
  await clock.pass(0);
  send("4", {}, { bytes: 20, hasReserve: true });
  send("!", {}, { isUrgent: true, hasReserve: true });
  aborted.abort();
  await clock.pass(1_000);
  t.deepEqual(
    [ended.map(({ is }) => is).join(), ended[0].error.mayCommit],
    ["TimeoutError,AbortError,BusyError", false],
  );
  room.a = 100;
  await clock.pass(10);
  t.deepEqual([sent.join(), clock.alarms.size <= 1], ["1a,!a,2a,3a,4a", true]);
});

test("forwarded order: only an urgent command goes to another member while the outbox is full", async (t) => {
  const { clock, sent, send } = askedWithOutbox();
  for (const name of "12") send(name);
  await clock.pass(0);
  send("!", {}, { isUrgent: true });
  await clock.pass(0);
  send("3");
  await clock.pass(10);
  t.is(sent.join(), "1a,!b");
});

test("forwarded order: commands that wait for the outbox of a silent member go to the next", async (t) => {
  const { clock, link, sent, send } = askedWithOutbox();
  for (const name of "1234") send(name);
  await clock.pass(10);
  link.silentMs = 750;
  await clock.pass(300);
  t.is(sent.sort().join(), "1a,2b,3b,4b");
});

test("forwarded order: urgent commands wait for no others, and no command waits for them or for a silent member", async (t) => {
  for (const first of ["ordinary", "urgent", "at a silent member"]) {
    const { members, sent, send, answer } = askedByHand();
    void members.send({ method: "1", isUrgent: first === "urgent" }, { timeoutMs: 10_000 });
    await answer(0);
    if (first === "at a silent member") for (const member of "ab") members.moveOn(member);
    members.moveTo("b");
    send("2");
    void members.send({ method: "!", isUrgent: true }, { timeoutMs: 10_000 });
    t.is(sent.join(), first === "ordinary" ? "1a,!b" : "1a,2b,!b", first);
  }
});

test("forwarded order: the commands that wait after a move share one timer, and end on disposal", async (t) => {
  const { clock, members, send, answer } = askedByHand();
  send("1");
  await answer(0);
  members.moveTo("b");
  const held = Array.from({ length: 100 }, () => send("2"));
  t.true(getEventListeners(members.closed, "abort").length <= 2);
  members[Symbol.dispose]();
  await clock.pass(0);
  t.true(held.every(({ is, error }) => is === "StoppedError" && !error.mayCommit));
});

test("the only member may be silent for five seconds before its pending renewals are given up", async (t) => {
  const host = hostOf();
  const call = (_to, method, _request, { signal }) =>
    new Promise((resolve, reject) =>
      method === "?" ? resolve({}) : signal.addEventListener("abort", reject),
    );
  const members = new AskedMembers(host, ["a"], rpcOf(call), { method: "?", isQuestion: true });
  const send = () => outcomeOf(members.send({ endsAtSilence: true }, { timeoutMs: 60_000 }));
  const sent = send();
  const afterSilence = async (ms) => {
    await host.clock.pass(ms);
    members.moveOn("a");
    await host.clock.pass(0);
    return sent.is;
  };
  t.deepEqual([await afterSilence(0), await afterSilence(4_999)], ["pending", "pending"]);
  members.heardOf("a");
  t.deepEqual([await afterSilence(1), await afterSilence(5_000)], ["pending", "TimeoutError"]);
  const last = send();
  await host.clock.pass(0);
  members[Symbol.dispose]();
  await host.clock.pass(0);
  t.deepEqual([sent.error.mayCommit, last.is, last.error.mayCommit], [true, "StoppedError", true]);
});

test("a node asks the stored voters after a restart, and replaces their list if it is damaged", async (t) => {
  const disk = memoryDisk();
  const start = async (report) => {
    const host = hostOf(disk);
    host.transport = { connect: (id) => (id === "x" ? null.invalid : host.said.push(id)) };
    const members = new AskedMembers(host, ["a"], {}, {}, "g");
    if (report) members.heardOf("y", report);
    await members.stored();
    return `${members.current}: ${host.said.map((text) => text.slice(0, 24))}`;
  };
  t.is(await start(membersOf(1, "xfy")), "x: y");
  t.is(await start(), "x: y");
  await (await disk.open("followers/g.members")).truncate(3);
  t.is(await start(), "a: This node could not read");
  await start(membersOf(2, "y"));
  t.is(await start(), "y: y");
});
