import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createHost } from "@coterie/host";
import test from "ava";
import { createCommunicator } from "../src/index.ts";

test("between hosts, as on several machines, messages keep their content", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), "coterie-mpi-"));
  const nodes = ["a", "b"];
  const hosts = await Promise.all(
    nodes.map((id) => createHost({ id, listen: "tcp://127.0.0.1:*", directory: join(folder, id) })),
  );
  try {
    hosts[0]!.transport.connect("b", hosts[1]!.transport.address);
    hosts[1]!.transport.connect("a", hosts[0]!.transport.address);
    const received = await Promise.all(
      hosts.map(async (host) => {
        await using comm = createCommunicator(host, { nodes });
        const others: Uint8Array[] = [];
        for (const length of [5, 60_000, 60_000, 300_000]) {
          const data = new Uint8Array(length).fill(comm.rank * 100 + others.length);
          others.push((await comm.sendrecv<Uint8Array>(data, 1 - comm.rank)).data);
        }
        return others.map((data) => [data.length, data.buffer.byteLength, ...new Set(data)]);
      }),
    );
    const expected = (rank: number) =>
      [5, 60_000, 60_000, 300_000].map((length, i) => [length, length, rank * 100 + i]);
    t.deepEqual(received, [expected(1), expected(0)]);
  } finally {
    await Promise.all(hosts.map((host) => host[Symbol.asyncDispose]()));
    await rm(folder, { recursive: true });
  }
});
