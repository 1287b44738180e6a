import { deepEqual, equal, ok } from "node:assert/strict";
import { seededRandom } from "@coterie/host";
import test from "ava";
import { MaekawaCore } from "../src/core/maekawa-core.ts";
import { RicartAgrawalaCore } from "../src/core/ricart-agrawala-core.ts";
import { TokenRingCore } from "../src/core/token-ring-core.ts";
import { CoreNetwork } from "./support/core-network.ts";

const resendIntervalMs = 100;
const idsOf = (n) => Array.from({ length: n }, (_, i) => `n${i + 1}`);

function network(Core, n, seed, options = {}) {
  const nodes = idsOf(n);
  const create = (id, process, stored) =>
    new Core({
      id,
      nodes,
      process,
      resendIntervalMs,
      hopIntervalMs: 5,
      lostAfterMs: 2_000,
      joined: stored?.generation ?? 0,
      ...options,
    });
  return new CoreNetwork(nodes, create, seed);
}

/** On each node, one caller after the other waits for the lock, holds it for a while, or gives up. */
function work(net, random) {
  const wanted = new Set();
  let isOver = false;
  const next = (id) => {
    if (isOver || !net.isUp(id)) return;
    wanted.add(id);
    net.enter(id);
    if (random.float() < 0.3)
      net.later(random.between(0, 100), () => {
        if (net.isUp(id) && wanted.has(id) && !net.inside.has(id)) end(id);
      });
  };
  const end = (id) => {
    wanted.delete(id);
    net.leave(id);
    net.later(random.between(0, 200), () => !wanted.has(id) && next(id));
  };
  net.onEntered = (id) => {
    if (!wanted.has(id)) throw new Error(`${id} got a lock that it does not want`);
    if (net.inside.size > 1) throw new Error(`${[...net.inside]} have the lock`);
    net.later(random.between(0, 20), () => net.inside.has(id) && end(id));
  };
  net.onExpelled = (id) => {
    wanted.delete(id);
    net.later(10, () => next(id));
  };
  for (const id of net.ids) net.later(random.between(0, 50), () => next(id));
  return {
    crash(id) {
      wanted.delete(id);
      net.crash(id);
    },
    restart(id) {
      net.start(id);
      next(id);
    },
    stop() {
      isOver = true;
    },
    wanted,
  };
}

/** Checks that each node gets the lock within a time, and that no node waits once all callers have stopped. */
function checkProgress(net, clients, ms, context) {
  const before = net.entries.length;
  const isServed = () => new Set(net.entries.slice(before)).size === net.ids.length;
  ok(net.run(ms, isServed), `${context}: only ${new Set(net.entries.slice(before))}`);
  clients.stop();
  ok(
    net.run(ms, () => clients.wanted.size === 0),
    `${context}: ${clients.wanted}`,
  );
}

/** Crashes nodes while messages are lost, one after the other. */
function disturb(net, clients, random) {
  Object.assign(net, { loss: 0.1, duplicate: 0.1, delayMsMax: 40 });
  for (let i = 0; i < 4; i++) {
    net.run(random.between(0, 600));
    const id = net.ids[random.between(0, net.ids.length - 1)];
    clients.crash(id);
    net.run(random.between(0, 300));
    clients.restart(id);
  }
  Object.assign(net, { loss: 0, duplicate: 0, delayMsMax: 5 });
}

const byPermission = { "Ricart and Agrawala": RicartAgrawalaCore, Maekawa: MaekawaCore };

