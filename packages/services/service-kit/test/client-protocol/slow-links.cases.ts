// Large values and overload on a client's connection.
import { ManualClock } from "@coterie/test-support";
import test from "ava";
import { kinds } from "../../src/client-protocol/frames.ts";
import { Wire } from "../../src/client-protocol/wire.ts";
import { networkOf } from "./support/networks.ts";

const long = { timeoutMs: 600_000 };
const transfers = {
  download: (link, bytes, options) => link.call("test.read", bytes, options).then(() => {}),
  upload: (link, bytes, options, id = 0) =>
    link.call("test.write", [id, new Uint8Array(bytes)], { ...options, isChange: true }),
};
const longest = (calls) => Math.max(...calls.map(({ ms }) => ms));
const named = (name, calls) => calls.filter((call) => call.name === name);

/** Makes an urgent call each second until these calls have ended. Returns the longest time that one took. */
async function renewDuring(calls, link, { clock, track }) {
  const renewals = [];
  do {
    renewals.push(track(link.call("test.echo", 1, { isUrgent: true })));
    await clock.pass(1_000);
  } while (calls.some(({ name }) => !name));
  await clock.pass(10_000);
  return longest(renewals);
}

for (const [direction, transfer] of Object.entries(transfers)) {
  for (const [mbits, tripMs, count, bytes] of [
    [0.5, 20, 1, 1_500_000],
    [2, 1_000, 1, 8_000_000],
    [100, 2, 180, 200_000],
    [20, 300, 2, 8_000_000],
  ])
    test(`${direction}s fill ${mbits} Mbit/s at ${tripMs} ms, and renewals overtake them`, async (t) => {
      const network = networkOf({ mbits, tripMs });
      const link = await network.connected();
      const { dials } = network;
      const calls = Array.from({ length: count }, () => network.track(transfer(link, bytes, long)));
      const renewalMs = await renewDuring(calls, link, network);
      const use = (count * bytes) / (125 * mbits) / longest(calls);
      t.true(renewalMs < 2.5 * tripMs + 200 + 600 / mbits, `a renewal took ${renewalMs} ms`);
      t.true(use > 0.75, `${use} of the link was used`);
      t.deepEqual([named("done", calls).length, network.dials], [count, dials]);
    });

  for (const change of [{ mbits: 0.5 }, { tripMs: 800 }])
    test(`${direction}s continue when a fast link changes to ${JSON.stringify(change)}`, async (t) => {
      const network = networkOf({ mbits: 100 });
      const link = await network.connected();
      const call = network.track(transfer(link, 4_000_000, long));
      await network.clock.pass(200);
      Object.assign(network.path, change);
      const ms = await renewDuring([call], link, network);
      t.true(ms < 6_500 && call.ms < 30_000, `a renewal took ${ms} ms, and the call ${call.ms} ms`);
      t.deepEqual([call.name, network.dials], ["done", 1]);
    });

  test(`a slow ${direction} keeps a local connection, which has no pacing`, async (t) => {
    const network = networkOf({ mbits: 0.5 });
    const link = await network.connected({ isLocal: true });
    const call = network.track(transfer(link, 6_000_000, long));
    await renewDuring([call], link, network);
    t.deepEqual([call.name, network.dials], ["done", 1]);
  });

  test(`abandoned ${direction}s free the link`, async (t) => {
    const { connected, track, clock, written } = networkOf({ mbits: 2 });
    const link = await connected();
    for (let i = 0; i < 4; i++) {
      const call = track(transfer(link, 1_000_000, { timeoutMs: 300 }));
      await clock.pass(310);
      t.like(call, { name: "TimeoutError", mayCommit: false });
    }
    t.deepEqual(written, []);
    const next = track(transfer(link, 100_000, { timeoutMs: 1_000 }));
    await clock.pass(1_000);
    t.deepEqual([next.name, link.metrics().connections_total], ["done", 1]);
  });

  test(`a burst of ${direction}s that just meets its deadline is not refused`, async (t) => {
    const { connected, track, clock } = networkOf({ mbits: 10, tripMs: 200 });
    const link = await connected();
    const calls = Array.from({ length: 1_000 }, () => track(transfer(link, 10_000)));
    await clock.pass(10_000);
    t.is(named("done", calls).length, 1_000);
  });
}

