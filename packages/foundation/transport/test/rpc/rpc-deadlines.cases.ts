// When calls are repeated and given up, and which handlers learn of it.

import { failureOf } from "@coterie/node-kit/rpc";
import { outcomeOf } from "@coterie/test-support";
import { createRpc, exportObject, followReference } from "@coterie/transport";
import test from "ava";
import { kinds } from "../../../node-kit/src/rpc/envelope.ts";
import { HandNetwork, settled } from "../support/hand-network.ts";
import { text, textMethod } from "../support/text.ts";

const slow = textMethod("test/Slow");

/** The server s answers when the test says. */
function open(options) {
  const network = new HandNetwork(0);
  const start = (id) => createRpc(network.host(id), options);
  const [client, server] = [start("c"), start("s")];
  const served = [];
  const serve = () => server.serve(slow, (_, call) => new Promise((answer) => served.push({ call, answer })));
  const sent = (kind) => network.sent.filter(({ message }) => message.kind === kind).length;
  return { network, clock: network.clock, start, client, server, served, serve, sent, first: serve() };
}

test("a handler gets the caller's deadline, rounded up, and none for a timeout beyond 32 bits", async (t) => {
  const { network, clock, client, served } = open();
  const timeouts = [0, 0.2, 1.5, 2 ** 32 - 1, 2 ** 32, Infinity];
  const calls = timeouts.map((timeoutMs) => outcomeOf(client.call("s", slow, "", { timeoutMs })));
  await network.calm();
  t.deepEqual(
    served.map(({ call }) => call.deadline),
    [1, 1, 2, 2 ** 32 - 1, Infinity, Infinity],
  );
  clock.pass(2 ** 32 + 4);
  await network.calm();
  t.deepEqual(
    calls.map(({ is }) => is === "pending"),
    [false, false, false, false, false, true],
  );
  t.deepEqual(
    served.map(({ call }) => call.signal.aborted),
    [true, true, true, true, true, false],
    "a signal that is first read after the cancellation is aborted",
  );
  t.is(clock.waiting, 1, "only the next probe of the endless call");
});

test("a call is repeated at its own interval until its deadline, whatever other calls wait", async (t) => {
  const { clock, client, sent } = open();
  outcomeOf(client.call("s", slow, "", { timeoutMs: 5_000 }));
  outcomeOf(client.call("s", slow, "", { timeoutMs: 50 }));
  outcomeOf(client.call("s", slow, "", { timeoutMs: 350, retryMs: 100 }));
  const counts = [99, 1, 99, 1, 1_000].map((ms) => clock.pass(ms) ?? sent(kinds.request) - 3);
  t.deepEqual([counts, sent(kinds.cancel), clock.waiting], [[0, 1, 1, 2, 3], 2, 1]);
  client[Symbol.dispose]();
  t.deepEqual([sent(kinds.cancel), clock.waiting], [3, 0]);
  await settled();
});

test("a late cancellation of an earlier process does not abort the call with the same id", async (t) => {
  const { network, clock, start, client, served } = open();
  outcomeOf(client.call("s", slow, ""));
  client[Symbol.dispose]();
  const [, cancellation] = network.flying.splice(0);
  clock.pass(1);
  const call = outcomeOf(start("c").call("s", slow, ""));
  network.flying.push(cancellation);
  await network.calm();
  served[0].answer("done");
  await settled();
  await network.calm();
  t.is(call.value, "done");
});

test("a call can be cancelled after other executions for the same caller have ended", async (t) => {
  for (const hasRestarted of [false, true]) {
    const { network, clock, start, client, server, served } = open();
    const stop = new AbortController();
    const wait = { signal: stop.signal, retryMs: hasRestarted ? undefined : 100 };
    outcomeOf(client.call("s", slow, "", hasRestarted ? {} : wait));
    await network.calm();
    clock.pass(100);
    if (hasRestarted) outcomeOf(start("c").call("s", slow, "", wait));
    await network.calm();
    served[0].answer("lost");
    await settled();
    network.flying = [];
    stop.abort();
    await network.calm();
    t.deepEqual([served[1].call.signal.aborted, server.metrics().serving], [true, 1]);
  }
});

