import test from "ava";
import { results, run } from "../../simulation/program.ts";
import type { Communicator } from "../../src/index.ts";

const other = (comm: Communicator): number => 1 - comm.rank;
const long = new Uint8Array(100_000);

async function deadlock(size: number, program: (comm: Communicator) => unknown): Promise<string[]> {
  const ends = await run({ size }, program);
  return ends.map((end) => (end?.[0] === "threw" ? end[1].message : "returned"));
}

test("both receive first: both get the cycle, although the process that finds it ends", async (t) => {
  const messages = await deadlock(2, async (comm) => {
    await using _ = comm;
    await comm.recv({ source: other(comm), tag: 5 });
    await comm.send("never", other(comm), 5);
  });
  const [a, b] = ["0 waits for 1 (for a message with tag 5)", "1 waits for 0 (for a message with tag 5)"];
  t.deepEqual(messages, [`This would wait forever: ${a}, ${b}.`, `This would wait forever: ${b}, ${a}.`]);
});

test("both send first: this works for short messages, but not for long or synchronous ones", async (t) => {
  const exchange = (data: unknown, how: "send" | "ssend") => async (comm: Communicator) => {
    await comm[how](data, other(comm));
    await comm.recv();
  };
  t.deepEqual(await deadlock(2, exchange("short", "send")), ["returned", "returned"]);
  for (const message of await deadlock(2, exchange(long, "send"))) t.regex(message, /waits for/);
  for (const message of await deadlock(2, exchange("short", "ssend"))) t.regex(message, /waits for/);
  const cured = (comm: Communicator) => comm.sendrecv(long, other(comm));
  t.deepEqual(await deadlock(2, cured), ["returned", "returned"]);
});

test("a ring of synchronous sends, receives in another order, and collective operations in another order", async (t) => {
  const ring = (comm: Communicator) => comm.ssend("x", (comm.rank + 1) % comm.size);
  t.regex(
    (await deadlock(4, ring))[2]!,
    /2 waits for 3 .*, 3 waits for 0 .*, 0 waits for 1 .*, 1 waits for 2/,
  );
  const crossed = async (comm: Communicator) => {
    for (const tag of [1, 2])
      if (comm.rank === 0) await comm.ssend("x", 1, tag);
      else await comm.recv({ source: 0, tag: 3 - tag });
  };
  t.regex((await deadlock(2, crossed))[0]!, /0 waits for 1 .*, 1 waits for 0/);
  const disorder = async (comm: Communicator) => {
    if (comm.rank === 0) await comm.barrier();
    await comm.gather(1);
    if (comm.rank !== 0) await comm.barrier();
  };
  t.regex((await deadlock(2, disorder))[0]!, /its part of a barrier/);
});

test("a process that works for long is not a deadlock, nor is one that waits for it", async (t) => {
  const received = await results({ size: 3 }, async (comm, { sleep }) => {
    if (comm.rank === 2) {
      await sleep(20_000);
      return comm.send("done", 1);
    }
    if (comm.rank === 1) return comm.send((await comm.recv({ source: 2 })).data, 0);
    return (await comm.recv()).data;
  });
  t.is(received[0], "done");
});

test("a process that has ended is not waited for", async (t) => {
  const ends = await run({ size: 2 }, async (comm) => {
    if (comm.rank === 1) return comm[Symbol.asyncDispose]();
    await comm.recv({ source: 1 });
  });
  t.regex(String(ends[0]![1]), /0 waits for 1 .*, which has ended/);
});

test("a process that ends waits until its long buffered message is received, unless that is a deadlock", async (t) => {
  const lengths = await results({ size: 2 }, async (comm, { sleep }) => {
    await using _ = comm;
    if (comm.rank === 1) return comm.bsend(long, 0);
    await sleep(30_000);
    return (await comm.recv<Uint8Array>()).data.length;
  });
  t.deepEqual(lengths, [long.length, undefined]);
  const neverReceived = async (comm: Communicator) => {
    comm.bsend(long, other(comm));
    await comm[Symbol.asyncDispose]();
  };
  t.deepEqual(await deadlock(2, neverReceived), ["returned", "returned"]);
});

test("a process that has ended does not hide a deadlock of the others", async (t) => {
  const messages = await deadlock(3, (comm) => (comm.rank === 2 ? comm[Symbol.asyncDispose]() : comm.recv()));
  t.regex(messages[0]!, /0 waits for 1 .*, 1 waits for 0/);
});
