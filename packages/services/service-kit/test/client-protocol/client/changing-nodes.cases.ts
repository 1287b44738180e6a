// When a client leaves its node, and when it stays.
import test from "ava";
import { networkOf } from "../support/networks.ts";

const watch = (link) => link.call("test.poll", null, { isPoll: true }).catch(() => {});
const inOrder = (...picks) => ({ pick: () => picks.shift() });

test("a client that only watches leaves each frozen node within three seconds, even if the balancer picks it again", async (t) => {
  const { client, clock, nodes } = networkOf({ count: 3 });
  const link = client(inOrder(0, 0, 0, 0, 1, 0, 1, 0, 2));
  watch(link);
  for (const i of [0, 1]) {
    await clock.pass(5_050);
    nodes[i].isFrozen = true;
    await clock.pass(3_000);
    t.is(link.node, `g${i + 1}`);
  }
  nodes[0].thaw();
  await clock.pass(10);
  t.is(nodes[0].gateway.size, 0);
});

test("a client that starts passes frozen nodes within three seconds", async (t) => {
  const { connected, clock, nodes } = networkOf({ count: 2 });
  nodes[0].isFrozen = true;
  t.is((await connected(inOrder(0, 0, 0, 1))).node, "g1");
  t.true(clock.now() < 3_000);
});

test("a client stays on a long link, and on one that becomes long", async (t) => {
  for (const tripMs of [2, 3_000]) {
    const network = networkOf({ count: 2, tripMs });
    const link = await network.connected();
    watch(link);
    network.path.tripMs = 3_000;
    await network.clock.pass(20_000);
    const { dials } = network;
    await network.clock.pass(60_000);
    t.deepEqual([link.metrics().connections_total, network.dials], [1, dials]);
  }
});

test("a slow handshake is not restarted, even if each call gives up earlier", async (t) => {
  const slow = networkOf({ handshakeMs: 15_000 });
  await slow.connected();
  t.true(slow.clock.now() < 15_200 && slow.dials <= 8, `${slow.dials} attempts`);
  t.is((await networkOf({ handshakeMs: 50_000 }).connected()).node, "g0");
  const { client, clock, track } = networkOf({ handshakeMs: 8_000 });
  const link = client();
  for (let i = 0; i < 20; i++) {
    track(link.call("test.echo", 1, { timeoutMs: 100 }));
    await clock.pass(1_000);
  }
  t.is(link.node, "g0");
});

test("a client whose only node freezes makes few attempts, and continues on its connection", async (t) => {
  const network = networkOf();
  const { clock, nodes, track } = network;
  const link = await network.connected();
  nodes[0].isFrozen = true;
  const call = track(link.call("test.echo", 1, { isOnce: true, timeoutMs: 60_000 }));
  await clock.pass(30_000);
  t.true(network.dials <= 16, `${network.dials} attempts`);
  t.is(link.metrics().connected, 0);
  nodes[0].thaw();
  await clock.pass(100);
  t.deepEqual([call.name, nodes[0].gateway.size], ["done", 1]);
  t.like(link.metrics(), { connected: 1, connections_total: 1, disconnected_seconds: 0 });
});

test("a client that is blocked after a ping reads the answer before it looks for another node", async (t) => {
  const network = networkOf();
  const { clock, nodes } = network;
  let endsAt = 0;
  const blocked = {
    wall: () => 0,
    now: () => clock.now(),
    wake(at, act) {
      let cancel = clock.wake(at, () => (cancel = clock.wake(endsAt, act)));
      return () => cancel();
    },
  };
  watch(await network.connected({ clock: blocked }));
  const [near] = nodes[0].ends;
  near.pause(true);
  await clock.pass(1_500);
  endsAt = clock.now() + 5_000;
  await clock.pass(5_001);
  near.pause(false);
  await clock.pass(5_000);
  t.is(network.dials, 1);
});

for (const way of ["a balancer", "a list of addresses"])
  test(`clients with ${way} spread out after a rolling restart, and no call fails [slow]`, async (t) => {
    const network = networkOf({ count: 3 });
    const { clock, nodes, track } = network;
    const links = Array.from({ length: 30 }, (_, turn) =>
      network.client(way === "a balancer" ? {} : { pick: () => turn++ }),
    );
    const sizes = () => nodes.map(({ gateway }) => gateway.size);
    links.forEach(watch);
    for (const node of nodes) {
      await clock.pass(200);
      node.isDown = true;
      node.gateway.dismiss(new Error("stopping"));
      await clock.pass(1_000);
      node.isDown = false;
    }
    t.is(sizes()[2], 0);
    const calls = [];
    for (let i = 0; i < 40; i++) {
      for (const link of links)
        calls.push(track(link.call("test.wait", 100, { isChange: true, isOnce: true })));
      await clock.pass(310);
    }
    t.true(Math.min(...sizes()) >= 9, String(sizes()));
    t.true(calls.every(({ name }) => name === "done"));
  });

test("clients that cannot move stay, and their node stops asking them", async (t) => {
  const network = networkOf({ count: 2 });
  const { clock, nodes, track } = network;
  const calls = [];
  for (const [ms, options] of [
    [1, { isPinned: true }],
    [20_000, { isOnce: true }],
    [20_000, { isOnce: true, isChange: true, isPoll: true }],
  ]) {
    let turn = 0;
    const link = await network.connected({ pick: () => Number(turn++ > 0 && clock.now() < 19_000) });
    calls.push(track(link.call("test.wait", ms, { ...options, timeoutMs: 30_000 })));
  }
  await network.connected({ pick: () => 0 });
  nodes[0].gateway.spread();
  await clock.pass(600_000);
  const { dials } = network;
  await clock.pass(600_000);
  t.true(dials > 4 && calls.every(({ name }) => name === "done"));
  t.deepEqual([network.dials, nodes[0].gateway.size, nodes[1].gateway.size], [dials, 4, 0]);
});
