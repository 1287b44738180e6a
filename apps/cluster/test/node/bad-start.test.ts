import { open, readdir } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { StoreClient } from "@coterie/server/internal";
import { temporaryFolder } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { layOut } from "../../src/lab/supervisor/layout.ts";
import { Supervisor } from "../../src/lab/supervisor/supervisor.ts";
import { startNode } from "../../src/node/node.ts";
import { consensus } from "../support/consensus.ts";
import { quiet, urlOf } from "../support/nodes.ts";

async function supervise(
  t: ExecutionContext,
  directory: string,
  nodes = 3,
  cluster = "test",
): Promise<Supervisor> {
  const supervisor = await Supervisor.create({ nodes, cluster, directory, port: 0, consensus });
  t.teardown(() => supervisor.stop());
  return supervisor;
}

/** The error of a failed start, which must be one line. */
async function refusal(t: ExecutionContext, start: Promise<unknown>): Promise<string> {
  const error = await t.throwsAsync(start, { code: "NODE_START" });
  t.false(error!.message.includes("\n"));
  return error!.message;
}

test.serial("with an HTTP port in use the node does not start, and names the port [slow]", async (t) => {
  const supervisor = await supervise(t, temporaryFolder(t));
  const member = supervisor.members[0]!;
  const { host, port } = member.settings.http;
  const squatter = createServer().listen(port, host);
  t.teardown(() => squatter.close());
  const line = await refusal(t, member.start());
  t.true(line.includes(`${host}:${port}`), line);
  t.regex(line, /in use/);
  t.false(member.running);
});

test.serial("with a peer port in use the node does not start, and names the port [slow]", async (t) => {
  const supervisor = await supervise(t, temporaryFolder(t));
  const member = supervisor.members[0]!;
  const address = member.settings.peers.get(member.id)!;
  const { hostname, port } = new URL(address);
  const squatter = createServer().listen(Number(port), hostname);
  t.teardown(() => squatter.close());
  const line = await refusal(t, member.start());
  t.true(line.includes(`${hostname}:${port}`), line);
});

test.serial(
  "a node does not start on the folder of another cluster, and changes nothing in it [slow]",
  async (t) => {
    const directory = temporaryFolder(t);
    const [ours] = await layOut({ nodes: 1, cluster: "ours", directory, port: 0, consensus });
    const client = new StoreClient([urlOf(ours!)], { timeoutMs: 60_000 });
    {
      await using _running = await startNode(ours!, quiet);
      await client.put("key", "value");
    }
    const theirs = await supervise(t, directory, 1, "theirs");
    const line = await refusal(t, theirs.members[0]!.start());
    t.regex(line, /n1 belongs to node n1 of cluster ours/);
    await using _again = await startNode(ours!, quiet);
    t.is(Buffer.from((await client.get("key"))!.value).toString(), "value");
  },
);

/** The journal's file: the largest in the folder. */
async function journalOf(directory: string): Promise<string> {
  const names = await readdir(directory, { recursive: true, withFileTypes: true });
  let largest = { path: "", size: -1 };
  for (const entry of names.filter((e) => e.isFile())) {
    const path = join(entry.parentPath, entry.name);
    await using file = await open(path, "r");
    const { size } = await file.stat();
    if (size > largest.size) largest = { path, size };
  }
  return largest.path;
}

/** Flips one bit of the first occurrence of a text. */
async function flipBitIn(path: string, text: string): Promise<void> {
  await using file = await open(path, "r+");
  const content = await file.readFile();
  const at = content.indexOf(text);
  if (at < 0) throw new Error(`${path} does not hold ${text}`);
  await file.write(Uint8Array.of(content[at]! ^ 1), 0, 1, at);
}

test.serial(
  "with a flipped bit in its journal a node does not start, and the others lose nothing [slow]",
  async (t) => {
    const directory = temporaryFolder(t);
    const supervisor = await supervise(t, directory);
    const nodes = supervisor.members.map(({ settings }) => settings);
    {
      await using running = new AsyncDisposableStack();
      for (const settings of nodes) running.use(await startNode(settings, quiet));
      const client = new StoreClient(nodes.map(urlOf), { timeoutMs: 60_000 });
      for (let i = 0; i < 20; i++) await client.put(`key ${i}`, `value number ${i}.`);
    }

    // The journal of the keys: the locks have another one.
    const journal = await journalOf(join(nodes[0]!.directory, consensus, "kv"));
    await flipBitIn(journal, "value number 7.");
    const line = await refusal(t, supervisor.members[0]!.start());
    t.true(line.includes(journal.slice(directory.length + "/n1/".length)), line);
    t.regex(line, /\b\d{2,}\b/, "the offset");

    await using running = new AsyncDisposableStack();
    for (const settings of nodes.slice(1)) running.use(await startNode(settings, quiet));
    const rest = new StoreClient(nodes.slice(1).map(urlOf), { timeoutMs: 60_000 });
    for (let i = 0; i < 20; i++)
      t.is(Buffer.from((await rest.get(`key ${i}`))!.value).toString(), `value number ${i}.`);
  },
);
