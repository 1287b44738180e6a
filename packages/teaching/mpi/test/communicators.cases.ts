// Groups made by `split`, operations that overlap, the limits of arguments, and the end of a process.
import { isDeepStrictEqual } from "node:util";
import test from "ava";
import { results, run } from "../simulation/program.ts";
import { max, min, sum } from "../src/index.ts";
import { settingsOf } from "../src/options.ts";

const long = (byte) => new Uint8Array(300_000).fill(byte);
const codeOf = (call) =>
  Promise.try(call).then(
    () => "done",
    ({ code }) => code,
  );

test("every operation of a group uses the group's ranks, also in a group of a group", async (t) => {
  const ends = await results({ size: 5 }, async (comm) => {
    const four = await comm.split(comm.rank > 0 ? "four" : "one", -comm.rank);
    const pair = await four.split(four.rank % 2);
    if (pair.size === 1) return [];
    const other = 1 - pair.rank;
    pair.bsend(comm.rank, other, 1);
    const probed = await pair.probe({ source: other });
    const first = await pair.recv();
    await pair[Symbol.asyncDispose]();
    const { data, source } = await pair.sendrecv(comm.rank, other, { source: other, sendTag: 2, tag: 2 });
    return [pair.rank, probed.source, first.source, source, first.data, data];
  });
  t.deepEqual(ends, [[], [1, 0, 0, 0, 3, 3], [1, 0, 0, 0, 4, 4], [0, 1, 1, 1, 1, 1], [0, 1, 1, 1, 2, 2]]);
});

test("groups with the same members, and collective operations that overlap, keep their messages apart", async (t) => {
  const ends = await results({ size: 3, network: { reorder: 0.2 } }, async (comm, { sleep }) => {
    const groups = [comm, ...(await Promise.all([comm.split(0), comm.split(0)]))];
    groups.push(await groups[1].split(0), await groups[2].split(0));
    const next = (comm.rank + 1) % 3;
    for (const [i, group] of groups.entries()) await group.send(i, next);
    await sleep(comm.rank * 7);
    const overlapping = [0, 1, 2].flatMap((root) => [
      comm.broadcast(comm.rank, root),
      comm.allreduce(10 ** root, sum),
    ]);
    const received = [];
    for (const group of groups.toReversed()) received.push((await group.recv()).data);
    return [received, await Promise.all(overlapping), comm.iprobe()];
  });
  t.deepEqual(ends, Array(3).fill([[4, 3, 2, 1, 0], [0, 3, 1, 30, 2, 300], undefined]));
});

test("a deadlock within a group is found while the other processes work", async (t) => {
  const ends = await run({ size: 3 }, async (comm, { sleep }) => {
    const group = await comm.split(Math.sign(comm.rank), -comm.rank);
    if (comm.rank === 0) return sleep(20_000);
    return comm.rank === 1 ? group.probe() : group.recv();
  });
  t.like(ends, [["returned"], ["threw", { code: "MPI_DEADLOCK" }], ["threw", { code: "MPI_DEADLOCK" }]]);
});

test("data keeps its type, and may be changed once its send is complete", async (t) => {
  const values = () => [
    long(1),
    Uint8Array.of(1, 2, 3).subarray(1),
    Buffer.of(1),
    Float64Array.of(1),
    new DataView(new ArrayBuffer(1)),
    new Map([[1, [2n]]]),
    { set: new Set([new Date(1), /a/g]), error: new RangeError("x"), numbers: [Number.NaN, Int8Array.of(1)] },
    undefined,
  ];
  const ends = await results({ size: 2 }, async (comm) => {
    const received = [];
    for (const [how, to] of [
      ["bsend", 1 - comm.rank],
      ["send", comm.rank],
    ]) {
      for (const value of values()) {
        await comm[how](value, to);
        value?.fill?.(9);
      }
      for (const _ of values()) received.push((await comm.recv({ source: to })).data);
    }
    return received;
  });
  for (const end of ends) t.true(isDeepStrictEqual(end, [...values(), ...values()]));
});

