import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { createTestLog } from "../../src/testing/test-log.ts";

const counter = stateMachine({
  initial: { total: 0 },
  apply: (state, { add }: { add: number }) => (state.total += add),
  query: (state, _: null) => state.total,
});

test("a log with one member in memory works like any other", async (t) => {
  await using log = await createTestLog(counter);
  t.is(await log.propose({ add: 2 }), 2);
  const session = await log.openSession();
  t.is(await session.propose({ add: 3 }), 5);
  t.is(await session.retry(session.sequence, { add: 3 }), 5);
  t.is(await log.read(null), 5);
  await log.barrier();
  t.is(log.status().appliedIndex, log.status().commitIndex);
  const tooLarge = stateMachine({
    initial: { all: "" },
    apply: (state, text: string) => (state.all += text),
  });
  await using other = await createTestLog(tooLarge);
  await t.throwsAsync(other.propose("x".repeat(2_000_000)), { code: "LOG_COMMAND_TOO_LARGE" });
});

test("a closed log rejects all calls without effect", async (t) => {
  const log = await createTestLog(counter);
  await log[Symbol.asyncDispose]();
  const { mayCommit } = (await t.throwsAsync(log.propose({ add: 1 }), { code: "LOG_STOPPED" })) as never;
  t.false(mayCommit);
});

test("the entries of a quiet log do not keep a busy log's commands in memory", async (t) => {
  const same = { encode: (bytes: Uint8Array) => bytes, decode: (bytes: Uint8Array) => bytes };
  const open = (buffers: Set<ArrayBufferLike>) =>
    createTestLog({
      commands: same,
      results: same,
      apply(command: Uint8Array) {
        buffers.add(command.buffer);
        return new Uint8Array();
      },
      snapshot: () => [],
      restore() {},
    });
  const held = new Set<ArrayBufferLike>();
  await using quiet = await open(held);
  await using busy = await open(new Set());
  for (let i = 0; i < 20; i++) {
    await quiet.propose(new Uint8Array(100));
    await Promise.all(Array.from({ length: 10 }, () => busy.propose(new Uint8Array(1_000))));
  }
  t.true([...held].reduce((sum, { byteLength }) => sum + byteLength, 0) <= 2 * 20 * 101);
});
