import { DivergedError, serveGroup } from "@coterie/log-engine";
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { z } from "zod";
import { serveClients } from "../../src/clients/server/index.ts";
import { connectSimulated, simulatedListener } from "../../src/clients/simulation.ts";
import { secretOf, take } from "../support/bank.ts";

const voters = ["n1", "n2", "n3"];

/** Three nodes with a plain group behind methods, and a service. Each client has its own host, and begins at n1. */
async function counters(clients = ["n4"]) {
  /** The nodes on which the methods have run. */
  const runs = [];
  const counterOn = (id) =>
    stateMachine({
      initial: { total: 0, flaw: "" },
      apply(state, { add = 0, flawed = [] }, _at, emit) {
        if (flawed.includes(id)) state.flaw += id;
        if (add > 0) emit(add);
        state.total += add;
        return state.total;
      },
      query: (state) => state.total,
    });
  const start = async (host) => {
    if (clients.includes(host.id)) return connectSimulated(host, { nodes: voters, token: secretOf("a") });
    const options = (group) => ({ group, voters, stateMachine: counterOn(host.id) });
    const plain = await createRaft(host, options("plain"));
    const service = await serveGroup(host, { ...options("service"), log: createRaft });
    const method = (run, flags = {}) => ({
      input: z.any(),
      run: (input, { wait }) => runs.push(host.id) && run(input, wait),
      ...flags,
    });
    const add = (add, wait) => plain.propose({ add }, wait);
    const methods = {
      add: method(add, { isAtomic: true }),
      addInSteps: method(add),
      total: method((_, wait) => plain.read(null, wait), { isRepeatable: true }),
      slow: method((ms) => new Promise((end) => host.clock.wake(host.clock.now() + ms, () => end(host.id)))),
      node: { input: z.any(), run: () => host.id },
    };
    await serveClients(host, {
      listen: simulatedListener,
      tokens: [{ name: "a", secret: secretOf("a"), scopes: ["service:write", ...Object.keys(methods)] }],
      groups: [{ group: service, command: z.any(), query: z.any() }],
      methods,
    });
    return { plain, service, members: { plain, service: service.member } };
  };
  const world = new World({ seed: 1, nodes: [...voters, ...clients], start });
  await world.runFor(3_000);
  const call = (method, input = null, id = "n4") =>
    world.call(id, (client) => client.call(method, input)).catch((error) => error);
  for (const id of clients) await call("node", null, id);
  /** A member fetches the majority's state a few times before it stays diverged. */
  const diverge = async (group, flawed) => {
    while (!flawed.every((id) => world.node(id).members[group].status().isDiverged)) {
      await world.call("n3", (node) => node[group].propose({ flawed }));
      await world.runFor(4_000);
    }
  };
  const service = (use) => world.call("n4", (client) => use(client.group("service"))).catch((error) => error);
  return { world, runs, call, diverge, service };
}

for (const [method, result] of [
  ["add", 5],
  ["total", 0],
])
  test(`a client leaves a diverged node, and repeats the method ${method} on another`, async (t) => {
    const { world, runs, call, diverge } = await counters();
    await diverge("plain", ["n1"]);
    t.is(await call(method, 5), result);
    await world.runFor(30_000);
    t.is(await call("total"), result);
    t.deepEqual([runs.length, runs.lastIndexOf("n1")], [3, 0]);
  });

test("a method that may have had an effect on a diverged node fails, and the next call goes elsewhere", async (t) => {
  const { runs, call, diverge } = await counters();
  await diverge("plain", ["n1"]);
  const error = await call("addInSteps", 5);
  t.true(error instanceof DivergedError && error.mayCommit);
  t.is(await call("addInSteps", 1), 1);
  t.deepEqual([runs.length, runs.lastIndexOf("n1")], [2, 0]);
});

test("a client's other calls end on the diverged node before it leaves", async (t) => {
  const { world, diverge } = await counters();
  await diverge("plain", ["n1"]);
  const both = (client) => Promise.all([client.call("slow", 6_000), client.call("add", 5)]);
  t.deepEqual(await world.call("n4", both), ["n1", 5]);
});

test("the other clients of a diverged node leave it too, and are not sent back to it", async (t) => {
  const clients = Array.from({ length: 10 }, (_, i) => `n${4 + i}`);
  const { world, runs, call, diverge } = await counters(clients);
  await diverge("plain", ["n1"]);
  await call("add", 1);
  for (let round = 0; round < 4; round++) {
    await world.runFor(10_000);
    for (const id of clients) await call("addInSteps", 1, id);
  }
  t.deepEqual([await call("total"), runs.lastIndexOf("n1")], [41, 0]);
});

test("if all nodes have diverged, a client learns the way out, stays, and still uses other groups", async (t) => {
  const { world, runs, call, diverge, service } = await counters();
  await diverge("plain", voters);
  for (let i = 1; i <= 20; i++) {
    const error = await call("add", 5);
    t.true(error instanceof DivergedError && !error.mayCommit && /chooseState/.test(error.message));
    t.is(await service((group) => group.propose({ add: 1 })), i);
  }
  t.deepEqual([runs.length, new Set(runs.slice(2)).size], [22, 1]);
  for (let i = 0; i < 8; i++) {
    await world.runFor(5_000);
    await call("add", 5);
  }
  t.is(new Set(runs.slice(2)).size, 1);
  await world.call("n1", ({ plain }) => plain.chooseState());
  await world.runFor(4_000);
  t.is(await call("add", 5), 5);
});

test("a service's calls and feed pass over a diverged member", async (t) => {
  const { diverge, service } = await counters();
  await diverge("service", ["n1"]);
  t.is(await service((group) => group.propose({ add: 2 })), 2);
  t.is(await service((group) => group.read(null)), 2);
  t.like(await service((group) => take(group.changes(), 1)), [{ event: 2 }]);
});

test("if all members of a service have diverged, its calls name the way out, and its feed waits for it", async (t) => {
  const { world, call, diverge, service } = await counters();
  await diverge("service", voters);
  const events = [];
  await service((group) => void take(group.changes(), 1).then((taken) => events.push(...taken)));
  const node = await call("node");
  for (const use of [(group) => group.propose({ add: 1 }), (group) => group.read(null)]) {
    const error = await service(use);
    t.true(error instanceof DivergedError && !error.mayCommit && /chooseState/.test(error.message));
  }
  t.is(await call("node"), node);
  const silence = await service((group) => take(group.changes({ timeoutMs: 4_000 }), 1));
  t.regex(silence.message, /chooseState/);
  await world.call("n1", ({ service }) => service.member.chooseState());
  t.is(await service((group) => group.propose({ add: 2 })), 2);
  await world.runFor(4_000);
  t.like(events, [{ event: 2 }]);
});
