// What a member answers to nodes without a vote, with a log whose state the test sets.
import { seededRandom } from "@coterie/host";
import { diskRoomOf } from "@coterie/storage";
import { ManualClock, outcomeOf } from "@coterie/test-support";
import test from "ava";
import { Members } from "../../src/core/members.ts";
import * as errors from "../../src/errors.ts";
import { openFollowed } from "../../src/follow/serve.ts";
import { Proposer } from "../../src/node/proposals/proposer.ts";

async function member() {
  const [clock, handlers, status] = [new ManualClock(1_000_000), {}, { appliedIndex: 5, leader: "a" }];
  const serve = (name, handler) => {
    handlers[name] = handler;
  };
  const channels = {
    calls: { serve: ({ name }, handler) => serve(name, handler) },
    copies: { offer: serve },
  };
  const same = { encode: (value) => value, decode: (value) => value };
  const stateMachine = { commands: same, results: same, apply() {}, snapshot: () => [] };
  const log = { status: () => status, barrier: async () => {} };
  const open = async (_, options) => Object.assign(log, { machine: options.stateMachine });
  const clientHandler = { ask: async () => status.appliedIndex, order: async () => 1 };
  const host = {
    id: "b",
    clock,
    random: seededRandom("b"),
    transport: {},
    health: { impair: () => () => {} },
  };
  await openFollowed(host, open, { group: "g", stateMachine }, () => clientHandler, channels);
  const { signal } = new AbortController();
  const call = (name, request) =>
    outcomeOf(Promise.resolve(handlers[name](request, { from: "f", deadline: clock.now() + 1_000, signal })));
  const apply = () => log.machine.apply([0], { index: ++status.appliedIndex, time: 0 });
  return { host, clock, status, log, call, apply, copy: (offset) => handlers.state(offset, { from: "f" }) };
}

test("a waiting follower gets all commands of a turn at once, entries without commands after a read, or a heartbeat", async (t) => {
  const { clock, status, call, apply, copy } = await member();
  copy(0);
  t.throws(() => copy(8), { name: "BusyError" }, "a copy cannot be continued");
  const waiting = [5, 5, 7].map((after) => call("Follow", { after }));
  await clock.pass(10);
  apply();
  apply();
  await clock.pass(0);
  t.deepEqual(
    waiting.map(({ value }) => value?.commands.length),
    [2, 2, undefined],
  );
  status.appliedIndex++;
  const read = call("Forward", {});
  await clock.pass(0);
  t.deepEqual([read.value.index, waiting[2].value.upTo], [8, 8]);
  const idle = call("Follow", { after: 8 });
  await clock.pass(250);
  t.like(idle.value, { upTo: 8, forgotten: false, leader: "a" });
  t.is(clock.alarms.size, 0);
});

test("a member answers a client only once it has reached what the client has seen elsewhere", async (t) => {
  const { clock, status, call, apply } = await member();
  const asked = [5, 6, 7, 8].map((since) => call("Ask", { question: [], since }));
  await clock.pass(10);
  apply();
  await clock.pass(0);
  status.appliedIndex++;
  await clock.pass(990);
  t.deepEqual(
    asked.map(({ value }) =>
      value.refusal ? value.refusal.elsewhere && !value.refusal.mayCommit : value.result,
    ),
    [5, 6, 7, true],
  );
});

test("a refusal says whether another member may help, and whether the command may still take effect", async (t) => {
  const { clock, log, call } = await member();
  for (const [error, elsewhere, mayCommit] of [
    [new errors.TimeoutError("It", 1, null, true), true, true],
    [new errors.StoppedError(false), true, false],
    [new errors.BusyError("It"), true, false],
    [new errors.WitnessError("read", null), true, false],
    [new errors.DivergedError("g", 1, []), true, false],
    [new errors.CommandTooLargeError(2, 1), false, false],
    [new errors.OutcomeUnknownError(), false, true],
  ]) {
    log.propose = () => Promise.reject(error);
    const sent = call("Forward", { command: [] });
    await clock.pass(0);
    t.like(sent.value.refusal, { code: error.code, elsewhere, mayCommit });
  }
});

