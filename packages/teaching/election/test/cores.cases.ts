import { deepEqual, equal, ok } from "node:assert/strict";
import { seededRandom } from "@coterie/host";
import test from "ava";
import { BullyCore } from "../src/core/bully-core.ts";
import { LeaderState } from "../src/core/leader-state.ts";
import { RingCore } from "../src/core/ring-core.ts";
import { CoreNetwork } from "./support/core-network.ts";

const times = { answerTimeoutMs: 100, heartbeatIntervalMs: 200, silenceMs: 1_000 };
const algorithms = { bully: BullyCore, ring: RingCore };

function network(Core, ids, seed) {
  return new CoreNetwork(ids, (id) => new Core({ ...times, id, nodes: () => ids }), seed);
}

const idsOf = (n) => Array.from({ length: n }, (_, i) => `n${i + 1}`);
const highest = (ids) => [...ids].sort().at(-1);

/** Running nodes that hear each other. */
function groupsOf(net) {
  return [...Map.groupBy(net.cores.keys(), (id) => net.sides.get(id)).values()];
}

/** The time in which a group of n nodes agrees on a leader, if no message is lost. */
const agreementMs = (n) => times.silenceMs + 4 * (n + 1) * times.answerTimeoutMs;

/** One of these changes: a partition, its end, a crash or a restart. */
function change(net, random) {
  const kind = random.between(0, 3);
  const id = net.ids[random.between(0, net.ids.length - 1)];
  if (kind === 0) net.sides = new Map(net.ids.map((one) => [one, random.between(0, 1)]));
  else if (kind === 1) net.sides = new Map();
  else if (net.cores.has(id)) net.crash(id);
  else net.start(id);
}

