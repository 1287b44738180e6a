import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { openCluster } from "@coterie/cluster";
import { createConsole } from "@coterie/console";
import { defineWorkflow } from "@coterie/objects/workflows";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { run } from "../src/run.ts";

const admin = "0f3a9c1e7b5d42869d0c";

/** Resolves with all that a command has printed, after `failed: ` if its exit code is 1. */
async function command(line, variables = {}) {
  const [{ log, error }, { env }, lines] = [console, process, []];
  console.log = console.error = (text) => lines.push(text);
  process.env = { ...env, ...variables };
  try {
    await run(Array.isArray(line) ? line : line.split(" "));
    return `${process.exitCode ? "failed: " : ""}${lines.join("\n")}`;
  } finally {
    Object.assign(console, { log, error });
    Object.assign(process, { env, exitCode: undefined });
  }
}

async function listen(t, listener, upgrade = () => {}) {
  const server = createServer(listener).on("upgrade", upgrade).listen(0, "127.0.0.1");
  t.teardown(() => server.close().closeAllConnections());
  await once(server, "listening");
  return `http://127.0.0.1:${server.address().port}`;
}

async function start(t) {
  const logger = { info() {}, warn() {}, error() {} };
  const cluster = await openCluster({ id: "a", inMemory: true, gateway: { tokens: admin }, logger });
  t.teardown(() => cluster.close());
  const url = await listen(t, cluster.handle, cluster.upgrade);
  const ask = (line, variables) => command(line, { COTERIE_URL: url, COTERIE_TOKEN: admin, ...variables });
  return { cluster, url, ask, file: join(temporaryFolder(t), "file") };
}

test.serial("one address and one token serve the commands for nodes, keys and locks [slow]", async (t) => {
  const { cluster, url, ask, file } = await start(t);
  await ask("txn --put a/1=x --put a/2=y --put b=z");
  t.is(await ask("delete a/ --prefix"), "removed 2");
  for (const prefix of ["", "$"])
    t.regex(await ask(["delete", prefix, "--prefix"]), /^failed: coterie-server: Nothing was deleted/);
  t.is(await ask("list"), "b");
  t.is(await ask(["lock", "x", "--", process.execPath, "-e", ""]), "");
  t.like(JSON.parse(await ask("status --json")), [{ http: url, id: "a", keys: 1 }]);
  t.regex(await ask("status"), /\nCoterie \d\S+: a\nThe cluster version is \d+\./);
  t.regex(await ask("raise-version"), /^The cluster version is \d+\. You cannot roll back/);
  t.is(await ask("ready --all-voters"), "a is ready");
  t.regex(await ask("problems"), /^a knows of no problem\n.*: a is the only voter/);
  t.is(await ask("verify-data"), "a has found no new damage");
  t.regex(await ask("replace a b"), /^failed.*b is not a running member, so a stays/);
  await ask("quota set queues 5000000");
  t.is((await cluster.queues()).metrics().bytesMax, 5_000_000);
  t.regex(await ask("quota show"), /queues .* 4\.8 /);
  t.is(await ask("quota set store auto"), "set");
  writeFileSync(file, `${admin}\n`);
  t.regex(await ask("members", { COTERIE_TOKEN: "", COTERIE_TOKEN_FILE: file }), /a +│ leader/);
  t.regex(await ask(["verify-backup", file]), /^failed/);

  // A client passes the chunks on one by one.
  for (const key of ["c", "d", "e"]) await (await cluster.store()).put(key, "x".repeat(700_000));
  await using client = await openCluster({ url, token: admin });
  for (const COTERIE_URL of [url, await listen(t, client.handle)])
    t.regex(await ask(["backup", file], { COTERIE_URL }), /has a backup of cluster coterie.*store/);
});

