import type { Channel, Clock } from "@coterie/host";
import test from "ava";
import type { SnapshotAck, SnapshotChunk, SnapshotMessage } from "../../src/gen/log.ts";
import { weighSnapshot } from "../../src/groups/batch.ts";
import { SharedChannel } from "../../src/groups/shared-channel.ts";
import { RateLimit, SnapshotSender } from "../../src/snapshots/sender.ts";

const meta = { index: 7, term: 1, time: 0, configuration: undefined, configurationIndex: 0 };

/** A sender on a clock that jumps to the next timer. The test answers for the follower. */
function scene(
  bytesPerSecond: number,
  answer: (chunk: SnapshotChunk, now: number) => Partial<SnapshotAck> | null,
  through = (channel: Channel<SnapshotMessage>, _clock: Clock) => channel,
) {
  let now = 0;
  const wakes = new Map<() => void, number>();
  const clock: Clock = {
    now: () => now,
    wall: () => 0,
    wake(at, fn) {
      wakes.set(fn, at);
      return () => wakes.delete(fn);
    },
  };
  const sent: { readonly at: number; readonly offset: number; readonly length: number }[] = [];
  const channel = {
    send(_to: string, { body }: SnapshotMessage) {
      const chunk = body!.value as SnapshotChunk;
      if (chunk.data.length > 0) sent.push({ at: now, offset: chunk.offset, length: chunk.data.length });
      const ack = answer(chunk, now);
      const { transfer, pass } = chunk;
      const base = { transfer, pass, offset: 0, done: false, refused: false };
      if (ack) queueMicrotask(() => sender.receive({ ...base, ...ack }));
      return true;
    },
  } as unknown as Channel<SnapshotMessage>;
  const options = {
    windowBytes: 3_000,
    retryMs: 1_000,
    retriesMax: 3,
    rateLimit: new RateLimit(bytesPerSecond),
  };
  const sender = new SnapshotSender(clock, through(channel, clock), "b", 1, options);
  const body = Array.from({ length: 10 }, (_, i) => new Uint8Array(1_000).fill(i));
  const snapshot = {
    meta,
    sum: async () => ({ bytes: 10_000, crc32: 0 }),
    async *read(offset: number) {
      yield* body.slice(offset / 1_000);
    },
  };
  const run = async (): Promise<boolean> => {
    let ended = false;
    const sending = sender
      .send(snapshot, () => 1)
      .finally(() => {
        ended = true;
      });
    for (let steps = 0; !ended; steps++) {
      if (steps > 100_000) throw new Error("The transfer does not end.");
      for (let i = 0; i < 50; i++) await Promise.resolve();
      const next = [...wakes].sort((a, b) => a[1] - b[1])[0];
      if (next === undefined || ended) continue;
      wakes.delete(next[0]);
      now = Math.max(now, next[1]);
      next[0]();
    }
    return sending;
  };
  return { sent, run, sender };
}

const acknowledge = (chunk: SnapshotChunk) => ({
  offset: chunk.offset + chunk.data.length,
  done: chunk.last,
});

test("chunks are sent no faster than the rate limit allows", async (t) => {
  const { sent, run } = scene(2_000, acknowledge);
  t.true(await run());
  t.is(sent.length, 10);
  for (const [i, { at }] of sent.entries()) t.is(at, i * 500);
});

test("two transfers share a rate limit", (t) => {
  const rateLimit = new RateLimit(1_000);
  t.is(rateLimit.reserve(500, 100), 100);
  t.is(rateLimit.reserve(500, 100), 600);
  t.is(rateLimit.reserve(500, 2_000), 2_000, "unused bytes are not added to later ones");
});

test("after a loss, a transfer continues at the last byte that the follower has", async (t) => {
  let lost = 0;
  const { sent, run } = scene(1e9, (chunk) => {
    if (chunk.offset === 4_000 && lost++ === 0) return null;
    return lost === 1 && chunk.offset > 4_000 ? { offset: 4_000 } : acknowledge(chunk);
  });
  t.true(await run());
  const again = sent.findIndex(({ offset }, i) => i > 0 && offset < sent[i - 1]!.offset);
  t.is(sent[again]!.offset, 4_000);
});

test("a transfer to a follower that does not answer fails", async (t) => {
  const { run, sender } = scene(1e9, () => null);
  t.false(await run());
  t.is(sender.refusal, null);
});

test("a transfer to a follower that answers but receives no data fails with a reason", async (t) => {
  const { run, sender } = scene(1e9, ({ data }) => (data.length > 0 ? null : { offset: 0 }));
  t.false(await run());
  t.regex(sender.refusal!, /no data arrives.*recordBytesMax/);
});

test("a transfer that the follower refuses fails with a reason", async (t) => {
  const { run, sender } = scene(1e9, (chunk) =>
    chunk.last ? { refused: true } : { offset: chunk.offset + chunk.data.length },
  );
  t.false(await run());
  t.regex(sender.refusal!, /changed on the way/);
});

for (const isShared of [false, true])
  test(`a chunk waits for room in the outbox of ${isShared ? "many groups" : "one group"}`, async (t) => {
    let [freeAt, dropped, questions] = [10, 0, 0];
    const { sent, run } = scene(1e9, acknowledge, (link, clock) => {
      const drained = () => new Promise((resolve) => clock.wake(freeAt, resolve));
      const send = (to, message) => {
        if (message.body.value.data.length === 0) questions++;
        else if (clock.now() >= freeAt) freeAt = clock.now() + 10;
        else {
          dropped++;
          return false;
        }
        return link.send(to, message);
      };
      if (!isShared) return { send, drained };
      const channel = {
        drained,
        receive() {},
        send: (to, { messages }) => messages.every(({ message }) => send(to, message)),
      };
      return new SharedChannel({ channel, weigh: weighSnapshot, reportsDrops: true }).open("g");
    });
    t.true(await run());
    t.true(dropped >= 10);
    t.deepEqual([sent.length, questions], [10, 1]);
  });

for (const [why, room] of [
  ["are too large", Promise.resolve()],
  ["never get room", new Promise(() => {})],
])
  test(`a transfer whose chunks ${why} fails with a reason`, async (t) => {
    const { run, sender } = scene(1e9, acknowledge, (link) => ({
      send: (to, message) => message.body.value.data.length === 0 && link.send(to, message),
      drained: () => room,
    }));
    t.false(await run());
    t.regex(sender.refusal!, /no data arrives/);
  });
