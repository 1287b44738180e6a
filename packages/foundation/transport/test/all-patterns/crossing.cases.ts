// Messages that cross each other, lost failures, and listeners that calls leave on a caller's signal.
import { getEventListeners } from "node:events";
import { setImmediate as turn } from "node:timers/promises";
import {
  callGroup,
  createPusher,
  createRpc,
  createStreams,
  GroupCallError,
  memoryNetwork,
  RemoteError,
  type Transport,
} from "@coterie/transport";
import test, { type ExecutionContext } from "ava";
import { PipelineKind, PipelineMessage } from "../../src/gen/pipeline.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { text, textMethod } from "../support/text.ts";

const echo = textMethod("test/Echo");

async function travel(): Promise<void> {
  for (let i = 0; i < 6; i++) await turn();
}

function pair(t: ExecutionContext): { clock: ManualClock; a: Transport; b: Transport } {
  const network = memoryNetwork();
  const a = network.transport("a");
  const b = network.transport("b");
  a.connect("b", b.address);
  b.connect("a", a.address);
  t.teardown(() => Promise.all([a[Symbol.asyncDispose](), b[Symbol.asyncDispose]()]));
  return { clock: new ManualClock(), a, b };
}

for (const attemptsMax of [1, 3])
  test(`a task sent while its worker reports is in transit, not lost (${attemptsMax} attempts)`, async (t) => {
    const { clock, a, b } = pair(t);
    const pusher = createPusher({ transport: a, clock }, text, { attemptsMax, leaseMs: 9_000 });
    t.teardown(() => pusher[Symbol.asyncDispose]());
    const worker = b.open("pipeline", PipelineMessage, { lane: "bulk" });
    const tasks: PipelineMessage[] = [];
    worker.receive((_, message) => void tasks.push(message));
    const empty = {
      incarnation: 7,
      id: 0,
      credit: 0,
      body: new Uint8Array(),
      code: "",
      message: "",
      holding: [],
    };
    const report = (): boolean => worker.send("a", { ...empty, kind: PipelineKind.READY, credit: 4 });
    report();
    await travel();
    const pushed = pusher.push("precious");
    // The worker sent this before the task arrived, and the pusher receives it after sending the task.
    report();
    await travel();
    clock.pass(3_000);
    report();
    await travel();
    t.is(tasks.length, 1);
    t.is(pusher.metrics().tasksHandedOut, 1);
    const { id, incarnation } = tasks[0]!;
    worker.send("a", { ...empty, kind: PipelineKind.DONE, id, incarnation });
    await t.notThrowsAsync(pushed);
  });

test("a lost failure report is repeated, and the failed task is not executed again", async (t) => {
  const { clock, a, b } = pair(t);
  const client = createRpc({ transport: a, clock });
  const server = createRpc({ transport: b, clock });
  for (const late of [false, true]) {
    let carriedOut = 0;
    const handler = (): string => {
      carriedOut++;
      throw Object.assign(new Error("no funds"), { code: "ERR_NO_FUNDS" });
    };
    const serving = server.serve(echo, late ? async () => handler() : handler, { once: true });
    b.connect("a", "memory://nowhere");
    const call = t.throwsAsync(client.call("b", echo, "pay", { retryMs: 100, timeoutMs: 1_000 }), {
      instanceOf: RemoteError,
    });
    await travel();
    t.is(carriedOut, 1);
    b.connect("a", a.address);
    clock.pass(100);
    await travel();
    clock.pass(1_000);
    t.is((await call)?.remoteCode, "ERR_NO_FUNDS");
    t.is(carriedOut, 1);
    serving[Symbol.dispose]();
  }
});

test("no call, group call or stream leaves a listener on the caller's signal", async (t) => {
  const { clock, a, b } = pair(t);
  const client = createRpc({ transport: a, clock });
  const server = createRpc({ transport: b, clock });
  const [streams, offering] = [a, b].map((transport) => createStreams({ transport, clock }));
  offering!.offer("numbers", function* () {
    for (let i = 0; i < 9; i++) yield Uint8Array.of(i);
  });
  server.serve(echo, (request) => {
    if (request === "fail") throw new Error("no");
    return request === "wait" ? new Promise<string>(() => {}) : request;
  });
  const { signal } = new AbortController();
  const left = (when: string): boolean => t.is(getEventListeners(signal, "abort").length, 0, when);
  await client.call("b", echo, "x", { signal });
  left("answered");
  await t.throwsAsync(client.call("b", echo, "fail", { signal }));
  left("failed");
  await t.throwsAsync(client.call("unknown", echo, "x", { signal }));
  left("unreachable");
  const waiting = t.throwsAsync(client.call("b", echo, "wait", { signal, timeoutMs: 10 }));
  t.is(getEventListeners(signal, "abort").length, 1);
  await travel();
  clock.pass(20);
  await waiting;
  left("timed out");
  await callGroup(client, ["a", "b"], echo, "x", { signal, need: "first" }).catch(() => undefined);
  await travel();
  left("a group");
  for await (const _ of streams!.fetch("b", "numbers", { signal }));
  left("read to the end");
  for await (const _ of streams!.fetch("b", "numbers", { signal })) break;
  left("read in part");
  await t.throwsAsync(async () => {
    for await (const _ of streams!.fetch("b", "nothing", { signal }));
  });
  left("no such stream");
  const closing = t.throwsAsync(client.call("b", echo, "wait", { signal }));
  client[Symbol.dispose]();
  await closing;
  left("closed");
});

test("half of an even group is no majority", async (t) => {
  const network = memoryNetwork();
  const clock = new ManualClock();
  const caller = network.transport("caller");
  t.teardown(() => caller[Symbol.asyncDispose]());
  for (const id of ["a", "b", "c", "d"]) {
    const transport = network.transport(id);
    t.teardown(() => transport[Symbol.asyncDispose]());
    caller.connect(id, transport.address);
    createRpc({ transport, clock }).serve(echo, () => (id < "c" ? id : new Promise<string>(() => {})));
  }
  const rpc = createRpc({ transport: caller, clock });
  let ended = false;
  const asked = callGroup(rpc, ["a", "b", "c", "d"], echo, "?", { need: "majority", timeoutMs: 100 }).finally(
    () => {
      ended = true;
    },
  );
  const failed = t.throwsAsync(asked, { instanceOf: GroupCallError });
  await travel();
  t.false(ended);
  clock.pass(200);
  await failed;
});

test("the configured number of answers is stored, and none of these calls is executed twice", async (t) => {
  const { clock, a, b } = pair(t);
  const client = createRpc({ transport: a, clock });
  const server = createRpc({ transport: b, clock }, { answersMax: 3 });
  const carriedOut: string[] = [];
  server.serve(echo, (request) => `${carriedOut.push(request)}`, { once: true });
  b.connect("a", "memory://nowhere");
  const calls = ["x", "y", "z"].map((request) => client.call("b", echo, request, { retryMs: 100 }));
  await travel();
  b.connect("a", a.address);
  clock.pass(100);
  t.deepEqual(await Promise.all(calls), ["1", "2", "3"]);
  t.deepEqual(carriedOut, ["x", "y", "z"]);
});
