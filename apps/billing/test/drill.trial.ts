// Real processes under load, installed from the packed tarballs.
import { execFileSync, spawn } from "node:child_process";
import { randomInt, randomUUID } from "node:crypto";
import { once } from "node:events";
import { cpSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, RefusedError } from "@coterie/service-kit/connect";
import { freePortRange, temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { run } from "../../../tools/release/command.ts";
import { closure, publishedPackages, workspace } from "../../../tools/release/packages.ts";
import { build, packTogether, tarballName } from "../../../tools/release/tarballs.ts";

const app = join(import.meta.dirname, "..");
const ids = ["n1", "n2", "n3", "n4", "n5", "n6"];
const tenants = Array.from({ length: 30 }, (_, i) => `t${i}`);
const month = "2027-01";
const patient = { timeoutMs: 120_000 };

async function install(folder) {
  const all = await publishedPackages(workspace);
  const direct = Object.keys(JSON.parse(readFileSync(join(app, "package.json"), "utf8")).dependencies);
  const needed = new Set(direct.flatMap((name) => [name, ...closure(name, all)]));
  const packages = all.filter(({ manifest }) => needed.has(manifest.name));
  await build(packages);
  await packTogether(packages, join(folder, "packages"), undefined);
  const tarballs = packages.map(({ manifest }) => [manifest.name, `file:packages/${tarballName(manifest)}`]);
  const zod = createRequire(import.meta.url)("zod/package.json").version;
  const dependencies = { ...Object.fromEntries(tarballs.filter(([name]) => direct.includes(name))), zod };
  writeFileSync(
    join(folder, "package.json"),
    JSON.stringify({ private: true, type: "module", dependencies }),
  );
  await run("npm", ["install", "--no-audit", "--no-fund", "--prefer-offline"], { cwd: folder });
  cpSync(join(app, "src"), join(folder, "src"), { recursive: true });
}

/** Runs the installed programs. Each has a name, under which its output is kept over restarts. */
async function processesIn(t, cwd) {
  const port = await freePortRange(2 * ids.length);
  const urls = ids.map((_, i) => `http://127.0.0.1:${port + i}`);
  const peers = ids.map((id, i) => `${id}=tcp://127.0.0.1:${port + ids.length + i}`);
  const env = { APP_TOKEN: randomUUID(), ADMIN_TOKEN: randomUUID(), URLS: urls.join(), DATA: "data" };
  const [running, output] = [new Map(), {}];
  function start(name, args, more) {
    const child = spawn(process.execPath, args, { cwd, env: { ...env, TOKEN: env.ADMIN_TOKEN, ...more } });
    running.set(name, { child, exit: once(child, "exit") });
    output[name] ??= "";
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output[name] += text));
  }
  const signal = (name, which) => running.get(name).child.kill(which);
  const exitOf = async (name) => (await running.get(name).exit)[0];
  async function kill(name) {
    signal(name, "SIGKILL");
    await exitOf(name);
  }
  t.teardown(async () => {
    await Promise.all([...running.keys()].map(kill));
    if (!t.passed)
      for (const [name, text] of Object.entries(output)) console.log(`${name}:\n${text.slice(-3_000)}`);
  });
  return {
    output,
    signal,
    kill,
    exitOf,
    connect: () => connect({ urls, token: env.APP_TOKEN }),
    cli: (...args) =>
      run(process.execPath, ["src/cli.ts", ...args], { cwd, env: { ...env, TOKEN: env.ADMIN_TOKEN } }),
    startFeed: () => start("feed", ["src/cli.ts", "feed", "0", "feed.jsonl"]),
    async startNode(id) {
      const [at, from] = [ids.indexOf(id), output[id]?.length];
      const PEERS = peers.slice(0, id === "n6" ? 6 : 5).join();
      start(id, ["src/serve.ts", id, "aabbcc"[at], String(port + at)], { PEERS });
      await until(() => output[id].includes("serves clients", from));
    },
  };
}

