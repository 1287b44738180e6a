import test from "ava";
import { Arbiter } from "../src/core/arbiter.ts";
import { MaekawaCore } from "../src/core/maekawa-core.ts";
import { Peers } from "../src/core/peers.ts";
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
const request = (node, time, grant = 0) => ({ node, time, process: 1, grant });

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

test("a quorum does not depend on the order in which the nodes are listed", (t) => {
  const nodes = ["a", "b", "c", "d", "e"];
  for (const id of nodes) t.deepEqual(quorumOf(id, [...nodes].reverse()), quorumOf(id, nodes));
});

for (const [name, Core] of Object.entries({ RicartAgrawalaCore, MaekawaCore, TokenRingCore }))
  test(`${name}: ignores strangers, unknown messages and early calls`, (t) => {
    const times = { resendIntervalMs: 100, hopIntervalMs: 5, lostAfterMs: 1_000 };
    const core = new Core({ id: "a", nodes: ["a", "b"], process: 1, joined: 0, ...times });
    core.advance(0);
    core.drain();
    core.receive("b", {}, 1);
    for (const from of ["a", "z"])
      for (const kind of [
        { $case: "request", value: request(from, 1) },
        { $case: "ask", value: request(from, 1) },
        { $case: "seek", value: 9 },
      ])
        core.receive(from, { kind }, 1);
    core.advance(1);
    t.deepEqual(core.drain(), []);
  });

test("token ring: a single node needs no messages", (t) => {
  const core = new TokenRingCore({
    ...{ id: "a", nodes: ["a"], process: 1, joined: 0 },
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

const maekawa = (id, process) => {
  const options = { id, nodes: ["a", "b"], process, resendIntervalMs: 100, settings: 1 };
  return new Peers(options, new MaekawaCore(options));
};

/** Delivers all messages between two cores. Returns who has entered, and what b has sent. */
function exchange(cores, now) {
  const [entered, ofB] = [[], []];
  for (let round = 0; round < 10; round++)
    for (const [id, core] of Object.entries(cores)) {
      core.advance(now);
      for (const { type, to, message } of core.drain()) {
        if (type === "entered") entered.push(id);
        else cores[to].receive(id, message, now);
        if (type === "send" && id === "b") ofB.push(message);
      }
    }
  return { entered, ofB };
}

test("late messages to or from an earlier process have no effect, whichever id is greater", (t) => {
  for (const restarted of ["a", "b"])
    for (const process of [1, 9]) {
      const cores = { a: maekawa("a", 5), b: maekawa("b", 5) };
      cores.b.enter(0);
      const { entered, ofB: late } = exchange(cores, 0);
      t.deepEqual(entered, ["b"]);
      cores.b.leave(0);
      late.push(...exchange(cores, 0).ofB);
      cores[restarted] = maekawa(restarted, process);
      cores.b.enter(100);
      t.deepEqual(exchange(cores, 100).entered, ["b"]);
      cores.a.enter(100);
      for (const message of late) cores.a.receive("b", message, 100);
      t.deepEqual(exchange(cores, 200).entered, []);
      cores.b.leave(200);
      t.deepEqual(exchange(cores, 300).entered, ["a"]);
    }
});
