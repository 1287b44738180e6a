import test from "ava";
import { results } from "../simulation/program.ts";
import { max, min, product, sum } from "../src/index.ts";

const sizes = [1, 2, 3, 4, 5, 7, 8];
const join = (lower: string, upper: string): string => lower + upper;
const letter = (rank: number): string => String.fromCharCode(97 + rank);

test("collective operations return the defined results for any size and root [slow]", async (t) => {
  for (const size of sizes)
    for (const root of new Set([0, size - 1, size >> 1])) {
      const all = Array.from({ length: size }, (_, rank) => letter(rank));
      const whole = all.join("");
      const ends = await results({ size }, async (comm) => {
        const mine = letter(comm.rank);
        const isRoot = comm.rank === root;
        return [
          await comm.broadcast(isRoot ? "all" : undefined, root),
          await comm.scatter(isRoot ? all : undefined, root),
          await comm.gather(mine, root),
          await comm.allgather(mine),
          await comm.reduce(mine, join, root),
          await comm.allreduce(mine, join),
          await comm.scan(mine, join),
        ];
      });
      for (const [rank, end] of ends.entries()) {
        const atRoot = <T>(value: T): T | undefined => (rank === root ? value : undefined);
        t.deepEqual(
          end,
          ["all", letter(rank), atRoot(all), all, atRoot(whole), whole, whole.slice(0, rank + 1)],
          `process ${rank} of ${size}, root ${root}`,
        );
      }
    }
});

test("long bytes are broadcast in parts", async (t) => {
  const data = Uint8Array.from({ length: 1_000_003 }, (_, i) => (i * 31) % 251);
  for (const size of [3, 5]) {
    const ends = await results({ size }, (comm) => comm.broadcast(comm.rank === 1 ? data : undefined, 1));
    for (const end of ends) t.true(Buffer.compare(end as Uint8Array, data) === 0);
  }
});

test("no process leaves a barrier before all have entered it", async (t) => {
  for (const size of sizes) {
    const arrived: number[] = [];
    const seen = await results({ size }, async (comm, { sleep }) => {
      await sleep(comm.rank * 10);
      arrived.push(comm.rank);
      await comm.barrier();
      return arrived.length;
    });
    t.deepEqual(seen, Array(size).fill(size));
  }
});

test("split creates separate groups, whose messages do not mix", async (t) => {
  const ends = await results({ size: 5 }, async (comm) => {
    const half = await comm.split(comm.rank % 2, -comm.rank);
    await comm.send("outside", comm.rank);
    const sum = await half.allreduce([comm.rank], (a, b) => [...a, ...b]);
    return [half.rank, half.size, sum, (await comm.recv()).data];
  });
  t.deepEqual(ends[4], [0, 3, [4, 2, 0], "outside"]);
  t.deepEqual(ends[1], [1, 2, [3, 1], "outside"]);
});

test("typed arrays keep their type, have their own buffer, and are combined element by element", async (t) => {
  const arrays = [
    new Float64Array([0.5, 2, 3]),
    new Float64Array([9, 1, 2]).subarray(1),
    new Int32Array([-7]),
    new Uint8ClampedArray([1, 2, 3, 4, 5]),
    new BigInt64Array([-1n]),
    new Float32Array(0),
  ];
  const [, received] = await results({ size: 2 }, async (comm) => {
    if (comm.rank === 0) for (const array of arrays) await comm.send(array, 1);
    const messages: unknown[] = [];
    while (comm.rank === 1 && messages.length < arrays.length) messages.push((await comm.recv()).data);
    return messages;
  });
  t.deepEqual(received, arrays);
  for (const array of received as Float64Array[]) t.is(array.buffer.byteLength, array.byteLength);

  const ends = await results({ size: 3 }, async (comm) => {
    const mine = new Float64Array([comm.rank + 1, -comm.rank]);
    const combined = [await comm.allreduce(comm.rank + 1, product)];
    for (const operator of [sum, product, min, max]) combined.push(...(await comm.allreduce(mine, operator)));
    return [...combined, ...mine];
  });
  t.deepEqual(ends[2], [6, 6, -3, 6, -0, 1, -2, 3, -0, 3, -2]);
});

test("typed arrays arrive in buffers of their own", async (t) => {
  const lengths = [3, 2_000, 0, 10_000, 1_024];
  const parts = () => lengths.map((length, rank) => new Float64Array(length).fill(rank));
  const ends = await results({ size: lengths.length }, async (comm) => {
    const mine = parts()[comm.rank]!;
    const arrays = [
      await comm.broadcast(mine, 3),
      await comm.scatter(parts(), 2),
      ...(await comm.allgather(mine)),
      ...((await comm.gather(mine, 1)) ?? parts()),
    ];
    return arrays.map(({ buffer }) => new Float64Array(buffer).join());
  });
  const all = parts().map((part) => part.join());
  t.deepEqual(
    ends,
    all.map((own) => [all[3], own, ...all, ...all]),
  );
});

test("a long broadcast keeps the type of its bytes", async (t) => {
  for (const data of [Buffer.alloc(1 << 19, "a"), new Uint8Array(1 << 19)]) {
    const ends = await results({ size: 3 }, (comm) => comm.broadcast(comm.rank === 0 ? data : undefined));
    for (const end of ends) t.true(end?.constructor === data.constructor && Buffer.compare(end, data) === 0);
  }
});