for (const [limit, options, perSecond, timeoutMs, call] of [
  ["the uplink", { mbits: 2 }, 10, 3_000, (link, ...rest) => transfers.upload(link, 25_000, ...rest)],
  [
    "the downlink",
    { mbits: 2, tripMs: 200 },
    10,
    3_000,
    (link, wait) => transfers.download(link, 25_000, wait),
  ],
  [
    "the gateway",
    { limits: { callsPerSecond: 20 } },
    20,
    3_000,
    (link, ...rest) => transfers.upload(link, 1, ...rest),
  ],
  [
    "the window of calls",
    { mbits: 2 },
    80,
    10_000,
    (link, ...rest) => transfers.upload(link, 3_000, ...rest),
  ],
])
  test(`five times the capacity of ${limit} is shed after the first miss, and the rest succeeds [slow]`, async (t) => {
    const { connected, track, clock, written } = networkOf(options);
    const link = await connected();
    const [calls, renewals] = [[], []];
    // The first call misses its deadline after 1.25 times its limit.
    for (let tick = 0; tick < 250; tick++) {
      for (let i = 0; i < perSecond / 2; i++) calls.push(track(call(link, { timeoutMs }, calls.length)));
      if (tick % 20 === 0) renewals.push(track(link.call("test.echo", 1, { isUrgent: true })));
      await clock.pass(100);
    }
    await clock.pass(timeoutMs);
    const later = calls.slice(-50 * perSecond);
    const refused = named("BusyError", later);
    t.true(named("done", later).length > 0.9 * 10 * perSecond);
    t.is(named("TimeoutError", later).length, 0);
    if (limit === "the uplink")
      t.true(longest(later) < timeoutMs / 3, "a lasting overload has a short queue");
    t.true(longest(refused) < 800 && longest(renewals) < 800, `${[refused, renewals].map(longest)}`);
    t.true(refused.every(({ mayCommit }) => mayCommit === false));
    t.false(written.some((id) => calls[id].name === "BusyError"));
  });

test("a large acknowledgement outlasts its time limit while it travels, and blocks neither renewals nor other calls", async (t) => {
  const network = networkOf({ mbits: 0.5 });
  const link = await network.connected();
  const calls = [
    network.track(transfers.upload(link, 1_000_000, { isUrgent: true }, "acknowledgement")),
    network.track(transfers.upload(link, 100_000, {}, "write")),
  ];
  t.true((await renewDuring(calls, link, network)) < 1_500);
  t.deepEqual([network.written, calls[0].name], [["write", "acknowledgement"], "done"]);
  t.true(calls[0].ms > 10_000);
});

test("calls keep their order and their bytes, also when the connection ends between two pieces", async (t) => {
  const { connected, track, clock, nodes, written } = networkOf({ mbits: 10 });
  const link = await connected();
  const value = Buffer.from(Uint32Array.from({ length: 100_000 }, (_, i) => i).buffer);
  const writes = [500_000, 1, 70_000, 1].map((bytes, i) =>
    track(transfers.upload(link, bytes, { isOnce: true }, i)),
  );
  const echoes = [{}, { isUrgent: true }].map((options) => track(link.call("test.echo", value, options)));
  await clock.pass(100);
  nodes[0].gateway.dismiss(new Error("cut"));
  await clock.pass(5_000);
  t.deepEqual([written, named("done", writes).length], [[0, 1, 2, 3], 4]);
  t.true(echoes.every((echo) => value.equals(echo.value)));
});

test("a throttled client keeps its uploads, and its renewals pass", async (t) => {
  const network = networkOf({ limits: { bytesPerSecond: 20_000 } });
  const link = await network.connected();
  const calls = Array.from({ length: 30 }, () => network.track(transfers.upload(link, 200_000, long)));
  t.true((await renewDuring(calls.slice(0, 2), link, network)) < 50);
  link[Symbol.dispose]();
  await network.clock.pass(1);
  t.true(calls.filter(({ mayCommit }) => mayCommit === false).length >= 20);
});

test("malformed pieces and receipts are refused", (t) => {
  const piece = (number, whole, kind = kinds.piece) => ({
    kind,
    number,
    timeoutMs: whole,
    value: new Uint8Array(10),
  });
  for (const messages of [
    [piece(1, 101)],
    [piece(1, 15), piece(1, 15)],
    [piece(1, 30), piece(1, 0, kinds.call)],
    [piece(1, 30), piece(2, 30), piece(3, 30)],
    [piece(0, 0, kinds.receipt)],
  ]) {
    const wire = Object.assign(new Wire(new ManualClock(), {}, { bytesMax: 100 }), { isPaced: true });
    for (const message of messages.slice(0, -1)) wire.receive(message);
    t.throws(() => wire.receive(messages.at(-1)), { instanceOf: RangeError });
  }
});
