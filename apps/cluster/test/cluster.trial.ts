import { randomBytes } from "node:crypto";
import { mkdtemp, readFile, rename, rm, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { StoreClient } from "@coterie/server/internal";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { makeKeys } from "../src/keys/keyring.ts";
import { layOut } from "../src/lab/supervisor/layout.ts";
import { Supervisor } from "../src/lab/supervisor/supervisor.ts";
import { startNode } from "../src/node/node.ts";
import { consensus } from "./support/consensus.ts";
import { quiet, urlOf } from "./support/nodes.ts";

/** Sends random bytes, once without and once with a greeting of ZeroMQ's protocol. */
async function noise(address: string): Promise<void> {
  const { hostname, port } = new URL(address);
  const greeting = Buffer.concat([Buffer.from("ff00000000000000017f03004e554c4c", "hex"), Buffer.alloc(48)]);
  for (const prefix of [Buffer.alloc(0), greeting]) {
    const socket = connect(Number(port), hostname).end(Buffer.concat([prefix, randomBytes(4096)]));
    socket.on("error", () => {}).resume();
    // The node may reset the connection, and `once` would reject then.
    await new Promise((resolve) => socket.on("close", resolve));
  }
}

const urls = (supervisor: Supervisor): string[] => supervisor.members.map((member) => member.url);
const text = (value: Uint8Array | undefined): string | undefined => value && Buffer.from(value).toString();

let supervisor: Supervisor;

test.before(async () => {
  const directory = await mkdtemp(join(tmpdir(), "coterie-test-"));
  supervisor = await Supervisor.create({ nodes: 3, cluster: "test", directory, port: 0, consensus });
  await supervisor.start();
});
test.after.always(async () => {
  await supervisor.stop();
  await rm(join(supervisor.members[0]!.settings.directory, ".."), { recursive: true, force: true });
});

test.serial("any node serves any request, and a killed leader catches up after its restart", async (t) => {
  const clients = urls(supervisor).map((url) => new StoreClient([url]));
  const [first, second, third] = clients as [StoreClient, StoreClient, StoreClient];
  // Random bytes on the ports for other nodes must neither stop a node nor disturb the others.
  for (const member of supervisor.members) await noise(member.settings.peers.get(member.id)!);
  const revision = await first.put("key", "one");
  for (const client of clients) t.is(text((await client.get("key"))?.value), "one");
  t.true((await second.put("key", "two", revision)) > revision);
  await t.throwsAsync(third.put("key", "three", revision), {
    code: "REQUEST_REFUSED",
    message: /at revision/,
  });
  t.true(await third.remove("key"));
  for (const client of clients) t.is(await client.get("key"), undefined);

  const leader = supervisor.member((await supervisor.leader()).id);
  await supervisor.kill(leader);
  await new StoreClient(urls(supervisor)).put("meanwhile", "three");
  await supervisor.start();
  t.is(text((await new StoreClient([leader.url]).get("meanwhile"))?.value), "three");
});

test.serial("all nodes are killed during writes: no acknowledged write is lost", async (t) => {
  const acknowledged = new Map<string, string>();
  let writing = true;
  const write = async (url: string, writer: number): Promise<void> => {
    const client = new StoreClient([url], { timeoutMs: 1_000, retryMs: 10 });
    for (let i = 0; writing; i++) {
      const [key, value] = [`${writer}/${i}`, `value ${i} of ${writer}`];
      await client.put(key, value).then(
        () => acknowledged.set(key, value),
        () => {},
      );
    }
  };
  const writers = Array.from({ length: 9 }, (_, i) => write(urls(supervisor)[i % 3]!, i));
  while (acknowledged.size < 100) await new Promise((resolve) => setTimeout(resolve, 5));
  await Promise.all(supervisor.members.map((member) => supervisor.kill(member)));
  writing = false;
  await Promise.all(writers);
  t.is(supervisor.running.length, 0);

  await supervisor.start();
  const client = new StoreClient(urls(supervisor));
  for (const [key, value] of acknowledged) t.is(text((await client.get(key))?.value), value, key);
  t.true((await client.put("after", "all")) > 0);
});

test("nodes with keys work together, and exclude a node with an untrusted key", async (t) => {
  const directory = temporaryFolder(t);
  const nodes = await layOut({ nodes: 3, cluster: "secure", directory, port: 0, secure: true, consensus });
  await using running = new AsyncDisposableStack();
  const [outcast] = nodes;
  const trusted = await startNode(outcast!, quiet);
  for (const settings of nodes.slice(1)) running.use(await startNode(settings, quiet));
  const patient = { timeoutMs: 60_000 };
  await new StoreClient(nodes.map(urlOf), patient).put("key", "one");
  for (const node of nodes)
    t.is(text((await new StoreClient([urlOf(node)], patient).get("key"))?.value), "one");

  await trusted[Symbol.asyncDispose]();
  const keys = outcast!.keys!;
  // An attacker with the folder of a node, but without its key.
  await rm(join(keys, `${outcast!.id}.secret.json`));
  await writeFile(join(keys, "trusted.json.theirs"), await readFile(join(keys, "trusted.json")));
  await makeKeys(keys, [outcast!.id]);
  running.use(await startNode(outcast!, quiet));
  await rename(join(keys, "trusted.json.theirs"), join(keys, "trusted.json"));
  await t.throwsAsync(new StoreClient([urlOf(outcast!)], { timeoutMs: 2_000 }).put("key", "forged"));
  const others = nodes.slice(1).map(urlOf);
  await new StoreClient(others, patient).put("key", "two");
  t.is(text((await new StoreClient(others.slice(0, 1), patient).get("key"))?.value), "two");
});
