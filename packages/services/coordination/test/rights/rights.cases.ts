import { type ChildProcess, fork } from "node:child_process";
import { on, once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createHost } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { until } from "@coterie/test-support";
import { generateKeys } from "@coterie/transport";
import test from "ava";
import { createCoordination } from "../../src/index.ts";

const denied = { refused: "COORDINATION_DENIED" };

let asked = 0;

/** What a child says to an order, whatever it says before. */
async function ask(child: ChildProcess, ...order: string[]): Promise<unknown> {
  const number = ++asked;
  child.send([number, ...order]);
  for await (const [[of, answer]] of on(child, "message", { close: ["exit"] }))
    if (of === number) return answer;
  throw new Error("The child ended before it answered.");
}

async function ended(child: ChildProcess): Promise<never> {
  await once(child, "exit");
  throw new Error("The child ended before it was ready.");
}

test("clients with keys: one may read, one may do nothing, and one requests the whole state [slow]", async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "coterie-rights-"));
  const ids = ["a", "reader", "stranger", "copier"];
  const keys = Object.fromEntries(ids.map((id) => [id, generateKeys()]));
  const peers = Object.fromEntries(ids.map((id) => [id, keys[id]!.publicKey]));
  const host = await createHost({
    id: "a",
    listen: "tcp://127.0.0.1:*",
    directory: join(directory, "a"),
    transport: { security: { ...keys.a!, peers: new Map(Object.entries(peers)) } },
  });
  const member = await createCoordination(host, {
    log: createRaft,
    voters: ["a"],
    rights: true,
    timeoutMs: 120_000,
  });
  const children = ids.slice(1).map((id) => {
    const place = {
      id,
      directory: join(directory, id),
      member: host.transport.address,
      peers,
      keys: keys[id],
    };
    const given = JSON.stringify({ ...place, rights: id !== "copier" });
    return fork(join(import.meta.dirname, "../programs/client.ts"), [given], {
      execArgv: ["--conditions=@coterie/source"],
    });
  });
  t.teardown(async () => {
    for (const child of children) child.kill("SIGKILL");
    await Promise.all(children.map((child) => child.exitCode ?? child.signalCode ?? once(child, "exit")));
    await member[Symbol.asyncDispose]();
    await host[Symbol.asyncDispose]();
    await rm(directory, { recursive: true, force: true });
  });
  const { files, rights } = member;
  const [reader, stranger, copier] = children as [ChildProcess, ChildProcess, ChildProcess];
  await Promise.all(children.map((child) => Promise.race([once(child, "message"), ended(child)])));
  await files.write("/acl/readers", "reader");
  await rights.set("/config", { read: "readers" });
  const { revision } = await files.write("/config/web", "1");

  t.deepEqual(await ask(reader, "read", "/config/web"), { answer: "1" });
  t.deepEqual(await ask(reader, "write", "/config/web", "2"), denied);
  t.deepEqual(await ask(reader, "lock", "web"), denied);
  t.deepEqual(await ask(stranger, "read", "/config/web"), denied);
  t.deepEqual(await ask(copier, "read", "/config/web"), { refused: "LOG_MEMBER_REFUSED" });

  t.deepEqual(await ask(reader, "cache", "/config"), { answer: "current" });
  const watched = ask(reader, "watch", "/config", String(revision));
  await files.write("/config/web", "2");
  t.deepEqual(await ask(reader, "cached", "/config/web"), { answer: "2" });
  await until(async () => ((await ask(reader, "seen")) as { answer: string[] }).answer.length !== 0);
  await files.write("/acl/readers", "");
  t.deepEqual(await ask(reader, "cached", "/config/web"), denied);
  await files.write("/config/secret", "3");
  t.deepEqual(await watched, denied);
  t.deepEqual(await ask(reader, "seen"), { answer: ["/config/web"] });
});
