// A program like a new user's first one: a counter that is replicated on three processes. Each process prints the total that it
// reads.
import { fork } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { createHost } from "coterie/host";
import { createRaft } from "coterie/raft";
import { stateMachine } from "coterie/state-machine";

const names = ["a", "b", "c"];

async function member(id, addresses, data) {
  const { [id]: listen, ...peers } = addresses;
  const host = await createHost({ id, listen, peers, directory: join(data, id) });
  const counter = await createRaft(host, {
    group: "counter",
    voters: names,
    stateMachine: stateMachine({
      initial: { total: 0 },
      apply: (state, { add }) => (state.total += add),
      query: (state) => state.total,
    }),
  });
  await counter.propose({ add: 1 }, { timeoutMs: 120_000 });
  process.send("added");
  await new Promise((resolve) => process.once("message", resolve)); // all processes have added 1
  console.log(`${id} reads ${await counter.read(null, { timeoutMs: 120_000 })}`);
  process.send("read");
  await new Promise((resolve) => process.once("message", resolve)); // all processes have read the total
  await counter[Symbol.asyncDispose]();
  await host[Symbol.asyncDispose]();
  process.disconnect();
}

async function freeAddress() {
  const server = createServer().listen(0, "127.0.0.1");
  await new Promise((resolve) => server.once("listening", resolve));
  const { port } = server.address();
  await new Promise((resolve) => server.close(resolve));
  return `tcp://127.0.0.1:${port}`;
}

async function all() {
  const data = await mkdtemp(join(tmpdir(), "counter-"));
  const addresses = {};
  for (const name of names) addresses[name] = await freeAddress();
  const file = fileURLToPath(import.meta.url);
  const members = names.map((name) => fork(file, [name, JSON.stringify(addresses), data]));
  const ended = members.map((child) => new Promise((resolve) => child.once("exit", resolve)));
  for (const _ of ["added", "read"]) {
    await Promise.all(members.map((child) => new Promise((resolve) => child.once("message", resolve))));
    for (const child of members) child.send("go on");
  }
  const codes = await Promise.all(ended);
  await rm(data, { recursive: true });
  process.exitCode = codes.some((code) => code !== 0) ? 1 : 0;
}

const [id, addresses, data] = process.argv.slice(2);
if (id === undefined) await all();
else await member(id, JSON.parse(addresses), data);
