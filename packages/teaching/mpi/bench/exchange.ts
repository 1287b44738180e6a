// One process of the measurement: prints microseconds by case.
import { sum, world } from "../src/index.ts";

const [sizes = [], seconds = 1] = JSON.parse(process.argv[2]!) as [number[], number];

await using comm = await world();
const figures: Record<string, number> = {};

/** Repeats batches of turns for the given time. The result is the median batch of the second half, after the warm-up. */
async function timed(name: string, bytes: number, turn: () => Promise<unknown>): Promise<void> {
  const turns = Math.ceil(5e6 / (bytes + 1e5));
  const batches: number[] = [];
  const until = performance.now() + seconds * 1_000;
  do {
    const began = performance.now();
    for (let i = 0; i < turns; i++) await turn();
    await comm.barrier();
    batches.push(((performance.now() - began) * 1_000) / turns);
  } while (await comm.broadcast(performance.now() < until));
  const warm = batches.slice(batches.length >> 1).sort((a, b) => a - b);
  figures[name] = warm[warm.length >> 1]!;
}

for (const bytes of sizes) {
  const data = new Uint8Array(bytes).fill(1);
  if (comm.size === 2)
    await timed(`round trip of ${bytes} bytes`, bytes, async () => {
      if (comm.rank === 0) await comm.send(data, 1);
      await comm.recv({ source: 1 - comm.rank });
      if (comm.rank === 1) await comm.send(data, 0);
    });
  if (bytes < 8) continue;
  const numbers = new Float64Array(bytes / 8).fill(1);
  await timed(`allreduce of ${bytes} bytes`, bytes, () => comm.allreduce(numbers, sum));
  await timed(`broadcast of ${bytes} bytes`, bytes, () => comm.broadcast(numbers));
  await timed(`allgather of ${bytes} bytes`, bytes * comm.size, () => comm.allgather(numbers));
}
await timed("barrier", 0, () => comm.barrier());
if (comm.rank === 0) console.log(JSON.stringify(figures));