test.serial("failed jobs and runs are retried, deleted and cancelled [slow]", async (t) => {
  const { cluster, ask } = await start(t);
  const tasks = await cluster.tasks();
  const ids = [];
  for (const name of ["mail", "other"]) {
    await tasks.configure(name, { deadLetters: "shared" });
    t.is(await ask(`jobs configure ${name} attemptsMax=1 ttlMs=1d rateMax=none`), "configured");
    await tasks.work(name, () => Promise.reject(new Error("no")));
    for (const input of [1, 2]) {
      ids.push(await tasks.add(name, input));
      await t.throwsAsync(tasks.result(ids.at(-1)));
    }
    t.is(await ask(`jobs pause ${name}`), "paused");
  }
  t.regex(await ask("jobs options mail"), /ttlMs\W+86400000\W+configure/);
  await ask("jobs configure mail ttlMs=default");
  t.regex(await ask("jobs options mail"), /ttlMs\W+none\W+default/);
  t.regex(await ask("jobs configure mail ttl=1"), /^failed.*ttl is unknown/);
  await ask("jobs add new");
  t.is(await ask("jobs configure new.dead ttlMs=1d"), "configured");
  t.regex(await ask("jobs pause mial"), /^failed.*no queue/);
  t.regex(await ask(`jobs retry mail ${ids[2]}`), /^failed.*no failed job/);
  t.is(await ask(`jobs retry mail ${ids[0]}`), "retried 1");
  t.is(await ask("jobs purge mail --status failed"), "deleted 1");
  t.is(await ask("jobs retry other --all"), "retried 2");
  t.is(await ask("jobs move other mail"), "moved 2");
  t.regex(await ask("jobs counts"), /mail +│ 3 .* yes/);
  t.is(await ask("jobs purge mail --status waiting"), "deleted 3");
  for (const name of ["workflow-results-0123abcd", "coterie.workflow-results.order"]) {
    const reports = await (await cluster.queues()).open(name);
    await reports.put(1);
    for (const line of [`purge ${name} --status waiting`, `move ${name} mail`])
      t.regex(await ask(`jobs ${line}`), /^failed.*(runs wait|no queue)/);
    t.is(await reports.purge(), 1);
  }
  t.is(await ask("jobs resume mail"), "resumed");
  await tasks.every("mail", "0 0 1 1 *", null, { stored: true, id: "yearly" }).stored;
  t.regex(await ask("jobs schedules"), /mail +│ yearly/);
  t.is(await ask("jobs unschedule mail yearly"), "removed");

  let isBroken = true;
  const order = defineWorkflow({
    run: async (run) => (isBroken ? Promise.reject(new Error("broken")) : run.waitForEvent("never")),
  });
  const objects = await cluster.objects({ order });
  await objects.get("order", "7").start();
  await until(async () => (await ask("runs list order --status failed")).startsWith("7 failed"));
  isBroken = false;
  t.is(await ask("runs retry order --status failed"), "7 retried");
  t.regex(await ask("runs resume order 7"), /^failed.*Only a parked run/);
  t.is(await ask("runs cancel order 7 --force"), "7 ended");
  t.like(JSON.parse(await ask("runs get order 7")), { status: "cancelled" });
});

test.serial("runs retry takes the number of a step that shares its name [slow]", async (t) => {
  const { cluster, ask } = await start(t);
  const paid: number[] = [];
  const order = defineWorkflow({
    async run(run) {
      for (const to of [0, 1]) await run.step("pay", () => paid.push(to));
      if (paid.length === 2) throw new Error("No");
    },
  });
  await (await cluster.objects({ order })).get("order", "1").start();
  await until(async () => (await ask("runs list order")).startsWith("1 failed"));
  t.regex(await ask("runs retry order 1 --from pay"), /such as --from-number 1\./);
  t.is(await ask("runs retry order 1 --from-number 0"), "1 retried");
  await until(() => paid.length === 4);
  t.deepEqual(paid, [0, 1, 0, 1]);
});