for (const [name, Core] of Object.entries(byPermission)) {
  test(`${name}: after lost messages, crashes and callers that give up, each node gets the lock and then all are idle`, (t) => {
    for (let seed = 1; seed <= 30; seed++) {
      const random = seededRandom(seed);
      const net = network(Core, random.between(1, 7), seed);
      const clients = work(net, random);
      disturb(net, clients, random);
      checkProgress(net, clients, 3_000, `seed ${seed}`);
      net.run(1_000);
      equal(net.deadline, Number.POSITIVE_INFINITY, `seed ${seed}`);
    }
    t.pass();
  });

  test(`${name}: a waiting node repeats its request only at nodes that have not replied`, (t) => {
    const net = network(Core, 3, 1);
    net.run(1_000);
    net.crash("n3");
    net.run(1_000);
    const before = net.sent;
    net.enter("n1");
    net.run(20);
    const first = net.sent - before;
    net.run(10 * resendIntervalMs);
    t.is(net.sent - before, first + 10);
    t.deepEqual(net.entries, []);
    net.start("n3");
    t.true(net.run(2 * resendIntervalMs, () => net.inside.has("n1")));
  });

  test(`${name}: requests that were withdrawn leave nothing behind`, (t) => {
    /** The number of messages when each node uses the lock once. */
    const cost = (net) => {
      const before = net.sent;
      for (const id of net.ids) {
        net.enter(id);
        net.run(50);
        deepEqual([...net.inside], [id]);
        net.leave(id);
        net.run(50);
      }
      return net.sent - before;
    };
    const net = network(Core, 4, 1);
    net.run(100);
    const usual = cost(net);
    net.enter("n1");
    net.run(50);
    for (let i = 0; i < 30; i++)
      for (const id of ["n2", "n3", "n4"]) {
        net.enter(id);
        net.run(i);
        net.leave(id);
      }
    net.leave("n1");
    net.run(50);
    t.is(cost(net), usual);
    t.deepEqual(net.entries, [...net.ids, "n1", ...net.ids]);
    t.is(net.deadline, Number.POSITIVE_INFINITY);
  });
}

test("Maekawa: a node returns a grant only if its current request has failed and the arbiter wants the grant back", (t) => {
  const core = new MaekawaCore({ id: "n1", nodes: idsOf(4), process: 1, resendIntervalMs });
  // Its own arbiter grants nothing before the other nodes have confirmed that they hold no earlier grant.
  for (const id of ["n2", "n3", "n4"]) core.receive(id, { kind: { $case: "recalled", value: true } }, 0);
  let request = {};
  const enter = () => {
    core.enter(0);
    request = core.drain().find(({ message }) => message?.kind.$case === "ask").message.kind.value;
  };
  /** Returns the nodes to which a grant is returned. */
  const receive = (from, $case, grant = 0) => {
    core.receive(from, { kind: { $case, value: { ...request, grant } } }, 0);
    return core.drain().flatMap(({ to, message }) => (message?.kind.$case === "yield" ? [to] : []));
  };
  enter();
  t.deepEqual(receive("n2", "failed"), []);
  core.leave(0);
  enter();
  t.deepEqual(receive("n3", "grant", 1), []);
  t.deepEqual(receive("n3", "inquire", 1), []);
  core.leave(0);
  enter();
  t.deepEqual(receive("n3", "grant", 2), []);
  t.deepEqual(receive("n2", "failed"), [], "n3 wanted an earlier grant back");
  t.deepEqual(receive("n3", "inquire", 2), ["n3"]);
  t.deepEqual(receive("n3", "grant", 2), [], "a late message about the returned grant");
  t.deepEqual(receive("n3", "inquire", 2), ["n3"]);
});

test("Ricart and Agrawala: the earliest request is next", (t) => {
  const net = network(RicartAgrawalaCore, 5, 1);
  net.run(100);
  const order = ["n3", "n5", "n1", "n4", "n2"];
  for (const id of order) {
    net.enter(id);
    net.run(20);
  }
  for (const id of order) {
    t.deepEqual([...net.inside], [id]);
    net.leave(id);
    net.run(20);
  }
  t.deepEqual(net.entries, order);
});

