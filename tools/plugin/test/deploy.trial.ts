// Deploys generated apps as the guide "Run your own stack" says, with real processes and a real Prometheus.
import { spawn, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { cpSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { eventually, freePort, needs, until } from "@coterie/test-support";
import ava, { type ExecutionContext } from "ava";
import { parseMetrics } from "../../e2e/nodes/test/prometheus.ts";
import { acceptedBy, startClients, write } from "./support/clients.ts";
import { allProtocols, Deployment, guide, type Node } from "./support/deployment.ts";

const test = ava.serial;
const isInstalled = ["prometheus", "promtool"].every((name) => spawnSync(name, ["--version"]).status === 0);
const read = (path: string) => readFileSync(new URL(path, import.meta.url), "utf8");
const dashboard = JSON.parse(read("../../../packages/services/cluster/deploy/grafana.json"));

/** Waits until `get` returns the value. */
async function becomes(t: ExecutionContext, get: () => unknown, expected: unknown): Promise<void> {
  let last: unknown;
  await eventually(async () => {
    await sleep(100);
    last = await get();
    return isDeepStrictEqual(last, expected);
  }, 60_000);
  t.deepEqual(last, expected);
}

function promtool(args: string[], input = "") {
  const { status, stdout, stderr } = spawnSync("promtool", args, { input, encoding: "utf8" });
  return { status, lines: `${stdout}${stderr}`.split("\n").filter(Boolean) };
}

/** Scrapes the nodes with the guide's rules, and returns a function that runs a query. */
async function startPrometheus(t: ExecutionContext, { folder, machines }: Deployment) {
  const [rules, config] = [join(folder, "rules.yaml"), join(folder, "prometheus.json")];
  const written = /```yaml\n(groups:.*?)```/s.exec(guide)[1];
  writeFileSync(rules, written);
  t.regex(promtool(["check", "rules", rules]).lines.join(), /SUCCESS: 5 rules found/);
  // Each minute of a rule's `for` takes three seconds here.
  writeFileSync(
    rules,
    written.replaceAll(/for: (\d+)m/g, (_, minutes) => `for: ${3 * minutes}s`),
  );
  const targets = Object.values(machines).map(({ http }) => http);
  writeFileSync(
    config,
    JSON.stringify({
      global: { scrape_interval: "1s", evaluation_interval: "1s" },
      rule_files: [rules],
      scrape_configs: [{ job_name: "mystack", static_configs: [{ targets }] }],
    }),
  );
  const address = `127.0.0.1:${await freePort()}`;
  const flags = [
    `--config.file=${config}`,
    `--storage.tsdb.path=${folder}/series`,
    `--web.listen-address=${address}`,
  ];
  const child = spawn("prometheus", flags, { stdio: "ignore" });
  const exit = once(child, "exit");
  t.teardown(() => child.kill("SIGKILL") && exit);
  await until(async () => (await fetch(`http://${address}/-/ready`).catch(() => {}))?.ok);
  return async (query: string) => {
    const response = await fetch(`http://${address}/api/v1/query?${new URLSearchParams({ query })}`);
    const { data, error } = await response.json();
    if (error) throw new Error(`${error}: ${query}`);
    return data.result;
  };
}

needs(
  "Prometheus",
  isInstalled,
  test,
)(
  "Prometheus: the metrics are valid, the dashboard has data, and the guide's alerts fire only for faults",
  async (t) => {
    const cluster = await Deployment.create(t);
    const { nodes } = cluster;
    await cluster.found();
    const query = await startPrometheus(t, cluster);
    const firing = async () =>
      [...new Set((await query('ALERTS{alertstate="firing"}')).map(({ metric }) => metric.alertname))].sort();

    await until(async () => {
      await sleep(200);
      for (const node of Object.values(nodes)) await node.ask("add");
      await nodes.n1.ask("transfer", "n2", 1);
      return (await query('count_over_time(coterie_group_term{group="counter"}[5m]) > 12')).length === 3;
    });
    t.deepEqual(await query('count_over_time(ALERTS{alertstate="firing"}[5m])'), []);
    for (const name of guide.match(/\bcoterie_\w+/g)) t.not((await query(name)).length, 0, name);

    for (const node of Object.values(nodes)) {
      const { text } = await node.get("/metrics");
      t.notThrows(() => parseMetrics(text));
      // These names are older than this function, and the dashboard and existing scrapes use them.
      const isOldName = (line) =>
        /^coterie_(transport|health)_\w+ .*(suffix|abbreviated units|use base unit)/.test(line);
      t.deepEqual(
        promtool(["check", "metrics"], text).lines.filter((line) => !isOldName(line)),
        [],
      );
    }
    const nextRow = dashboard.panels.findIndex(({ type }, index) => type === "row" && index > 0);
    const queries = dashboard.panels
      .slice(0, nextRow)
      .flatMap(({ targets = [] }) => targets.map(({ expr }) => expr));
    t.true(queries.length > 10);
    // An application exports the metrics of its process itself.
    for (const text of queries.filter((text) => !text.includes("process_"))) {
      const result = await query(text.replaceAll("$job", "mystack").replaceAll("$__rate_interval", "5m"));
      t.true(
        result.some(({ value }) => Number.isFinite(Number(value[1]))),
        text,
      );
    }

    // A frozen follower falls behind.
    const { leader } = await nodes.n1.ask("status");
    const [follower] = cluster.othersThan(leader);
    follower.child.kill("SIGSTOP");
    await nodes[leader].ask("add", 1_500);
    await becomes(t, firing, ["FollowerLags", "NodeDown"]);
    t.is((await query('ALERTS{alertname="FollowerLags"}'))[0].metric.peer, follower.id);
    follower.child.kill("SIGCONT");
    await becomes(t, firing, []);

    // A coordinator crashes before it sends its decision, and the last node cannot read the decision without a majority.
    await nodes.n3.stop();
    await nodes.n1.ask("crashAt", "commit:send-decision");
    await t.throwsAsync(nodes.n1.ask("transfer", "n2", 1), { message: /has ended/ });
    await becomes(t, firing, ["NoLeader", "NodeDown", "TransactionInDoubt"]);
    await Promise.all(["n1", "n3"].map((id) => cluster.start(id).ready()));
    await becomes(t, firing, []);

    // The leader loses its majority.
    const survivor = nodes[(await nodes.n1.ask("status")).leader];
    const lost = cluster.othersThan(survivor.id);
    for (const node of lost) await node.stop("SIGKILL");
    t.is((await survivor.get("/ready")).status, 503);
    await becomes(t, firing, ["NoLeader", "NodeDown"]);
    await Promise.all(lost.map(({ id }) => cluster.start(id).ready()));
    await becomes(t, firing, []);
  },
);

const sum = (numbers: number[]) => numbers.reduce((a, b) => a + b, 0);

/** Under steady traffic, a running app with all protocols grows to five nodes, shrinks to three, and is destroyed and restored. */
async function growShrinkAndRestore(t: ExecutionContext, cluster: Deployment, groups: number): Promise<void> {
  const { nodes, app } = cluster;
  const bytes = sum(readdirSync(app, { recursive: true }).map((file) => statSync(join(app, file)).size));
  t.true(bytes < 70e6);
  const before = { total: await nodes.n1.ask("total"), balances: await nodes.n1.ask("balances") };
  await nodes.n1.ask("propose", "first");
  await nodes.n1.ask("tag", "early");
  for (const id of cluster.ids) await nodes[id].ask("startTraffic");
  const votersAre = async (ids: string[]) => {
    for (const id of ids) await becomes(t, () => nodes[id].ask("voters"), Array(groups).fill(ids.join()));
  };

  // The old nodes keep running with the old list.
  for (const id of ["n4", "n5"]) await cluster.newMachine(id);
  cluster.ids.push("n4", "n5");
  for (const node of ["n4", "n5"].map((id) => cluster.start(id))) {
    await node.ready();
    t.true((await node.ask("tags")).includes("early"));
    t.false(await node.ask("isFounder"));
    await node.ask("startTraffic");
  }
  await votersAre(cluster.ids);

  const refused = await cluster.remove("n1", "n2", { COTERIE_SECRET: randomBytes(32).toString("hex") });
  t.is(refused.status, 1);
  t.regex(refused.output, /COTERIE_SECRET/);
  t.like(await cluster.remove("n9", "n2"), { status: 1 });
  t.regex(
    (await cluster.remove("--group counter", "n2")).output,
    /"counter" cannot be dropped while it runs/,
  );
  await votersAre(cluster.ids);

  const reports = [];
  const { leader } = await nodes.n1.ask("status");
  const dead = ["n1", "n2"].find((id) => id !== leader);
  for (const id of [leader, dead]) reports.push(await nodes[id].ask("stopTraffic"));
  const rest = cluster.ids.filter((id) => id !== leader && id !== dead);
  // A crashed machine loses the tags that it has not sent.
  await until(async () => (await nodes[rest[0]].ask("tags")).includes(reports[1].tags.at(-1)));
  await nodes[dead].stop("SIGKILL");
  t.is((await nodes[leader].ask("status")).role, "leader");
  for (const id of [leader, dead, dead]) t.like(await cluster.remove(id, leader), { status: 0 });
  t.is(await nodes[leader].ended, 2);
  for (const isEmptied of [false, true]) {
    if (isEmptied) await cluster.newMachine(dead);
    const node = cluster.start(dead);
    t.is(await node.ended, 2);
    t.regex(node.output, /^COTERIE_ID names a node that was removed/m);
  }
  cluster.ids = rest;
  await votersAre(rest);
  for (const id of rest) {
    await becomes(t, async () => [...new Set(await nodes[id].ask("owners"))].sort(), rest);
    for (const gone of [leader, dead])
      await becomes(t, async () => (await nodes[id].ask("members"))[gone], "left");
    const listed = JSON.parse((await nodes[id].get("/nodes")).text);
    t.deepEqual(listed.flatMap(({ id, state }) => (state === "member" ? [id] : [])).sort(), rest);
  }

  // The last node's calls are still in flight when all nodes stop.
  for (const id of rest) reports.push(await nodes[id].ask("stopTraffic"));
  const [total, balances] = [await nodes[rest[0]].ask("total"), await nodes[rest[0]].ask("balances")];
  await nodes[rest.at(-1)].ask("startTraffic");
  await until(async () => (await nodes[rest[0]].ask("total")) > total + 10);
  t.deepEqual(await Promise.all(rest.map((id) => nodes[id].stop())), [0, 0, 0]);
  for (const id of rest) await cluster.backUp(id);
  await Promise.all(rest.map((id) => cluster.start(id).ready()));
  await nodes[rest[0]].ask("tag", "late");
  t.notRegex(cluster.output, /may be incomplete/);
  await cluster.restore();
  await until(() => cluster.output.includes("transactions may be incomplete"));

  const isCounted = (kind: string, found: number) => {
    const [done, failed] = [
      sum(reports.map((one) => one[kind])),
      sum(reports.map((one) => one.failed[kind])),
    ];
    t.log(`${done} ${kind} acknowledged, ${failed} failed`);
    return reports.every((one) => one[kind] > 0) && found >= done && found <= done + failed;
  };
  t.log(`${bytes} bytes built; removed the leader ${leader} and the dead ${dead}`);
  t.true(isCounted("adds", total - before.total));
  t.true(isCounted("transfers", balances[1] - before.balances[1]));
  await votersAre(rest);
  for (const id of rest) {
    t.true((await nodes[id].ask("total")) > total + 10);
    const restored = await nodes[id].ask("balances");
    t.is(sum(restored), 300);
    t.true(restored[1] >= balances[1]);
    const tags = new Set(await nodes[id].ask("tags"));
    t.deepEqual(
      reports.flatMap((one) => one.tags).filter((tag) => !tags.has(tag)),
      [],
    );
    t.false(tags.has("late"));
    t.is(await nodes[id].ask("propose", "second"), "first");
    await nodes[id].ask("add");
  }
  t.false(cluster.output.includes(cluster.secret));
}

test("under steady traffic, the app grows to five nodes, shrinks to three, and is backed up, destroyed and restored", async (t) => {
  const cluster = await Deployment.create(t);
  await cluster.found();
  t.deepEqual(
    [await cluster.nodes.n1.ask("total"), await cluster.nodes.n1.ask("balances")],
    [0, [100, 100, 100]],
  );
  await growShrinkAndRestore(t, cluster, 5);
});

test("under steady requests, an app gets a new group and crdt, and then grows, shrinks and is restored", async (t) => {
  const oldProtocols = allProtocols.filter((protocol) => protocol !== "crdt");
  const cluster = await Deployment.create(t, oldProtocols);
  const { nodes, ids } = cluster;
  await cluster.found();
  await nodes.n1.ask("propose", "first");
  const processes = Object.values(nodes);
  const clients = startClients(cluster, { counter: 20, bank: 300, tags: 200, visits: 200 });
  t.teardown(clients.stop);
  const { outcomes } = clients;
  const acknowledged = (part: string) => outcomes.filter((one) => one.part === part && one.status === 200);
  const serves = async (node: Node, ...parts: string[]) => {
    for (const part of parts)
      await until(async () => {
        await sleep(100);
        const accepted = acceptedBy(node);
        return acknowledged(part).some(({ id }) => accepted.has(id));
      }, 90_000);
  };
  const upgrade = async (id: string) => {
    t.is(await nodes[id].stop(), 0, nodes[id].output);
    processes.push(cluster.start(id));
    for (const node of Object.values(nodes)) await node.ready();
    await serves(nodes[id], "counter", "bank");
    t.is(await nodes[id].ask("propose", "second"), "first");
    t.true(await nodes[id].ask("isFounder"));
    await becomes(t, () => nodes[id].ask("members"), { n1: "alive", n2: "alive", n3: "alive" });
  };
  for (const node of processes) await serves(node, "counter", "bank");

  await cluster.build(allProtocols, { newGroup: "visits" });
  for (const [index, id] of ids.entries()) {
    // These requests are certain to be running at the SIGTERM, and make their writes after it.
    const held = ["counter", "bank"].map((part) => write(nodes[id], part, "untilStop", `${part}-${id}`));
    await until(() => ["counter", "bank"].every((part) => acceptedBy(nodes[id]).has(`${part}-${id}`)));
    await upgrade(id);
    outcomes.push(...(await Promise.all(held)));
    await serves(nodes[id], "tags");
    const missing = ids.slice(index + 1);
    if (missing.length === 0) break;
    for (const upgraded of ids.slice(0, index + 1)) {
      const named = (error: Error) =>
        /^visits on \w+: NotBegunError: .* waits for (.*?):/.exec(error.message)?.[1];
      await becomes(t, () => nodes[upgraded].ask("visits").catch(named), missing.join(", "));
      const { status, text } = await write(nodes[upgraded], "visits");
      t.is(status, 500);
      t.regex(
        text,
        /^The request has failed\. Its last step has had no effect\.\nGroup "visits" begins once/,
      );
    }
    t.deepEqual(acknowledged("visits"), []);
  }
  for (const id of ids) await serves(nodes[id], "visits");
  await until(() => acknowledged("visits").length >= 30, 90_000);
  await clients.stop();

  const accepted = new Set(processes.flatMap((node) => [...acceptedBy(node)]));
  const failed = outcomes.filter(({ id, status }) => accepted.has(id) && status !== 200);
  t.deepEqual(failed, []);
  const found = {
    counter: await nodes.n1.ask("total"),
    bank: (await nodes.n2.ask("balances"))[1] - 100,
    visits: await nodes.n3.ask("visits"),
  };
  for (const [part, count] of Object.entries(found)) t.is(count, acknowledged(part).length, part);
  const tags = acknowledged("tags")
    .map(({ id }) => id)
    .sort();
  for (const id of ids) await becomes(t, () => nodes[id].ask("tags"), tags);

  await growShrinkAndRestore(t, cluster, 6);
  for (const id of cluster.ids) {
    t.is(await nodes[id].ask("visits"), found.visits);
    const restored = new Set(await nodes[id].ask("tags"));
    t.true(tags.every((tag) => restored.has(tag)));
  }
});

test("a stack without commit is backed up one node at a time under steady traffic, and restored", async (t) => {
  const cluster = await Deployment.create(
    t,
    allProtocols.filter((protocol) => protocol !== "commit"),
  );
  const { nodes, ids } = cluster;
  await cluster.found();
  await nodes.n1.ask("propose", "first");
  await nodes.n1.ask("add", 100);
  for (const id of ids) await nodes[id].ask("tag", id);
  let acknowledged = 100;
  for (const id of ids) {
    const [writer] = cluster.othersThan(id);
    await writer.ask("startTraffic");
    t.is(await nodes[id].stop(), 0);
    await cluster.backUp(id);
    await cluster.start(id).ready();
    const { adds, failed } = await writer.ask("stopTraffic");
    t.true(adds > 0);
    t.is(failed.adds, 0);
    if (id !== "n3") acknowledged += adds;
  }
  await cluster.restore();
  for (const id of ids) {
    t.true((await nodes[id].ask("total")) >= acknowledged);
    t.deepEqual(
      (await nodes[id].ask("tags")).filter((tag) => ids.includes(tag)),
      ids,
    );
    t.is(await nodes[id].ask("propose", "second"), "first");
  }
});

test("a rolling restart under steady Raft writes fails no write of the other nodes", async (t) => {
  const cluster = await Deployment.create(t);
  const { nodes, ids } = cluster;
  await cluster.found();
  let acknowledged = 0;
  const currentLeader = async () => (await nodes.n1.ask("status")).leader;
  for (const id of [...ids, currentLeader, currentLeader]) {
    const node = nodes[typeof id === "string" ? id : await id()];
    const others = cluster.othersThan(node.id);
    for (const other of others) await other.ask("startWriting");
    await sleep(500);
    t.is(await node.stop(), 0, node.output);
    for (const other of others) {
      const { leader, voters } = await other.ask("status");
      t.not(leader, node.id);
      t.deepEqual(voters.toSorted(), ids);
      await becomes(t, async () => (await other.ask("members"))[node.id], "left");
    }
    await cluster.start(node.id).ready();
    for (const other of others) {
      const outcomes = await other.ask("stopWriting");
      t.deepEqual([...new Set(outcomes)], ["ok"]);
      acknowledged += outcomes.length;
    }
  }
  t.log(`${acknowledged} writes`);
  for (const id of ids) t.is(await nodes[id].ask("total"), acknowledged);
  const lines = cluster.output
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  t.true(lines.some(({ level, group, msg }) => level === "info" && group === "counter" && /lead/.test(msg)));
  t.deepEqual(
    lines.filter(({ level }) => level === "error"),
    [],
  );
  t.false(cluster.output.includes(cluster.secret));
});

test("each machine is replaced in turn while another cluster inherits its address, and no write is lost or passed on", async (t) => {
  const [cluster, staging] = [await Deployment.create(t), await Deployment.create(t)];
  const { nodes, ids } = cluster;
  // So the first nodes of staging also call the old machines that still run.
  Object.assign(staging, { name: "staging", secret: cluster.secret });
  for (const id of ids) staging.machines[id].address = cluster.machines[id].address;
  const stagingTags: Promise<unknown>[] = [];
  const inherit = async (id: string) => {
    const heir = staging.start(id);
    await until(() => heir.output.includes("listens at"));
    stagingTags.push(heir.ask("tag", `staging-${id}`));
    // The clusters get time to call each other.
    await sleep(3_000);
  };

  await cluster.found();
  await nodes.n1.ask("propose", "first");
  const alive = { n1: "alive", n2: "alive", n3: "alive" };
  await becomes(t, () => nodes.n1.ask("members"), alive);
  const owners = await nodes.n1.ask("owners");
  const balances = [100, 100, 100];
  let total = 0;
  for (const [index, id] of ids.entries()) {
    const next = (index + 1) % ids.length;
    const other = nodes[ids[next]];
    const transfer = (amount: number) => {
      balances[index] -= amount;
      balances[next] += amount;
      return nodes[id].ask("transfer", other.id, amount);
    };
    await nodes[id].ask("add", 100);
    await transfer(5 + index);
    await nodes[id].ask("tag", id);
    if (id === "n2") {
      // This machine crashes after it has decided a transfer, and before it has told the accounts.
      await becomes(t, () => other.ask("tags"), ["n1", "n2"]);
      await nodes.n2.ask("crashAt", "commit:send-decision");
      await t.throwsAsync(transfer(20), { message: /has ended/ });
    }
    const node = await cluster.replace(id, async () => {
      await inherit(id);
      await other.ask("add", 10);
    });
    total += 110;
    t.deepEqual(await node.ask("tags"), ids.slice(0, index + 1));
    t.is(await node.ask("total"), total);
    t.deepEqual(await node.ask("balances"), balances);
    t.is(await node.ask("propose", "second"), "first");
    t.false(await node.ask("isFounder"));
    for (const one of ids) await becomes(t, () => nodes[one].ask("members"), alive);
    t.deepEqual(await node.ask("owners"), owners);
  }

  await Promise.all(stagingTags);
  for (const node of Object.values(staging.nodes)) {
    await node.ready();
    await becomes(t, () => node.ask("tags"), ["staging-n1", "staging-n2", "staging-n3"]);
    await becomes(t, () => node.ask("members"), alive);
    t.is(await node.ask("total"), 0);
    t.deepEqual(await node.ask("balances"), [100, 100, 100]);
    t.is(await node.ask("propose", "staging"), "staging");
  }
  await staging.nodes.n1.ask("add");
  await staging.nodes.n1.ask("transfer", "n2", 1);

  // No founder is left. Any two of the replacements have all the data on disk.
  for (const id of ids) await nodes[id].stop("SIGKILL");
  await Promise.all(["n2", "n3"].map((id) => cluster.start(id).ready()));
  t.is(await nodes.n3.ask("total"), total);
  t.deepEqual(await nodes.n3.ask("balances"), balances);
  t.deepEqual(await nodes.n3.ask("tags"), ids);
  t.is(await nodes.n3.ask("propose", "third"), "first");
  t.false(await nodes.n3.ask("isFounder"));
  t.regex(cluster.output, /cluster production\b.*cluster staging/);
  t.notRegex(cluster.output, /keepAll/);
});

test("a folder that moves to a new machine keeps its data and the chosen value, and gets its votes back", async (t) => {
  const cluster = await Deployment.create(t);
  const { nodes, machines } = cluster;
  await cluster.found();
  await nodes.n1.ask("transfer", "n2", 5);
  await nodes.n2.ask("propose", "first");
  await nodes.n2.stop();
  const { data } = machines.n2;
  await cluster.newMachine("n2");
  cpSync(data, machines.n2.data, { recursive: true });
  await cluster.start("n2").ready();
  t.deepEqual(await nodes.n3.ask("balances"), [95, 105, 100]);
  await nodes.n1.stop();
  await nodes.n2.ask("add");
  t.is(await nodes.n2.ask("propose", "second"), "first");
});

test("a replacement is found by nodes that have restarted with its old address", async (t) => {
  const cluster = await Deployment.create(t);
  const { nodes } = cluster;
  await cluster.found();
  await nodes.n1.ask("propose", "first");
  for (const id of cluster.ids) await nodes[id].stop("SIGKILL");
  await Promise.all(["n1", "n2"].map((id) => cluster.start(id).ready()));
  await cluster.replace("n3");
  t.deepEqual(await nodes.n1.ask("balances"), [100, 100, 100]);
});

test("two emptied nodes begin no second cluster, are not ready, and name the third", async (t) => {
  const cluster = await Deployment.create(t, ["raft"]);
  await cluster.found();
  for (const id of cluster.ids) await cluster.nodes[id].stop();
  for (const id of ["n2", "n3"]) await cluster.newMachine(id);
  const nodes = ["n2", "n3"].map((id) => cluster.start(id));
  for (const node of nodes) await until(() => /has not joined yet.*waits for n1\./.test(node.output), 60_000);
  for (const node of nodes) for (const path of ["/ready", "/nodes"]) t.is((await node.get(path)).status, 503);
  for (const node of nodes) t.is(await node.stop(), 0, node.output);
});

test("a node is not ready while it stops", async (t) => {
  const cluster = await Deployment.create(t, ["crdt"]);
  const { n1, n2 } = await cluster.found().then(() => cluster.nodes);
  // n1 then waits for this peer before it closes.
  await n2.stop("SIGKILL");
  const ended = n1.stop();
  await until(() => n1.output.includes("is stopping"));
  t.deepEqual(await n1.get("/ready"), { status: 503, text: "The node is stopping.\n" });
  t.is(await ended, 0);
});

test("a stopping node refuses new requests, and says of one that does not finish that it may have taken effect", async (t) => {
  const cluster = await Deployment.create(t, ["raft"]);
  const { n1 } = await cluster.found().then(() => cluster.nodes);
  const endless = write(n1, "counter", "forEver");
  await until(() => acceptedBy(n1).size === 1);
  const ended = n1.stop();
  await until(() => n1.output.includes("is stopping"));
  t.like(await write(n1, "counter"), { status: 503, text: "The node is stopping.\n" });
  t.like(await endless, { status: 500, text: "The request has failed. It may have taken effect.\n" });
  t.is(await ended, 0);
  t.regex(n1.output, /ends 1 requests/);
});

for (const protocol of ["transport", "shards", ...allProtocols])
  test(`an unchanged app with only ${protocol} starts, gets a new machine, grows, shrinks and stops`, async (t) => {
    const cluster = await Deployment.create(t, [protocol], { keepExamples: true });
    const hasRun = (node: Node) => until(() => node.output.includes(`"msg":"${protocol}: `));
    await cluster.found();
    for (const node of Object.values(cluster.nodes)) await hasRun(node);
    t.like(
      JSON.parse((await cluster.nodes.n1.get("/nodes")).text),
      cluster.ids.map((id) => ({ id, state: "member" })),
    );
    await hasRun(await cluster.replace("n1"));
    t.true(parseMetrics((await cluster.nodes.n1.get("/metrics")).text).length > 0);
    await cluster.newMachine("n4");
    cluster.ids.push("n4");
    await cluster.start("n4").ready();
    await hasRun(cluster.nodes.n4);
    t.like(await cluster.remove("n3", "n4"), { status: 0 });
    t.is(await cluster.nodes.n3.ended, 2);
    for (const node of cluster.othersThan("n3")) t.is(await node.stop(), 0, node.output);
    t.notRegex(cluster.output, /Error/);
  });

test("a sharded app serves its routes on any node, and its commands show zones and logs", async (t) => {
  const cluster = await Deployment.create(t, ["shards", "commit"], { keepExamples: true });
  const nodes = cluster.ids.map((id) => cluster.start(id, { COTERIE_ZONE: `rack-${id}` }));
  for (const node of nodes) await until(() => node.output.includes('"msg":"commit: the savings'));
  const post = async ({ env }: Node, path: string) =>
    (await fetch(`http://${env.COTERIE_HTTP}${path}`, { method: "POST" })).status;
  for (const node of nodes) {
    t.is(await post(node, "/deposit?account=ada&amount=50&key=a"), 200);
    t.is(await post(node, "/transfer?from=ada&to=bob&amount=20&key=b"), 200);
  }
  t.is(await post(nodes[0], "/transfer?from=ada&to=bob&amount=31"), 409);
  t.is(await post(nodes[0], "/transfer?from=ada&to=bob&amount=-1"), 400);
  t.deepEqual(JSON.parse((await nodes[1].get("/balance?account=ada")).text), { balance: 30 });

  t.regex((await cluster.run("admin.mjs status", "n1")).output, /^n3 +member +rack-n3 .*^ledger\.11 +n\d/ms);
  const [, shard] = /the account n1 is in shard (\d+)/.exec(nodes[0].output);
  t.regex((await cluster.run(`admin.mjs log ledger.${shard}`, "n2")).output, /account: 'n1', amount: 10/);
  t.like(await cluster.run("admin.mjs log", "n1"), { status: 2 });
  t.like(await cluster.run("remove.mjs n3", "n1"), { status: 0, output: "n3 is removed.\n" });
});

test("values work as people save them, and a node may listen elsewhere than it advertises", async (t) => {
  const cluster = await Deployment.create(t, ["gossip", "raft"]);
  const { machines, secret } = cluster;
  const ipv6 = createServer().listen(0, "::1");
  const hasIpv6 = await once(ipv6, "listening").then(
    () => ipv6.close(),
    () => false,
  );
  const listen = machines.n2.address;
  machines.n2.address = listen.replace("127.0.0.1", "localhost");
  machines.n1.address = machines.n1.address.replace("127.0.0.1", "localhost");
  if (hasIpv6)
    for (const key of ["address", "http"]) machines.n3[key] = machines.n3[key].replace("127.0.0.1", "[::1]");
  else t.log("This machine has no IPv6.");
  const peers = `n3=${machines.n3.address}, n1=${machines.n1.address},\n n2=${machines.n2.address},\n`;
  const nodes = [
    cluster.start("n1", {
      COTERIE_ID: " n1\n",
      COTERIE_SECRET: `${secret}\r\n`,
      COTERIE_LISTEN: "",
      COTERIE_PEERS: peers,
    }),
    cluster.start("n2", {
      COTERIE_LISTEN: `${listen} `,
      COTERIE_CLUSTER: "production\n",
    }),
    cluster.start("n3"),
  ];
  for (const node of nodes) await node.ready();
  for (const node of nodes)
    await becomes(t, () => node.ask("members"), { n1: "alive", n2: "alive", n3: "alive" });
});

test("the log names a wrong secret or cluster name on a first start and on a restart, and shows no secret", async (t) => {
  // Gossip would report a failed handshake by itself.
  const cluster = await Deployment.create(t, ["raft"]);
  const { nodes } = cluster;
  await cluster.found();
  const wrongSecret = { COTERIE_SECRET: randomBytes(32).toString("hex") };
  const wrongName = { COTERIE_CLUSTER: "staging" };
  const namesSecret = /the handshake fails.*same secret/;
  const namesClusters = /cluster staging.*cluster production|cluster production.*cluster staging/;
  const logs = async (changes: Record<string, string>, cause: RegExp) => {
    const node = cluster.start("n3", changes);
    await eventually(() => cause.test(node.output), 90_000);
    t.regex(node.output, cause);
    t.not((await node.get("/ready")).status, 200);
    await node.stop();
  };

  await nodes.n3.stop();
  await logs(wrongSecret, namesSecret);
  // The folder knows its cluster, so the node does not even start.
  const renamed = cluster.start("n3", wrongName);
  t.is(await renamed.ended, 2);
  t.regex(renamed.output, namesClusters);
  t.notRegex(renamed.output, /adoptFolder/);
  await cluster.start("n3").ready();
  await nodes.n3.stop();

  for (const [wrong, cause] of [
    [wrongSecret, namesSecret],
    [wrongName, namesClusters],
  ] as const) {
    await cluster.newMachine("n3");
    // The second start finds the folder that the first one has left.
    for (const _ of ["first start", "restart"]) await logs(wrong, cause);
  }
  for (const secret of [cluster.secret, wrongSecret.COTERIE_SECRET]) t.false(cluster.output.includes(secret));
});

test("a bad value is refused by its variable's name, and the secret is never printed", async (t) => {
  const cluster = await Deployment.create(t, ["transport"]);
  const { machines, secret, app } = cluster;
  await cluster.found();
  for (const id of ["n1", "n3"]) await cluster.nodes[id].stop();
  await cluster.newMachine("n1");
  const own = `n1=${machines.n1.address}`;
  const refused = {
    COTERIE_ID: ["", '"n1"', `n1 ${secret}`],
    COTERIE_CLUSTER: [" ", "a b"],
    COTERIE_PEERS: [
      "",
      secret,
      own,
      `${own},${own}`,
      `${own},n2=localhost:1`,
      `${own},n2=tcp://::1:7601`,
      `${own},n2=tcp://0.0.0.0:7601`,
      `${own},n2=tcp://localhost:65536`,
      "n2=tcp://localhost:1,n3=tcp://localhost:2",
    ],
    COTERIE_DATA: ["", "data", join(app, "node.mjs"), machines.n2.data, machines.n3.data],
    COTERIE_SECRET: ["short", `"${secret}"`, /COTERIE_SECRET=(.*)/.exec(guide)[1]],
    COTERIE_LISTEN: ["7601", "tcp://127.0.0.1:0", machines.n2.address],
    COTERIE_HTTP: ["7600", "http://127.0.0.1:7600", machines.n2.http],
  };
  const refuses = async (name: string, changes: Record<string, string>) => {
    const node = cluster.start("n1", changes);
    t.is(
      await Promise.race([node.ended, sleep(30_000, "running", { ref: false })]),
      2,
      JSON.stringify(changes),
    );
    t.regex(node.output, new RegExp(`^${name} `, "m"));
  };
  for (const [name, values] of Object.entries(refused))
    for (const value of values) await refuses(name, { [name]: value });
  await refuses("COTERIE_SECRET", {
    COTERIE_SECRET: "",
    COTERIE_LISTEN: machines.n1.address.replace("127.0.0.1", "0.0.0.0"),
  });
  t.false(cluster.output.includes(secret));
});