test.serial("the commands for runs name the flag that a run needs [slow]", async (t) => {
  const { cluster, ask } = await start(t);
  const awaiting = (event) => defineWorkflow({ run: (run) => run.waitForEvent(event) });
  const paying = (step) =>
    defineWorkflow({ run: (run) => run.step(step, () => 1).then(() => run.waitForEvent("never")) });
  const old = await cluster.objects({ order: paying("pay now"), gone: awaiting("never") });
  for (const type of ["order", "gone"]) await old.get(type, "1").start();
  await until(async () => (await ask("runs get order 1")).includes("never"));
  await old[Symbol.asyncDispose]();
  const objects = await cluster.objects({ order: paying("check") });
  await objects.get("order", "1").send("never");
  await until(async () => (await ask("runs list order")).startsWith("1 blocked"));
  t.regex(
    await ask("runs retry order 1"),
    /pass --from 'pay now'\. With it, completed work gets new idempotency keys/,
  );
  for (const type of ["order", "gone"]) {
    t.regex(await ask(`runs cancel ${type} 1`), /^1 cancelled\n.*cannot end.*--force/);
    t.regex(await ask(`runs cancel ${type} 1`), /^failed.*--force/);
    t.is(await ask(`runs cancel ${type} 1 --force`), "1 ended");
  }
  await objects.get("order", "2").start();
  t.is(await ask("runs cancel order 2"), "2 cancelled");
});

test.serial("each route demands its right [slow]", async (t) => {
  const { cluster, url, ask, file } = await start(t);
  const tokenFor = async (...scopes) => (await cluster.tokens.create({ scopes })).token;
  const services = ["cluster", "store", "jobs", "locks", "workflows"];
  const reader = await tokenFor(...services.map((service) => `${service}:read`));
  const stranger = await tokenFor(...services.map((service) => `${service}:write:mine`));
  const { paths } = await (await fetch(`${url}/coterie/v1/openapi.json`)).json();
  for (const [path, { parameters: _, ...methods }] of Object.entries(paths))
    for (const method of path.startsWith("/tokens") ? [] : Object.keys(methods))
      for (const token of [reader, stranger]) {
        const body = method === "post" ? '{"delete":["1"]}' : null;
        const headers = { authorization: `Bearer ${token}` };
        const { status } = await fetch(`${url}/coterie/v1${path.replaceAll(/\{\w+\}/g, "1")}`, {
          method,
          headers,
          body,
        });
        t.is(status !== 403, token === reader && method === "get" && path !== "/backup", `${method} ${path}`);
      }
  for (const name of ["mine", "theirs"]) await ask(`jobs add ${name}`);
  t.regex(await ask("jobs move mine theirs", { COTERIE_TOKEN: stranger }), /^failed.*theirs/);
  t.regex(await ask(["backup", file], { COTERIE_TOKEN: await tokenFor("cluster:write") }), /^failed.*store/);
});

test.serial(
  "a missing route is explained, and a console needs --nodes and its own token [slow]",
  async (t) => {
    const { cluster, url, ask } = await start(t);
    const pages = createConsole(cluster, {
      authorize: ({ headers }) => (headers.authorization === `Bearer ${admin}` ? "write" : undefined),
    });
    const old = await listen(t, (request, response) =>
      request.url.startsWith("/console")
        ? pages(request, response)
        : response.writeHead(404).end('{"error":{"code":"ROUTE_UNKNOWN","message":"No."}}'),
    );
    t.regex(await ask(`members --url ${old}`), /^failed.*has no route.*--nodes/);
    // COTERIE_NODES counts before COTERIE_URL, and does not get COTERIE_TOKEN.
    const COTERIE_NODES = `${old}/console`;
    t.regex(await ask("members", { COTERIE_NODES }), /^failed.*denies access/);
    t.regex(await ask("members", { COTERIE_NODES, COTERIE_API_TOKEN: admin }), /leader/);
    t.regex(await ask(`members --url ${url}`, { COTERIE_NODES }), /leader/);
  },
);