/** Transfers and counts usage until `stop`. `balances` has what the confirmed transfers must have left. */
function startLoad(client, balances) {
  const counts = { transfers: 0, refused: 0, repeats: 0, used: 0, maybeUsed: 0 };
  let isStopped = false;
  async function transfer(input) {
    for (; ; counts.repeats++)
      try {
        return await client.call("transfer", input).then(() => true);
      } catch (error) {
        if (error instanceof RefusedError) return false;
        if (!["TimeoutError", "BusyError"].includes(error.name)) throw error;
      }
  }
  async function work() {
    while (!isStopped) {
      const [from, to] = [0, 1].map(() => tenants[randomInt(tenants.length)]);
      const amount = randomInt(1, 300);
      if (await transfer({ from, to, amount, key: randomUUID() })) {
        balances[from] -= amount;
        balances[to] += amount;
        counts.transfers++;
      } else counts.refused++;
      await client.call("use", { month, account: from, units: 1 }).then(
        () => counts.used++,
        (error) => (counts.maybeUsed += Number(error.mayCommit)),
      );
      await sleep(20);
    }
  }
  const working = Promise.all([0, 1, 2, 3].map(work));
  return {
    counts,
    /** Waits for further transfers. */
    async progress() {
      const wanted = counts.transfers + 50;
      await Promise.race([working, until(() => counts.transfers >= wanted)]);
    },
    stop() {
      isStopped = true;
      return working;
    },
  };
}

test("the books are exact after a kill, a new node, a removal, a frozen leader and a kill of all", async (t) => {
  t.timeout(1_500_000);
  const folder = temporaryFolder(t);
  await install(folder);
  const { output, signal, kill, exitOf, connect, cli, startFeed, startNode } = await processesIn(t, folder);
  await using client = connect();
  const accounts = client.group("accounts");

  await Promise.all(ids.slice(0, 5).map(startNode));
  const balances = Object.fromEntries(tenants.map((tenant) => [tenant, 1_000]));
  for (const account of tenants)
    await accounts.propose({ account, amount: 1_000 }, { ...patient, key: account });
  t.log(`A nearly empty node:\n${execFileSync("du", ["-k", "-d", "2", "data/n2"], { cwd: folder })}`);
  startFeed();
  const load = startLoad(client, balances);
  async function step(name, work) {
    await work();
    await load.progress();
    console.log(name, JSON.stringify(load.counts));
  }

  await step("steady", () => {});
  await step("killed n5 and the consumer", () => Promise.all([kill("n5"), kill("feed")]));
  t.regex(await cli("status"), /n5 +member, no answer/);
  await step("restarted both", () => Promise.all([startNode("n5"), startFeed()]));
  await step("added n6", () => startNode("n6"));
  await step("removed n1", () => cli("remove", "n1"));
  t.is(await exitOf("n1"), 2);
  const status = await cli("status");
  t.log(status);
  t.notRegex(status, /n1/);
  t.regex(status, /accounts\.\d .*n6/);
  const members = ids.slice(1);
  await step("killed and restarted all", async () => {
    await Promise.all(members.map(kill));
    await Promise.all(members.map(startNode));
  });
  await load.stop();

  // Usage must have reached every node, or the first leader and its successor would charge different amounts.
  await sleep(3_000);
  await cli("invoice", month);
  const rendered = (id) => output[id].split("renders the invoice").length - 1;
  await until(() => members.some((id) => rendered(id) >= 3));
  const frozen = members.find((id) => rendered(id) >= 3);
  const before = rendered(frozen);
  await until(() => rendered(frozen) > before);
  signal(frozen, "SIGSTOP");
  const usage = await client.call("usage", month, patient);
  const used = usage.values().reduce((sum, units) => sum + units, 0);
  t.true(used >= load.counts.used && used <= load.counts.used + load.counts.maybeUsed, `${used} units`);
  for (const [account, units] of usage) balances[account] -= 2 * units;
  const read = async () =>
    Object.fromEntries(
      await Promise.all(tenants.map(async (account) => [account, await accounts.read({ account }, patient)])),
    );
  await until(async () => JSON.stringify(await read()) === JSON.stringify(balances)).catch(() => {});
  t.deepEqual(await read(), balances);
  signal(frozen, "SIGCONT");
  await until(() => /fenced/.test(output[frozen]));
  t.log(`${frozen}: ${output[frozen].match(/.*fenced.*/)}`);
  t.deepEqual(await read(), balances);

  const { position } = await accounts.readAt({ account: "t0" }, { shard: 0 });
  const file = join(folder, "feed.jsonl");
  await until(() => existsSync(file) && readFileSync(file, "utf8").includes(`"${position}"`));
  const changes = readFileSync(file, "utf8")
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line));
  t.true(changes.every((change, at) => change.position.startsWith(`accounts.0/${at + 1}/`)));
  for (const [account, own] of Map.groupBy(changes, ({ event }) => event.account))
    t.is(
      own.reduce((sum, { event }) => sum + event.amount, 0),
      balances[account],
    );
  t.log(`The feed has ${changes.length} events.`);
  const holder = /accounts\.0 +\S+ +(n\d)/.exec(await cli("status"))[1];
  t.regex(await cli("log", `data/${holder}`, "accounts.0"), /"invoice":\{"month":"2027-01"/);
});