for (const [name, Core] of Object.entries(byPermission)) {
  test(`${name}: if no message is lost, nodes that compete for the lock never wait for a repetition`, (t) => {
    for (let seed = 1; seed <= 6; seed++) {
      const net = network(Core, 2 + seed, seed, { resendIntervalMs: 100_000 });
      net.run(1_000);
      const clients = work(net, seededRandom(seed));
      net.run(300);
      checkProgress(net, clients, 3_000, `seed ${seed}`);
    }
    t.pass();
  });

  test(`${name}: nodes that restart let no other node in while the lock is held`, (t) => {
    const net = network(Core, 4, 1);
    net.run(1_000);
    net.enter("n1");
    net.run(50);
    for (const id of ["n2", "n3", "n4"]) net.crash(id);
    for (const id of ["n2", "n3", "n4"]) net.start(id);
    // With Maekawa's algorithm, n4 needs no permission from n1.
    for (const id of ["n4", "n2", "n3"]) {
      net.enter(id);
      net.run(500);
    }
    t.deepEqual([...net.inside], ["n1"]);
    net.leave("n1");
    for (let i = 0; i < 3; i++) {
      t.true(net.run(500, () => net.inside.size === 1));
      net.leave([...net.inside][0]);
    }
    t.deepEqual([...net.entries].sort(), ["n1", "n2", "n3", "n4"]);
  });
}

test("token ring: after lost messages, crashes and callers that give up, each node gets the lock", (t) => {
  for (let seed = 1; seed <= 30; seed++) {
    const random = seededRandom(seed);
    const net = network(TokenRingCore, random.between(1, 6), seed);
    const clients = work(net, random);
    disturb(net, clients, random);
    checkProgress(net, clients, 20_000, `seed ${seed}`);
  }
  t.pass();
});

test("token ring: an idle node passes the token on after hopIntervalMs, and each node confirms it", (t) => {
  const net = network(TokenRingCore, 4, 1);
  net.delayMsMax = 0;
  net.run(10_000);
  const before = net.sent;
  net.run(1_000);
  t.is(net.sent - before, 2 * (1_000 / 5) + 3 * (1_000 / 500), "hops and heartbeats");
});

test("token ring: a node can hold the lock for much longer than lostAfterMs", (t) => {
  const net = network(TokenRingCore, 3, 1);
  net.run(1_000);
  net.enter("n2");
  t.true(net.run(10_000, () => net.inside.has("n2")));
  net.enter("n1");
  net.run(1_000);
  const before = net.sent;
  net.run(20_000);
  t.deepEqual(net.entries, ["n2"]);
  t.is(net.sent - before, 2 * (20_000 / 500), "only the holder's reports");
  net.leave("n2");
  t.true(net.run(100, () => net.inside.has("n1")));
  t.deepEqual(net.expelled, []);
});

test("token ring: two of three nodes replace a lost token after lostAfterMs, and one of three does not", (t) => {
  const net = network(TokenRingCore, 3, 1);
  net.enter("n2");
  t.true(net.run(10_000, () => net.inside.has("n2")));
  net.crash("n2");
  net.enter("n1");
  // The holder has reported within a quarter of this time.
  net.run(1_400);
  t.deepEqual(net.entries, ["n2"]);
  t.true(net.run(2_000, () => net.inside.has("n1")));
  net.crash("n1");
  net.enter("n3");
  net.run(60_000);
  t.deepEqual(net.entries, ["n2", "n1"]);
  net.start("n1");
  t.true(net.run(5_000, () => net.inside.has("n3")));
});

test("token ring: a holder that was disconnected learns that the others have a new token", (t) => {
  const net = network(TokenRingCore, 3, 1);
  net.enter("n1");
  t.true(net.run(10_000, () => net.inside.has("n1")));
  net.cut.add("n1");
  net.enter("n3");
  t.true(net.run(5_000, () => net.inside.has("n3")));
  t.deepEqual(net.expelled, []);
  net.cut.clear();
  net.run(2_000);
  t.deepEqual(net.expelled, ["n1"]);
  t.deepEqual([...net.inside], ["n3"]);
  net.leave("n3");
  net.enter("n1");
  t.true(
    net.run(3_000, () => net.inside.has("n1")),
    "it is part of the new ring",
  );
});
