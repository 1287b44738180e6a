// Runs the examples of --help in a shell, as they are printed. Only the ports are replaced.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { freePorts, temporaryFolder, until } from "@coterie/test-support";
import test from "ava";

test.skipIf(process.platform === "win32")(
  "with --help alone, an operator starts three nodes, loses two, and recovers",
  async (t) => {
    t.timeout(400_000);
    const cwd = temporaryFolder(t);
    const main = join(import.meta.dirname, "../src/main.ts");
    const script = `#!/bin/sh\nexec "${process.execPath}" --conditions=@coterie/source "${main}" "$@"\n`;
    writeFileSync(join(cwd, "coterie-server"), script, { mode: 0o755 });
    const env = {
      PATH: `${cwd}:${process.env.PATH}`,
      NODE_COMPILE_CACHE: join(cwd, "cache"),
      COTERIE_SHARDS: "2",
      COTERIE_METRICS_TOKEN: "scraper",
    };
    const ports = await freePorts(6);
    const shell = async (line) => (await promisify(execFile)("sh", ["-c", line], { cwd, env })).stdout.trim();
    const ask = (words) => shell(`coterie-server ${words}`);

    const nodes = [];
    const kill = (some) => Promise.all(some.map(({ child, ended }) => child.kill("SIGKILL") && ended));
    t.teardown(() => kill(nodes));
    async function type(line) {
      const [, variable] = /^export (\w+)=/.exec(line) ?? [];
      if (variable) env[variable] = await shell(`${line}; echo "$${variable}"`);
      else if (!line.endsWith("&")) return shell(line);
      else {
        const child = spawn("sh", ["-c", `exec env ${line.slice(0, -1)}`], { cwd, env, stdio: "ignore" });
        nodes.push({ child, ended: once(child, "exit") });
      }
    }
    const overview = (await ask("--help")).split("\n");
    async function examplesFor(goal) {
      const [help] = /coterie-server .*--help/.exec(
        overview.find((line) => line.includes("--help") && line.includes(goal)),
      );
      const text = (await shell(help)).replaceAll(
        /:72([012])([01])/g,
        (_, node, use) => `:${ports[2 * node + Number(use)]}`,
      );
      t.notRegex(text, /\bcoterie [a-z]/);
      return text.match(/(?<=^ {2})(export |COTERIE_\w+=|coterie-server ).*/gm);
    }
    async function follow(goal) {
      const outputs = [];
      for (const line of await examplesFor(goal)) outputs.push(await type(line));
      return outputs.join("\n");
    }

    const [seeds, a, b, c, url, ready] = await examplesFor("start one node or three");
    for (const line of [seeds, url, a]) await type(line);
    const get = (path, headers) => fetch(env.COTERIE_URL + path, { headers });
    while (!(await get("/livez").catch(() => false))) await sleep(100);
    t.like(await (await get("/coterie/v1/status")).json(), { error: { code: "STORE_UNAVAILABLE" } });
    for (const line of [b, c, ready]) await type(line);
    t.is((await get("/metrics")).status, 401);
    t.is((await get("/metrics", { authorization: "Bearer scraper" })).status, 200);
    await follow("create the first token");
    const job = await follow("add a job");
    await ask("put greeting hello");
    t.regex(await follow("take a backup"), /has a backup.*queues/);
    await ask("transfer --to b --group queues");
    t.regex(await ask("status"), /queues +│ follower +│ \d+ +│ b /);

    const lose = (id) => rmSync(join(cwd, "data", id), { recursive: true });
    await kill(nodes.splice(1));
    for (const id of ["b", "c"]) lose(id);
    // The advice comes only once the node knows that the voters do not answer.
    await until(async () =>
      /coterie-server recover --help/.test((await t.throwsAsync(ask("status"))).message),
    );
    await kill(nodes.splice(0));
    t.regex(await follow("most nodes are lost"), /a, b, c.*unchanged.*Nothing was changed.*recovered.*Done/s);

    const again = (line) => line.replace(/COTERIE_FOUNDERS=\S+/, "");
    async function expectData() {
      await type(ready);
      t.deepEqual([await ask(`jobs get mail ${job}`), await ask("get greeting")], ["waiting", "hello"]);
    }
    for (const line of [a, again(b), again(c)]) await type(line);
    await ask(`ready --url 127.0.0.1:${ports[2]},127.0.0.1:${ports[4]}`);
    await expectData();
    t.is(JSON.parse(await ask("members --json")).length, 3);

    await kill(nodes.splice(0));
    lose("a");
    const paused = again(a).replace("&", "--restore shop.backup --restore-paused");
    await t.throwsAsync(type(paused), { message: /need a continuous backup/ });
    await type(again(a).replace("&", "--restore shop.backup &"));
    await expectData();
  },
);
