import test from "ava";
import { Arbiter } from "../src/core/arbiter.ts";
import { Epochs } from "../src/core/epochs.ts";
import { MaekawaCore } from "../src/core/maekawa-core.ts";
import { quorumOf } from "../src/core/quorum.ts";
import { RicartAgrawalaCore } from "../src/core/ricart-agrawala-core.ts";
import { TokenRingCore } from "../src/core/token-ring-core.ts";

/** An arbiter, and a function that says what it has told the nodes since the last call. */
function open(askedBy = []) {
  const told = [];
  const arbiter = new Arbiter(askedBy, (to, { $case, value }) =>
    told.push(`${to} ${$case}${value.grant ? ` ${value.grant}` : ""}`),
  );
  return { arbiter, said: () => told.splice(0) };
}
const request = (node, time, grant = 0) => ({ node, time, epoch: 1, grant });

test("an arbiter grants one request at a time, and asks for the grant back if an earlier request arrives", (t) => {
  const { arbiter, said } = open();
  arbiter.onAsk(request("b", 5));
  t.deepEqual(said(), ["b grant 1"]);
  arbiter.onAsk(request("b", 5));
  t.deepEqual(said(), ["b grant 1"], "a repeated request gets the same grant");
  arbiter.onAsk(request("d", 8));
  t.deepEqual(said(), ["d failed"]);
  arbiter.onAsk(request("d", 8));
  t.deepEqual(said(), ["d failed", "b inquire 1"], "the release may have been lost");
  arbiter.onAsk(request("a", 3));
  t.deepEqual(said(), ["b inquire 1", "d failed"]);
  arbiter.onAsk(request("c", 7));
  t.deepEqual(said(), ["c failed"]);
  arbiter.onYield(request("b", 5, 7));
  t.deepEqual(said(), [], "another grant");
  arbiter.onYield(request("b", 5, 1));
  t.deepEqual(said(), ["a grant 2"]);
  arbiter.onAsk(request("a", 2));
  t.deepEqual(said(), [], "a late message about an earlier request");
  arbiter.onRelease(request("c", 7));
  arbiter.onRelease(request("a", 3));
  t.deepEqual(said(), ["b grant 3"]);
  arbiter.onRelease(request("b", 5));
  t.deepEqual(said(), ["d grant 4"]);
  arbiter.onAsk(request("d", 9));
  t.deepEqual(said(), ["d grant 5"], "the release of the earlier request was lost");
});

test("an arbiter that has restarted grants nothing until all nodes have returned earlier grants", (t) => {
  const { arbiter, said } = open(["b", "c"]);
  arbiter.recall();
  t.deepEqual(said(), ["b recall", "c recall"]);
  arbiter.onAsk(request("b", 5));
  t.deepEqual(said(), ["b failed"]);
  arbiter.onRecalled("b");
  arbiter.recall();
  t.deepEqual(said(), ["c recall"]);
  arbiter.onRecalled("c");
  t.deepEqual(said(), ["b grant 1"]);
});

test("messages from before a restart are recognized", (t) => {
  const epochs = new Epochs();
  const seen = [3, 3, 5, 4, 5, 3].map((epoch) => epochs.observe("a", epoch));
  t.deepEqual(seen, ["same", "same", "new", "old", "same", "old"]);
  t.is(epochs.observe("b", 1), "same");
});

test("a quorum does not depend on the order in which the nodes are listed", (t) => {
  const nodes = ["a", "b", "c", "d", "e"];
  for (const id of nodes) t.deepEqual(quorumOf(id, [...nodes].reverse()), quorumOf(id, nodes));
});

for (const [name, Core] of Object.entries({ RicartAgrawalaCore, MaekawaCore, TokenRingCore }))
  test(`${name}: ignores strangers, unknown messages and early calls`, (t) => {
    const times = { resendIntervalMs: 100, hopIntervalMs: 5, lostAfterMs: 1_000 };
    const core = new Core({ id: "a", nodes: ["a", "b"], epoch: 1, joined: 0, ...times });
    core.advance(0);
    core.drain();
    core.receive("b", { epoch: 1 }, 1);
    for (const from of ["a", "z"])
      for (const kind of [
        { $case: "request", value: request(from, 1) },
        { $case: "ask", value: request(from, 1) },
        { $case: "seek", value: 9 },
      ])
        core.receive(from, { epoch: 1, kind }, 1);
    core.advance(1);
    t.deepEqual(core.drain(), []);
    core.receive("b", { epoch: 2, kind: { $case: "recalled", value: true } }, 1);
    core.drain();
    const late = Core === RicartAgrawalaCore ? "request" : "ask";
    core.receive("b", { epoch: 1, kind: { $case: late, value: request("b", 1) } }, 1);
    t.deepEqual(core.drain(), []);
  });

test("token ring: a single node needs no messages", (t) => {
  const core = new TokenRingCore({
    ...{ id: "a", nodes: ["a"], epoch: 1, joined: 0 },
    ...{ resendIntervalMs: 100, hopIntervalMs: 5, lostAfterMs: 1_000 },
  });
  core.advance(0);
  t.deepEqual(
    core.drain().map(({ type }) => type),
    ["persist"],
  );
  core.stored(1, 1);
  for (let now = 1; now < 50; now += 5) core.advance(now);
  t.deepEqual(core.drain(), []);
  core.enter(50);
  t.deepEqual(core.drain(), [{ type: "entered" }]);
});

const maekawa = (id, epoch) => new MaekawaCore({ id, nodes: ["a", "b"], epoch, resendIntervalMs: 100 });

/** Delivers all messages between two cores. Returns who has entered, and what b has sent. */
function exchange(cores) {
  const [entered, ofB] = [[], []];
  for (let round = 0; round < 10; round++)
    for (const [id, core] of Object.entries(cores))
      for (const { type, to, message } of core.drain()) {
        if (type === "entered") entered.push(id);
        else cores[to].receive(id, message, 0);
        if (type === "send" && id === "b") ofB.push(message);
      }
  return { entered, ofB };
}

const grantsOf = (core) => core.drain().filter(({ message }) => message?.kind.$case === "grant").length;

test("Maekawa: an answer to the recall of an earlier process does not end the recall", (t) => {
  const [a, b] = [maekawa("a", 1), maekawa("b", 1)];
  a.advance(0);
  const [late] = exchange({ a, b }).ofB;
  t.is(late.kind.$case, "recalled");
  const restarted = maekawa("a", 2);
  restarted.receive("b", { epoch: 1, kind: { $case: "ask", value: request("b", 1) } }, 0);
  restarted.receive("b", late, 0);
  t.is(grantsOf(restarted), 0);
  restarted.receive("b", { ...late, arbiterEpoch: 2 }, 0);
  t.is(grantsOf(restarted), 1);
});

test("Maekawa: the return of an earlier process's grant does not end the grant with the same number", (t) => {
  const b = maekawa("b", 1);
  b.enter(0);
  const value = { ...b.drain()[0].message.kind.value, grant: 1 };
  for (const $case of ["grant", "inquire"]) b.receive("a", { epoch: 1, kind: { $case, value } }, 0);
  const late = b.drain().find(({ message }) => message.kind.$case === "yield").message;
  const a = maekawa("a", 2);
  for (const core of [a, b]) core.advance(100);
  t.deepEqual(exchange({ a, b }).entered, ["b"]);
  a.receive("b", late, 100);
  t.is(grantsOf(a), 0);
});