test("tags, ranks, buffers and receives can be used up to their limits, and no further", async (t) => {
  const [outcomes] = await results({ size: 2, options: { bufferBytesMax: 300_000 } }, async (comm) => {
    const alone = await comm.split(comm.rank);
    if (comm.rank === 1) return comm.recv();
    const receive = (length, bytesMax) => comm.sendrecv(new Uint8Array(length), 0, { bytesMax });
    const outcomes = [];
    for (const [expected, ...calls] of [
      [
        "done",
        () => comm.ask("x", 0, 2 ** 31 - 1),
        () => receive(10, 10),
        () => receive(0, 0),
        () => comm.bsend(long(1), 1),
      ],
      ["MPI_BUFFER_FULL", () => alone.bsend(Uint8Array.of(1), 0)],
      ["MPI_TRUNCATED", () => receive(11, 10)],
      [
        "COTERIE_OPTION",
        ...[2 ** 31, -1, 0.5].flatMap((tag) => [
          () => comm.send("x", 0, tag),
          () => comm.bsend("", 0, tag),
          () => comm.probe({ tag }),
        ]),
      ],
      [
        "COTERIE_OPTION",
        ...[1, -1, 0.5].flatMap((rank) => [
          () => alone.bsend("", rank),
          () => alone.recv({ source: rank }),
          () => alone.broadcast(1, rank),
          () => alone.gather(1, rank),
          () => alone.reduce(1, sum, rank),
          () => alone.scatter([1], rank),
        ]),
      ],
      [
        "COTERIE_OPTION",
        () => alone.scatter([1, 2]),
        () => settingsOf("a", { nodes: ["b"] }),
        () => settingsOf("a", { nodes: ["a", "a"] }),
      ],
    ])
      for (const call of calls) if ((await codeOf(call)) !== expected) outcomes.push(`${call}`);
    await comm.ssend("wait", 1, 0, { timeoutMs: 100 }).catch(() => {});
    return outcomes;
  });
  t.deepEqual(outcomes, []);
  t.deepEqual(
    [min, max].map((operator) =>
      operator(Float64Array.of(1, Number.NaN), Float64Array.of(Number.NaN, 1)).join(),
    ),
    ["NaN,NaN", "NaN,NaN"],
  );
});

test("a receive that has its message can no longer be cancelled or time out, and each waiter gets the message", async (t) => {
  const [, outcomes] = await results({ size: 2 }, async (comm, { sleep }) => {
    if (comm.rank === 0) return Promise.all([1, 2].map((byte) => comm.send(long(byte), 1)));
    await comm.probe();
    await sleep(50);
    const request = comm.irecv();
    const states = [request.cancel(), request.test()];
    const messages = await Promise.all([request.wait(), request.wait(), comm.recv({}, { timeoutMs: 0 })]);
    return [...states, request.cancel(), request.test(), ...messages.map(({ data }) => data.at(-1))];
  });
  t.deepEqual(outcomes, [false, false, false, true, 1, 1, 2]);
});

test("each probe waits for its own message, within its own time", async (t) => {
  const [, found] = await results({ size: 2 }, async (comm, { sleep, now }) => {
    if (comm.rank === 0) {
      for (const tag of [9, 2, 9, 1]) await sleep(100).then(() => comm.send("x", 1, tag));
      return;
    }
    const began = now();
    const probing = [1, 2, 2, 3].map((tag) =>
      codeOf(() => comm.probe({ tag }, { timeoutMs: tag === 3 ? 300 : 900 })),
    );
    return Promise.all(
      probing.map(async (outcome) => `${await outcome} ${Math.round((now() - began) / 100)}`),
    );
  });
  t.deepEqual(found, ["done 4", "done 2", "done 2", "MPI_UNFINISHED 3"]);
});

test("a process that ends repeats its completed sends on a lossy network, and fails its other calls", async (t) => {
  for (let seed = 1; seed <= 3; seed++) {
    const ends = await results(
      { size: 2, seed, network: { loss: 0.4 }, options: { deadlockAfterMs: Infinity } },
      async (comm) => {
        const received = [];
        while (comm.rank === 1 && received.length < 8) received.push((await comm.recv()).data);
        if (comm.rank === 1) return received.join("");
        for (let i = 0; i < 8; i++) await comm.send(i, 1);
        comm.bsend(long(1), 0);
        const waiting = [codeOf(() => comm.recv({ tag: 1 })), codeOf(() => comm.probe({ tag: 1 }))];
        await comm[Symbol.asyncDispose]();
        return Promise.all([...waiting, codeOf(() => comm.send("late", 1))]);
      },
    );
    t.deepEqual(ends, [Array(3).fill("COTERIE_STOPPED"), "01234567"]);
  }
});

test("a process that ends gives up a silent receiver after silenceMs", async (t) => {
  const [seconds] = await results(
    { size: 2, network: { loss: 1 }, options: { silenceMs: 3_000 } },
    async (comm, { sleep, now }) => {
      await sleep(5_000);
      const began = now();
      await comm.send("x", 1 - comm.rank);
      await t.throwsAsync(comm[Symbol.asyncDispose](), { code: "MPI_DEADLOCK" });
      return Math.round((now() - began) / 1_000);
    },
  );
  t.is(seconds, 3);
});
