import type { Clock } from "@coterie/host";
import test from "ava";
import { op } from "../src/core/codes.ts";
import type { ClientWrite, Result } from "../src/core/commands.ts";
import { batchBytesMax, batchWrites } from "../src/node/write-batcher.ts";

const written = (session: bigint, bytes = 10): ClientWrite => ({
  session,
  connection: "1/1/1",
  who: [],
  now: 0,
  operations: [[op.delete, new Uint8Array(bytes)]],
});

/** A log that replies to each write with its session id, and a clock whose turn the test ends. */
function log() {
  const sizes: number[] = [];
  const turn: (() => void)[] = [];
  const clock: Clock = {
    now: () => 0,
    wall: () => 0,
    wake(_at, fn) {
      turn.push(fn);
      return () => {};
    },
  };
  const answer = ({ session }: ClientWrite): Result => ({
    replies: [[0, Number(session), new Uint8Array(0)]],
  });
  const log = { fails: false };
  const propose = batchWrites(clock, async (command) => {
    if (log.fails || command.type !== "writes") throw new Error("no majority");
    sizes.push(command.writings.length);
    return { replies: [], results: command.writings.map(answer) };
  });
  const write = async (...all: readonly ClientWrite[]): Promise<(number | string)[]> => {
    const results = all.map((one) => propose(one, 1_000));
    for (const fn of turn.splice(0)) fn();
    const settled = await Promise.allSettled(results);
    return settled.map((one) => (one.status === "fulfilled" ? one.value.replies[0]![1] : one.reason.message));
  };
  return { write, log, sizes };
}

test("concurrent writes share an entry, and each client gets its own reply", async (t) => {
  const { write, log: state, sizes } = log();
  t.deepEqual(await write(written(1n), written(2n), written(3n)), [1, 2, 3]);
  t.deepEqual(await write(written(4n)), [4]);
  t.deepEqual(sizes, [3, 1]);
  state.fails = true;
  t.deepEqual(await write(written(1n), written(2n)), ["no majority", "no majority"]);
});

test("entries are limited in size, and the writes of one client are never split", async (t) => {
  const { write, sizes } = log();
  const half = batchBytesMax / 2;
  const all = [written(1n, half), written(2n, half), written(3n, 4 * half), written(4n), written(5n)];
  t.deepEqual(await write(...all), [1, 2, 3, 4, 5]);
  t.deepEqual(sizes, [1, 1, 1, 2]);
});

test("an entry has at most 1,000 operations, waits as long as its most patient client, and delays no later one", async (t) => {
  const entries: string[] = [];
  const clock = {
    now: () => 0,
    wake: (_at: number, act: () => void) => queueMicrotask(act),
  } as unknown as Clock;
  const write = batchWrites(clock, (command, timeoutMs) => {
    if (command.type === "writes") entries.push(`${command.writings.length} ${timeoutMs}`);
    return new Promise(() => {});
  });
  const operations = Array(200).fill(written(1n).operations[0]);
  for (const timeoutMs of [1, 9, 2, 3, 4, 5]) void write({ ...written(1n), operations }, timeoutMs);
  await new Promise(setImmediate);
  t.deepEqual(entries, ["5 9", "1 5"]);
});