test("a follower is told of changed members once: old and new voters, but no witness", async (t) => {
  const { clock, log, call } = await member();
  const named = (ids) => [...ids].map((id) => ({ id, address: `tcp://${id}`, witness: id === "w" }));
  const members = new Members(0, { voters: named("abw"), outgoing: named("bc"), learners: named("l") });
  log.inspect = () => ({ members });
  const calls = [0, 1, undefined].map((membersVersion) => call("Follow", { after: 0, membersVersion }));
  await clock.pass(0);
  const voters = named("abc").map(({ id, address }) => ({ id, address }));
  t.deepEqual(
    calls.map(({ value }) => value.members),
    [{ version: 1, voters, learners: ["l"] }, undefined, undefined],
  );
});

test("proposals may fill each limit exactly, and free their room however they end", async (t) => {
  const [clock, forgotten] = [new ManualClock(1_000_000), []];
  let id = 0;
  const core = { inspection: {}, propose: () => ++id, forgetProposal: (one) => forgotten.push(one) > 0 };
  const limits = { commandBytesMax: 10, pendingMax: 4, pendingBytesMax: 25, timeoutMs: 100 };
  const durable = { journal: {} };
  const proposer = new Proposer(
    { host: { clock }, protocol: { errors }, options: { group: "g" }, limits, durable },
    core,
  );
  const submit = (length, wait = {}) => outcomeOf(proposer.submit(new Uint8Array(length), wait));
  for (const first of [1, 5]) {
    const abort = new AbortController();
    t.throws(() => submit(11), { name: "CommandTooLargeError" });
    const calls = [submit(10), submit(10)];
    t.throws(() => submit(6), { name: "BusyError" });
    calls.push(submit(5, { signal: abort.signal }), submit(0));
    t.throws(() => submit(0), { name: "BusyError" });
    proposer.answer(first, {});
    proposer.unknown([first + 1]);
    abort.abort();
    await clock.pass(100);
    t.is(calls.map(({ is }) => is).join(), "done,OutcomeUnknownError,AbortError,TimeoutError");
    t.deepEqual([forgotten.splice(0), calls[3].error.mayCommit], [[first + 2, first + 3], true]);
  }
});

test("a follower with a full disk sends writes to another member, and still serves reads", async (t) => {
  const { host, clock, status, log, call } = await member();
  Object.assign(log, { propose: async () => 1, isQuery: (command) => command === "read" });
  diskRoomOf(host).lack(new Error("no room"));
  const codes = async () => {
    const calls = [
      call("Order", {}),
      ...["write", "read", undefined].map((command) => call("Forward", { command })),
    ];
    await clock.pass(0);
    return calls.map(({ value }) => value.refusal?.code ?? "done");
  };
  t.deepEqual(await codes(), ["COTERIE_BUSY", "COTERIE_BUSY", "done", "done"]);
  status.leader = host.id;
  t.deepEqual(await codes(), ["done", "done", "done", "done"]);
});

test("a member executes a numbered command once, in whatever order its copies arrive", async (t) => {
  for (const method of ["Forward", "Order"]) {
    const { clock, log, call } = await member();
    log.propose = async () => 1;
    const asked = call("Forward", {});
    await clock.pass(0);
    const { start } = asked.value;
    const send = (sequence, incarnation = 1) =>
      call(method, { command: [], number: { incarnation, sequence, start } });
    const calls = [...[2, 6, 2, 4, 4, 3, 5, 1, 1, 6].map((sequence) => send(sequence)), send(1, 2)];
    await clock.pass(0);
    const outcomes = calls.map(({ value: { result, refusal } }) => (refusal?.mayCommit ? "-" : result));
    t.is(outcomes.join(""), "11-1-111--1");
  }
});
