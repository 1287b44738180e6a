import { StoppedError, sleep } from "@coterie/host";
import test from "ava";
import { gatewaysOf, never } from "../support/gateways.ts";

const once = { isChange: true, isOnce: true };

/** A client on the first of two gateways. `drain` returns the time that this gateway needs. */
async function start(options = {}, limits?) {
  const written = [];
  const methods = (_, i) => ({
    write: { run: (value) => written.push(value) && sleep(clock, 5).then(() => i) },
    slow: { run: () => i || sleep(clock, 7_000).then(() => i) },
    hang: { run: never },
    poll: { isPoll: true, run: (_, call) => i || never(_, call) },
    stopped: { run: () => i || Promise.reject(new StoppedError()) },
  });
  const { clock, gateways, client, until } = gatewaysOf(methods, { count: 2, limits });
  const one = client(options);
  await until(one.link.call("ping", null));
  const drain = () => {
    const since = clock.now();
    return until(gateways[0].drain(new StoppedError(), 1_000).then(() => clock.now() - since));
  };
  return { ...one, clock, gateways, until, written, drain };
}

for (const isLocal of [false, true])
  test(`a drain fails no write, and moves the polls (local: ${isLocal})`, async (t) => {
    const { link, clock, until, written, drain } = await start({ isLocal });
    const poll = link.call("test.poll", null, { isPoll: true });
    const values = Array.from({ length: 40 }, (_, i) => i);
    const writes = values.map((i) => sleep(clock, i).then(() => link.call("test.write", i, once)));
    await clock.pass(10);
    t.true((await drain()) < 20);
    t.deepEqual(new Set(await until(Promise.all(writes))), new Set([0, 1]));
    t.deepEqual(written, values);
    t.is(await until(poll), 1);
  });

test("a drain runs the writes that wait for the client's rate", async (t) => {
  const { link, until, drain } = await start({}, { callsPerSecond: 10 });
  const writes = Promise.all(Array.from({ length: 100 }, (_, i) => link.call("test.write", i, once)));
  await drain();
  await t.notThrowsAsync(until(writes));
});

test("a write that outlasts the drain may have taken effect", async (t) => {
  const { link, until, drain } = await start();
  const failure = link.call("test.hang", null, once).catch((error) => error);
  t.is(await drain(), 1_000);
  t.true((await until(failure)).mayCommit);
});

test("a drain waits only briefly for an idle client that is frozen", async (t) => {
  const { wire, drain } = await start();
  wire.loses = "calls";
  t.is(await drain(), 250);
});

test("a service that has stopped fails no write of another one", async (t) => {
  const { link, until } = await start();
  const calls = [link.call("test.write", 1, once), link.call("test.stopped", null)];
  t.deepEqual(await until(Promise.all(calls)), [0, 1]);
});

test("a client that always has an unrepeatable write open leaves a node that is behind", async (t) => {
  const { link, clock, gateways, until } = await start();
  const writes = [];
  for (let second = 0; second < 10; second++) {
    writes.push(link.call("test.slow", null, { ...once, timeoutMs: 10_000 }));
    if (second === 1) gateways[0].noteLag(true);
    await clock.pass(1_000);
  }
  t.deepEqual(await until(Promise.all(writes)), [0, 0, 1, 1, 1, 1, 1, 1, 1, 1]);
});

test("a client holds no call back for a move that a long wait prevents", async (t) => {
  const { link, clock, gateways, until } = await start();
  link.call("test.hang", null, { ...once, isPoll: true, timeoutMs: 60_000 }).catch(() => {});
  await clock.pass(10);
  gateways[0].noteLag(true);
  await clock.pass(100);
  t.is(await until(link.call("test.write", 1, { ...once, timeoutMs: 100 })), 0);
});
