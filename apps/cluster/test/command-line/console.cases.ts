// The command line on a cluster of `openCluster`, through a mounted console.
import { once } from "node:events";
import { createReadStream } from "node:fs";
import { readdir } from "node:fs/promises";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { checkBackup, openCluster } from "@coterie/cluster";
import { createConsole } from "@coterie/console";
import { temporaryFolder } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { program } from "../../src/main.ts";

async function listen(t: ExecutionContext, listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  t.teardown(() => void server.close().closeAllConnections());
  await once(server, "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Runs a command in this process. Resolves with what it has printed. */
async function coterie(...args: string[]): Promise<string> {
  const { log } = console;
  const lines: string[] = [];
  console.log = (line: string) => lines.push(line);
  try {
    await program.parseAsync(args, { from: "user" });
    return lines.join("\n");
  } finally {
    console.log = log;
  }
}

test.serial("the commands work through a console that gets only its exact path [slow]", async (t) => {
  await using cluster = await openCluster({ id: "one", cluster: "shop", inMemory: true, log: () => {} });
  const rights = new Map<unknown, "read" | "write">([
    ["Bearer w", "write"],
    ["Bearer r", "read"],
  ]);
  const panel = createConsole(cluster, {
    authorize: ({ headers }) => rights.get((headers as { authorization?: string }).authorization),
  });
  const origin = await listen(t, (request, response) =>
    request.url!.startsWith("/a/kv/status?") ? panel(request, response) : response.writeHead(404).end(),
  );
  const nodes = ["--nodes", `${origin}/a/kv/status`];
  const run = (name: string, ...args: string[]) => coterie(name, ...nodes, "--token", "w", ...args);

  const key = "a/../é ?&%2F+";
  const { revision } = JSON.parse(await run("put", key, "hello", "--json"));
  t.like(await (await cluster.store()).get(key), { value: "hello", revision });
  t.deepEqual(JSON.parse(await run("get", key, "--json")), { key, revision, value: "hello" });
  await run("txn", "--if", "b=0", "--put", "b=1", "--put", "c=2");
  t.is(await run("delete", "c"), "removed");
  t.is(await run("list"), `${key}\nb`);
  t.regex(await run("status"), /one +│ store +│ leader │ \d+ +│ one +│ \d+ +│ 2 /);
  t.like(JSON.parse(await run("members", "--json")), [{ id: "one", role: "leader", behind: 0 }]);
  await t.throwsAsync(run("remove", "two"), { message: /two is not a member/ });
  await t.throwsAsync(run("add", "two"), { message: /by itself/ });
  await run(
    "lock",
    "job",
    "--",
    process.execPath,
    "-e",
    "process.exit(process.env.COTERIE_FENCING_TOKEN > 0 ? 7 : 8)",
  );
  t.is(process.exitCode, 7);
  // A program that is a client keeps its access token.
  process.env.COTERIE_TOKEN = "an-access-token";
  const check = "process.env.COTERIE_TOKEN === 'an-access-token' && process.env.COTERIE_FENCING_TOKEN > 0";
  await run("lock", "job", "--", process.execPath, "-e", `process.exit(${check} ? 5 : 6)`).finally(
    () => delete process.env.COTERIE_TOKEN,
  );
  t.is(process.exitCode, 5);
  process.exitCode = 0;

  const file = join(temporaryFolder(t), "shop.backup");
  process.env.COTERIE_API_TOKEN = "r";
  try {
    t.regex(await coterie("backup", file, ...nodes), /a backup of cluster shop, .*store/);
    await t.throwsAsync(coterie("put", "b", "2", ...nodes), { message: /may only read/ });
  } finally {
    delete process.env.COTERIE_API_TOKEN;
  }
  t.like(await checkBackup(createReadStream(file)), { cluster: "shop" });
  await t.throwsAsync(run("restore", file), { message: /COTERIE_RESTORE=.*shop\.backup/ });
  await t.throwsAsync(coterie("status", ...nodes), { message: /--token/ });
});

test.serial("no command takes the response of another program for a result", async (t) => {
  const folder = temporaryFolder(t);
  const commands = ["status", "members", "get a", "put a b", "delete a", "list", "txn", "lock a"];
  for (const [status, body] of [
    [200, '{"status":"ok"}'],
    [200, "<h1>A shop</h1>"],
    [404, "Not found"],
  ] as const) {
    const origin = await listen(t, (_, response) => response.writeHead(status).end(body));
    for (const args of [...commands.map((one) => one.split(" ")), ["backup", join(folder, "file")]])
      await t.throwsAsync(
        coterie(...args, "--nodes", origin),
        { message: /does not answer like Coterie/ },
        args[0],
      );
    await t.throwsAsync(coterie("kill", "n1", "--page", origin), {
      message: /Only the page of coterie start/,
    });
  }
  t.deepEqual(await readdir(folder), []);
});

test.serial("a truncated backup of a cluster is not saved", async (t) => {
  const folder = temporaryFolder(t);
  const origin = await listen(t, (_, response) =>
    response.writeHead(200, { "content-type": "application/octet-stream" }).end("coterie cluster backup 1\n"),
  );
  await t.throwsAsync(coterie("backup", join(folder, "file"), "--nodes", origin), {
    message: /was not saved/,
  });
  t.deepEqual(await readdir(folder), []);
});
