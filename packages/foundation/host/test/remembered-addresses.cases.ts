import { setImmediate as turn } from "node:timers/promises";
import test from "ava";
import { RememberedAddresses, watchPeers } from "../src/remembered-addresses.ts";

/** A clock that the test advances. */
class HandClock {
  time = 0;
  alarms = new Set();
  now = () => this.time;
  wake(at, fn) {
    const alarm = { at, fn };
    this.alarms.add(alarm);
    return () => this.alarms.delete(alarm);
  }
  async pass(ms) {
    this.time += ms;
    for (const alarm of [...this.alarms])
      if (alarm.at <= this.time) {
        this.alarms.delete(alarm);
        alarm.fn();
      }
    await turn();
  }
}

function remember(isDelayed) {
  const clock = new HandClock();
  const remembered = new RememberedAddresses(clock, isDelayed);
  const state = { isAllowed: false };
  void remembered.allowed.then(() => {
    state.isAllowed = true;
  });
  return { clock, remembered, state };
}

test("a node on its own folder uses the stored addresses at once", async (t) => {
  const { clock, state, remembered } = remember(false);
  await turn();
  t.true(state.isAllowed);
  remembered.met();
  t.is(clock.alarms.size, 0);
});

test("a node on a copied folder uses the stored addresses one second after it has met a first peer", async (t) => {
  const { clock, state, remembered } = remember(true);
  await clock.pass(5_000);
  remembered.met();
  await clock.pass(999);
  // Meeting more peers does not prolong the time.
  remembered.met();
  t.false(state.isAllowed);
  await clock.pass(1);
  t.true(state.isAllowed);
  t.is(clock.alarms.size, 0);
});

test("a node on a copied folder that meets no peer uses the stored addresses after ten seconds", async (t) => {
  const { clock, state } = remember(true);
  await clock.pass(9_999);
  t.false(state.isAllowed);
  await clock.pass(1);
  t.true(state.isAllowed);
});

test("a host that is closed leaves no timer", (t) => {
  for (const hasMet of [false, true]) {
    const { clock, remembered } = remember(true);
    if (hasMet) remembered.met();
    remembered[Symbol.dispose]();
    t.is(clock.alarms.size, 0);
  }
});

test("suggested addresses of a copied folder wait, configured ones do not, and the guard knows the configured peers", async (t) => {
  for (const isDelayed of [false, true]) {
    const { clock, remembered } = remember(isDelayed);
    const calls = [];
    const transport = {
      id: "a",
      connect: (peer, address) => calls.push(`connect ${peer} ${address}`),
      disconnect: (peer) => calls.push(`disconnect ${peer}`),
      suggest(peer, address) {
        if (address === "wrong") throw new Error("an invalid address");
        calls.push(`suggest ${peer} ${address}`);
      },
    };
    const told = [];
    watchPeers(
      transport,
      { told: (peer, isPeer = true) => told.push([peer, isPeer]) },
      remembered,
      new Set(),
    );
    transport.connect("a", "own");
    transport.connect("b", "1");
    if (isDelayed) transport.suggest("d", "wrong");
    transport.suggest("c", "2");
    transport.disconnect("b");
    const now = ["connect a own", "connect b 1", "disconnect b"];
    t.deepEqual(told, [
      ["b", true],
      ["b", false],
    ]);
    if (isDelayed) t.deepEqual(calls, now);
    await clock.pass(10_000);
    t.deepEqual(calls.sort(), [...now, "suggest c 2"].sort());
  }
});

test("only the program adds and removes the host's peers", (t) => {
  const [peers, removed] = [new Set(), []];
  const transport = { id: "a", connect() {}, disconnect: (peer) => removed.push(peer) };
  watchPeers(transport, { told() {} }, remember(false).remembered, peers);
  for (const peer of ["a", "b", "c"]) transport.connect(peer, "1");
  for (const peer of ["b", "d"]) transport.connect(peer, "1", { isDiscovered: true });
  t.deepEqual([...peers], ["b", "c"]);
  for (const peer of ["b", "d"]) transport.disconnect(peer, { isDiscovered: true });
  transport.disconnect("c");
  t.deepEqual([[...peers], removed], [["b"], ["d", "c"]]);
});