test.serial("recover and adopt take only the folder of a stopped node [slow]", async (t) => {
  const directory = temporaryFolder(t);
  const ask = (line) => command(line, { COTERIE_DATA: directory });
  for (const name of ["recover", "adopt"]) t.regex(await ask(name), /^failed.*No node has used/);
  {
    await using _node = await openCluster({ id: "a", directory, log() {} });
    for (const name of ["recover", "adopt"]) t.regex(await ask(name), /^failed/);
  }
  t.regex(await ask("recover --id b --accept-loss"), /^failed.*belongs to a/);
  t.regex(await ask("recover"), /cluster .* needs no recovery/);
  t.regex(await ask("adopt"), /is adopted/);
});

test.serial(
  "the command, the console and the metrics list the same problems, and the node stays ready [slow]",
  async (t) => {
    const { cluster, ask } = await start(t);
    const queue = await (await cluster.queues()).open("mail", { attemptsMax: 1 });
    await queue.put(1);
    await (await queue.get()).reject();
    await queue.pause();
    const order = defineWorkflow({ run: () => Promise.reject(new Error("No\x1b[2J")) });
    const first = (await cluster.objects({ order })).get("order", "1");
    await first.start();
    await t.throwsAsync(first.result());
    const { attention } = JSON.parse((await ask("problems --json")).split("\n")[0].replace("failed: ", ""));
    t.deepEqual(
      attention.map(({ kind }) => kind),
      ["failed-jobs", "failed-runs", "paused"],
    );
    const page = await (
      await fetch(await listen(t, createConsole(cluster, { authorize: () => "read" })))
    ).text();
    for (const { kind, name, text } of attention) {
      t.true(page.replaceAll(/&(quot|#34);/g, '"').includes(text), text);
      t.true(cluster.prometheus().includes(`coterie_problem{kind="${kind}",name="${name}"`));
    }
    t.is(await ask("ready"), "a is ready");
    for (const line of ["problems", "runs list order"]) t.regex(await ask(line), /No\\u001b/);
    const { token } = await cluster.tokens.create({ scopes: ["cluster:read"] });
    const limited = await ask("problems", { COTERIE_TOKEN: token });
    t.regex(limited, /^failed.*may not read/);
    t.notRegex(limited, /mail|order/);

    cluster.host.health.impair("A sync hangs.");
    t.regex(await ask("status"), /A sync hangs/);
    t.regex(await ask("problems"), /^failed.*A sync hangs/s);
  },
);

test.serial("problems does not fail for the size of a healthy cluster", async (t) => {
  const attention = [{ kind: "few-voters", text: "Few.", isMinor: true }];
  const url = await listen(t, (_, response) =>
    response
      .setHeader("content-type", "application/json")
      .end(JSON.stringify({ id: "a", members: [], attention })),
  );
  t.is(await command(`problems --url ${url}`), "Few.");
  attention.push({ kind: "paused", text: "Paused.", isMinor: true });
  t.is(await command(`problems --url ${url}`), "failed: Few.\nPaused.");
});

test.serial("commands escape control characters, read sizes, and name a missing file", async (t) => {
  const { cluster, ask, file } = await start(t);
  const key = "a\n\r\x9b\u202e";
  await ask(["put", key, "1"]);
  t.is(await ask("list"), "a\\n\\u000d\\u009b\\u202e");
  t.is(JSON.parse(await ask("list --json")).key, key);
  await (await cluster.queues()).open("mail");
  t.like(JSON.parse(await ask("jobs configure mail bytesMax=500m ttlMs=5m --json")), {
    bytesMax: 5e8,
    ttlMs: 3e5,
  });
  t.like(JSON.parse(await ask("quota set store 20GB --json")), { bytes: 2e10 });
  for (const name of ["verify-backup", "list-backup"])
    t.regex(await ask([name, file]), /^failed.*does not exist/);
});