for (const [name, Core] of Object.entries(algorithms)) {
  test(`${name}: after crashes, restarts, partitions and lost messages, all nodes that hear each other agree`, (t) => {
    for (let seed = 1; seed <= 24; seed++) {
      const random = seededRandom(seed);
      const net = network(Core, idsOf(random.between(1, 6)), seed);
      for (let i = 0; i < 8; i++) {
        change(net, random);
        if (random.float() < 0.3) {
          net.loss = 0.5;
          net.run(random.between(0, 2_000));
          net.loss = 0;
        }
        net.run(agreementMs(net.ids.length));
        const context = `seed ${seed}, change ${i}: ${JSON.stringify(net.leaders)}`;
        for (const group of groupsOf(net)) {
          const states = group.map((one) => net.cores.get(one).state);
          const [{ leader, term }] = states;
          ok(group.includes(leader), context);
          ok(
            states.every((state) => state.leader === leader && state.term === term),
            context,
          );
          if (Core === BullyCore) equal(leader, highest(group), context);
        }
      }
      for (const events of net.events.values())
        for (const [i, { leader, term }] of events.slice(1).entries())
          ok(term > events[i].term || (term === events[i].term && leader !== events[i].leader));
    }
    t.pass();
  });

  test(`${name}: two nodes that lead after a partition do not compete forever while other nodes are down`, (t) => {
    const net = network(Core, idsOf(6));
    for (const id of ["n2", "n3", "n5", "n6"]) net.crash(id);
    net.sides = new Map([["n1", 1]]);
    net.run(5_000);
    t.deepEqual(net.leaders, { n1: "n1", n4: "n4" });
    net.sides = new Map();
    net.run(2_000);
    t.is(net.leaders.n1, net.leaders.n4);
    t.true(net.cores.get("n1").state.term < 5);
  });

  test(`${name}: a node that is alone follows its lost leader only until silenceMs have passed`, (t) => {
    const ids = idsOf(6);
    const net = network(Core, ids);
    net.run(5_000);
    net.sides = new Map([["n1", 1]]);
    // Each other node is asked in turn, once for the leader's last message and once for the node's own id.
    t.true(net.run(times.silenceMs + 3 * ids.length * times.answerTimeoutMs, () => net.leaders.n1 === "n1"));
  });

  test(`${name}: while the leader is up, nothing changes and only its announcements are sent`, (t) => {
    const net = network(Core, idsOf(4));
    net.run(5_000);
    const events = [...net.events.values()].flat().length;
    const { sent } = net;
    const counted = [...net.cores.values()].reduce((sum, core) => sum + core.sent, 0);
    net.run(10 * times.heartbeatIntervalMs);
    t.is([...net.events.values()].flat().length, events);
    // On the ring, the announcement passes all nodes, and each confirms it.
    const perHeartbeat = Core === BullyCore ? 3 : 4;
    t.is([...net.cores.values()].reduce((sum, core) => sum + core.sent, 0) - counted, 10 * perHeartbeat);
    t.is(net.sent - sent, 10 * perHeartbeat * (Core === BullyCore ? 1 : 2));
  });

  test(`${name}: when the highest node returns, ${Core === BullyCore ? "it takes over" : "the leader stays"}`, (t) => {
    const net = network(Core, idsOf(4));
    net.run(5_000);
    net.crash("n4");
    net.run(agreementMs(4));
    const before = net.events.get("n1").length;
    net.start("n4");
    net.run(agreementMs(4));
    const leader = Core === BullyCore ? "n4" : "n3";
    t.deepEqual(net.leaders, { n1: leader, n2: leader, n3: leader, n4: leader });
    t.is(net.events.get("n1").length - before, Core === BullyCore ? 1 : 0);
  });

  test(`${name}: a follower waits exactly silenceMs for its leader`, (t) => {
    const core = new Core({ ...times, id: "b", nodes: () => ["a", "b", "c"] });
    const kind =
      Core === BullyCore
        ? { $case: "coordinator", value: { term: 5 } }
        : { $case: "lap", value: { number: 1, candidate: "c", term: 5, elected: true, hops: 2 } };
    const announce = (now) => {
      core.receive("c", { kind }, now);
      // On the ring, the next node confirms the message.
      for (const { to, message } of core.drain())
        if (message?.kind.$case === "lap")
          core.receive(to, { kind: { $case: "taken", value: message.kind.value.number } }, now);
    };
    core.advance(0);
    announce(0);
    announce(700);
    for (let now = 800; now < 1_700; now += 10) core.advance(now);
    core.advance(1_699);
    t.is(core.state.leader, "c");
    core.advance(1_700);
    t.is(core.state.leader, null);
    t.deepEqual(
      core.drain().filter(({ type }) => type !== "send"),
      [{ type: "elected", leader: null, term: 5 }],
    );
  });

  test(`${name}: a node that is removed from the list gets no messages, and a new one is told of the leader`, (t) => {
    let ids = ["n1", "n2", "n4"];
    const net = new CoreNetwork(
      ["n1", "n2", "n3", "n4"],
      (id) => new Core({ ...times, id, nodes: () => ids }),
    );
    net.crash("n3");
    net.run(5_000);
    ids = ["n1", "n2", "n3"];
    net.crash("n4");
    net.start("n3");
    net.receivers.clear();
    net.run(5_000);
    t.is(new Set(Object.values(net.leaders)).size, 1);
    t.true(ids.includes(net.leaders.n1));
    t.deepEqual([...net.receivers].sort(), ids);
  });
}

test("all nodes that hear of the same leaders follow the same one, in any order", (t) => {
  const random = seededRandom(1);
  for (let i = 0; i < 50; i++) {
    const state = new LeaderState();
    let best = { leader: null, term: 0 };
    for (let k = 0; k < 6; k++) {
      const next = { leader: "abc"[random.between(0, 2)], term: random.between(0, 3) };
      const isBetter =
        next.term > best.term ||
        (next.term === best.term && (best.leader === null || next.leader >= best.leader));
      const isChange = isBetter && (next.term !== best.term || next.leader !== best.leader);
      equal(state.follow(next.leader, next.term), isBetter);
      if (isBetter) best = next;
      deepEqual([state.leader, state.term], [best.leader, best.term]);
      deepEqual(state.takeChange(), isChange ? [{ type: "elected", ...best }] : []);
      deepEqual(state.takeChange(), []);
    }
    state.clearLeader();
    state.clearLeader();
    deepEqual(
      state.takeChange(),
      best.leader === null ? [] : [{ type: "elected", leader: null, term: best.term }],
    );
    ok(!state.follow("z", best.term - 1));
    ok(state.follow("a", best.term), "without a leader, any leader of this term is followed");
  }
  t.pass();
});