test("a handler that reads its signal leaves no timer, whether it returns, throws or resolves", async (t) => {
  const { network, clock, client, server } = open();
  const signals = [];
  server.serve(textMethod("test/Quick"), (how, { signal }) => {
    signals.push(signal);
    if (how === "throws") throw new Error(how);
    return how === "returns" ? how : Promise.resolve(how);
  });
  for (const how of ["returns", "throws", "resolves"])
    outcomeOf(client.call("s", textMethod("test/Quick"), how));
  await network.calm();
  clock.pass(60_000);
  t.deepEqual(
    signals.map(({ aborted }) => aborted),
    [false, false, false],
  );
});

test("a method that is ended twice does not end its successor", async (t) => {
  const { network, client, served, serve, first } = open();
  first[Symbol.dispose]();
  serve();
  first[Symbol.dispose]();
  outcomeOf(client.call("s", slow, ""));
  await network.calm();
  t.is(served.length, 1);
});

test("exported objects of one service are distinct, and one that has ended serves nothing", async (t) => {
  const { network, client, server } = open();
  const service = {
    fullName: "test.Name",
    methods: { get: { name: "Get", requestType: text, responseType: text } },
  };
  const objects = [..."ab"].map((name) => exportObject(server, "s", service, { get: () => name }));
  objects[0][Symbol.dispose]();
  objects.push(exportObject(server, "s", service, { get: () => "c" }));
  const calls = objects.map(({ reference }) =>
    outcomeOf(followReference(client, service, reference).get("")),
  );
  calls.push(outcomeOf(client.call("s", textMethod(`${objects[0].reference.object}/Release`), "")));
  await network.calm();
  t.deepEqual(
    calls.map(({ value, error }) => value ?? error.remoteCode),
    ["ERR_UNKNOWN_METHOD", "b", "c", "ERR_UNKNOWN_METHOD"],
  );
});

test("anything that is thrown becomes a failure with a code, and with a text of limited length", (t) => {
  for (const thrown of [undefined, null, "text", { code: "" }, { code: 7, message: 7 }])
    t.deepEqual([failureOf(thrown).code, typeof failureOf(thrown).message], ["ERR_INTERNAL", "string"]);
  const { code, message } = failureOf({ code: "x".repeat(5_000), message: "x".repeat(5_000) });
  t.deepEqual([code.length, message.length], [4_096, 4_096]);
});

/** Lets time pass while the network works. */
async function live(network, ms) {
  for (let passed = 0; passed < ms; passed += 50) {
    network.clock.pass(50);
    await network.calm();
  }
}

const losses = {
  "arrives between two rpcs of its server": async ({ network, server, start }) => {
    server[Symbol.dispose]();
    await network.calm();
    start("s");
  },
  "runs when its server crashes": async ({ network, start }) => {
    await network.calm();
    start("s");
  },
  "loses its response": async ({ network, served }) => {
    await network.calm();
    served[0].answer("");
    await settled();
    network.lose({ which: 0 });
  },
};

for (const [how, lose] of Object.entries(losses))
  test(`a call that ${how} fails long before its deadline, and is not repeated`, async (t) => {
    const scene = open();
    let error: Error;
    scene.client.call("s", slow, "").catch((thrown) => (error = thrown));
    await lose(scene);
    await live(scene.network, 1_500);
    t.like(error, { code: "ERR_CALL_TIMEOUT", mayCommit: true });
    t.regex(error.message, /will not answer test\/Slow/);
    t.is(scene.sent(kinds.request), 1);
  });

test("a slow call survives its probes, which become ever rarer", async (t) => {
  const { network, client, served, sent } = open();
  const call = client.call("s", slow, "", { timeoutMs: 60_000 });
  await live(network, 40_000);
  t.is(sent(kinds.probe), 5);
  served[0].answer("done");
  await network.calm();
  t.is(await call, "done");
});

test("a response counts although the answer to a probe has overtaken it", async (t) => {
  const { network, clock, client, served, sent } = open();
  const call = client.call("s", slow, "");
  await network.calm();
  served[0].answer("done");
  await settled();
  const response = network.flying.pop();
  await live(network, 1_000);
  t.is(sent(kinds.unknown), 1);
  clock.pass(100);
  network.flying.push(response);
  await network.calm();
  t.is(await call, "done");
});

test("a time limit that is given as text counts as its number", async (t) => {
  for (const option of ["timeoutMs", "silenceMs"]) {
    const { network, clock, client } = open();
    clock.pass(0.5);
    const call = outcomeOf(client.call("s", slow, "", { [option]: "500" }));
    clock.pass(499);
    await network.calm();
    t.is(call.is, "pending");
    clock.pass(10);
    await network.calm();
    t.is(call.error?.name, "CallTimeoutError");
  }
});
