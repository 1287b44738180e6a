// Members get a snapshot in chunks, and followers of the log get it as a stream.
import { World } from "@coterie/simulation";
import { createStreams } from "@coterie/transport";
import test from "ava";
import { SnapshotMessage } from "../../src/gen/log.ts";
import { linksOf } from "../../src/links.ts";
import { SnapshotReceiver } from "../../src/snapshots/receiver.ts";
import { RateLimit, SnapshotSender } from "../../src/snapshots/sender.ts";
import { RunningSum } from "../../src/snapshots/sum.ts";

const MiB = 2 ** 20;
const meta = { index: 7, term: 1, time: 0, configuration: undefined, configurationIndex: 0 };

/** Each returns a function that moves the bytes of `read` from the other node to `write`, or the other way. */
const kinds = {
  stream(host, { read, write, options }) {
    const streams = createStreams(host, options);
    streams.offer("state", read);
    return async () => {
      for await (const piece of streams.fetch("n2", "state")) await write(piece);
    };
  },
  snapshot({ transport, clock }, { read, write, sum }) {
    const channel = transport.open("snapshots", SnapshotMessage, { lane: "bulk" });
    const limits = { windowBytes: MiB, retryMs: 1_000, retriesMax: 10, rateLimit: new RateLimit(Infinity) };
    const receiver = new SnapshotReceiver({
      channel,
      term: () => 1,
      now: () => clock.now(),
      isNeeded: () => true,
      begin: async () => ({ write, async commit() {}, async abort() {} }),
      install() {},
    });
    let sender: SnapshotSender;
    channel.receive((from, { body }) =>
      body.$case === "ack" ? sender.receive(body.value) : void receiver.receive(from, body.value),
    );
    return () => {
      sender = new SnapshotSender(clock, channel, "n2", 1, { ...limits, links: linksOf(transport) });
      return sender.send({ meta, sum: async () => sum, read }, () => 1);
    };
  },
};

/** Returns the most MiB by which the source was ahead of the disk in the last transfer. The round trip is 60 ms. */
async function lead(
  t,
  kind,
  { mib, mbit = 1_000, pieceBytes = 65_536, diskMs = () => 0, times = 1, options },
) {
  const piece = new Uint8Array(pieceBytes);
  const sum = new RunningSum();
  while (sum.bytes < mib * MiB) sum.add(piece);
  let [opened, written, most] = [0, 0, 0];
  async function* read(offset) {
    opened++;
    for (let at = offset; at < sum.bytes; at += pieceBytes) {
      most = Math.max(most, at - written);
      yield piece;
    }
  }
  const start = (host) => {
    const write = async ({ length }) => {
      const ms = (diskMs(written / MiB) * length) / pieceBytes;
      if (ms > 0) await new Promise((resolve) => host.clock.wake(host.clock.now() + ms, resolve));
      written += length;
    };
    return { transfer: kinds[kind](host, { read, write, sum, options }) };
  };
  const network = { delay: { minMs: 30, meanMs: 0.1 }, bytesPerMs: 125 * mbit, openingRoundTrips: 4 };
  const world = new World({ seed: 1, nodes: 2, network, start });
  for (let i = 0; i < times; i++) {
    [opened, written, most] = [0, 0, 0];
    await world.call("n1", ({ transfer }) => transfer());
    t.deepEqual({ opened, written }, { opened: 1, written: sum.bytes });
  }
  return most / MiB;
}

for (const kind of Object.keys(kinds)) {
  test(`the window of a ${kind} grows on a long link, also after an earlier transfer`, async (t) => {
    const mib = await lead(t, kind, { mib: 14, times: 2 });
    t.true(mib > 2.3 && mib < 4.1);
  });

  test(`the window of a ${kind} does not grow on a thin link [slow]`, async (t) => {
    t.true((await lead(t, kind, { mib: 3, mbit: 20 })) < 1.1);
  });

  test(`the window of a ${kind} does not grow for a slow disk [slow]`, async (t) => {
    t.true((await lead(t, kind, { mib: 3, diskMs: () => 20 })) < 1.1);
  });

  test(`a ${kind} with a large window is not interrupted if the disk becomes slow [slow]`, async (t) => {
    const mib = await lead(t, kind, { mib: 22, diskMs: (at) => (at > 14 ? 250 : 0) });
    t.true(mib > 3 && mib < 4.1);
  });
}

test("an explicit window of a stream does not grow [slow]", async (t) => {
  t.is(await lead(t, "stream", { mib: 8, options: { windowBytes: MiB } }), 1);
});

test("a snapshot has fewer unacknowledged chunks than the follower can hold", async (t) => {
  const mib = await lead(t, "snapshot", {
    mib: 0.1,
    pieceBytes: 256,
    diskMs: (at) => (at === 0 ? 3_000 : 0),
  });
  t.true((mib * MiB) / 256 < 256);
});
