import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { seededRandom, systemClock } from "@coterie/host";
import test from "ava";
import { draw, expected, runProcess } from "../../simulation/random-program.ts";
import type { Communicator, CommunicatorOptions } from "../../src/index.ts";
import { LocalTransport } from "../../src/local-transport/local-transport.ts";
import { communicatorOver } from "../../src/node/communicator-node.ts";
import { settingsOf } from "../../src/options.ts";

/** Runs a program over the transport for processes of one machine, with all of them in this process. */
async function onOneMachine<T>(
  size: number,
  program: (comm: Communicator) => Promise<T>,
  options: Partial<CommunicatorOptions> = {},
): Promise<readonly T[]> {
  const folder = await mkdtemp(join(tmpdir(), "coterie-mpi-"));
  const nodes = Array.from({ length: size }, (_, rank) => `p${rank}`);
  const clock = systemClock();
  const transports = nodes.map((_, rank) => new LocalTransport({ nodes, rank, clock }));
  try {
    const addresses = await Promise.all(
      transports.map((transport, rank) => transport.listen(join(folder, `${rank}`))),
    );
    const comms = transports.map((channel, rank) => {
      void channel.connect(addresses);
      const failure = new AbortController();
      const machine = {
        clock,
        failed: failure.signal,
        fail: (error: Error) => failure.abort(error),
        reach: () => {},
      };
      const settings = settingsOf(nodes[rank]!, { nodes, ...options });
      return communicatorOver({ channel, isReliable: true }, machine, rank, settings);
    });
    const results = await Promise.all(comms.map(program));
    await Promise.all(comms.map((comm) => comm[Symbol.asyncDispose]()));
    return results;
  } finally {
    await Promise.all(transports.map((transport) => transport[Symbol.asyncDispose]()));
    await rm(folder, { recursive: true });
  }
}

/** When it resolves, all earlier messages have arrived. */
async function hearFromAll(comm: Communicator): Promise<void> {
  const apart = await comm.split(0);
  const ranks = Array.from({ length: comm.size }, (_, rank) => rank);
  await Promise.all(ranks.flatMap((rank) => [apart.send(0, rank), apart.recv({ source: rank })]));
}

test("between processes of one machine, random programs match the simple model", async (t) => {
  for (let seed = 1; seed <= 4; seed++) {
    const random = seededRandom(seed);
    const processes = draw(random, seed % 4 === 0);
    // Long messages that are sent at once, and others that wait for a receive.
    const options = seed % 2 === 0 ? {} : { shortBytesMax: 3, waitingBytesMax: 65_536 };
    const received = await onOneMachine(
      processes.length,
      (comm) =>
        runProcess(comm, processes[comm.rank]!, random, {
          pause: () => setImmediate(),
          settle: () => hearFromAll(comm),
        }),
      options,
    );
    t.deepEqual(received, expected(processes), `seed ${seed}`);
  }
});

test("a long message is complete when it is received, and the data of a short one may be changed at once", async (t) => {
  const [completed, received] = await onOneMachine(2, async (comm) => {
    if (comm.rank === 0) {
      const short = new Uint8Array(60_000).fill(1);
      const long = comm.isend(new Uint8Array(5 << 20).fill(2), 1, 2);
      // More than the transport accepts at a time.
      for (let i = 0; i < 50; i++) {
        await comm.send(short, 1, 1);
        short.fill(1);
      }
      short.fill(9);
      const before = long.test();
      await comm.barrier();
      await long.wait();
      return [before];
    }
    await comm.barrier();
    const { data } = await comm.recv<Uint8Array>({ tag: 2 });
    const sums = [data.length, data.buffer.byteLength, data.every((byte) => byte === 2)];
    for (let i = 0; i < 50; i++)
      sums.push((await comm.recv<Uint8Array>({ tag: 1 })).data.every((byte) => byte === 1));
    return [...new Set(sums)];
  });
  t.deepEqual(completed, [false]);
  t.deepEqual(received, [5 << 20, true]);
});
