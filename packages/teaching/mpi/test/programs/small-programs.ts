// The same programs as small-programs.py, on @coterie/mpi. Process 0 prints the results of all processes.
import { world } from "../../src/index.ts";

await using comm = await world();
const { rank, size } = comm;
const right = (rank + 1) % size;
const left = (rank - 1 + size) % size;
const join = (lower: string, upper: string): string => lower + upper;
const letter = String.fromCharCode(97 + rank);

const programs: Readonly<Record<string, () => Promise<unknown>>> = {
  "around a ring": async () => (await comm.sendrecv(`from ${rank}`, right, { source: left })).data,
  "a token that grows": async () => {
    if (rank === 0) await comm.send([0], right);
    const { data } = await comm.recv<number[]>({ source: left });
    if (rank !== 0) await comm.send([...data, rank], right);
    return data;
  },
  "by tags, out of order": async () => {
    for (const tag of [1, 2, 3]) await comm.send(tag * 10 + rank, right, tag);
    const received: unknown[] = [];
    for (const tag of [3, 1, 2]) received.push((await comm.recv({ source: left, tag })).data);
    return received;
  },
  "from any source": async () => {
    if (rank > 0) return comm.send(rank, 0).then(() => null);
    const received: number[] = [];
    while (received.length < size - 1) received.push((await comm.recv<number>()).data);
    return received.sort();
  },
  broadcast: () => comm.broadcast(rank === 1 ? { from: 1 } : undefined, 1),
  scatter: () => comm.scatter(rank === 0 ? Array.from({ length: size }, (_, i) => i * i) : undefined),
  gather: async () => (await comm.gather(letter, size - 1)) ?? null,
  "reduce in the order of the ranks": async () => (await comm.reduce(letter, join, 0)) ?? null,
  allreduce: () => comm.allreduce(rank + 1, (a, b) => a * b),
  scan: () => comm.scan(letter, join),
  split: async () => {
    const half = await comm.split(rank % 2, -rank);
    return [half.rank, await half.allgather(rank)];
  },
};

const all: Record<string, unknown> = {};
for (const [name, program] of Object.entries(programs)) all[name] = await comm.gather(await program());
if (rank === 0) console.log(JSON.stringify(all));
