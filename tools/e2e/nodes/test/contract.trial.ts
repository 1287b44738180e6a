import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { Cluster, occupy, succeeds } from "./cluster.ts";
import { broker } from "./configurations/broker.ts";
import { demo } from "./configurations/demo.ts";
import { etcd } from "./configurations/etcd.ts";
import { openCluster } from "./configurations/open-cluster.ts";
import { zookeeper } from "./configurations/zookeeper.ts";
import type { Node } from "./node.ts";
import { parseMetrics } from "./prometheus.ts";
import { limitMs, until, Violation } from "./waiting.ts";

/**
 * - `new`: no founder has started.
 * - `healthy`: three voters are ready, and have data.
 * - `survivor`: the first member has all data, and the other two have lost their disks.
 */
type State = "new" | "healthy" | "survivor";

interface Scenario {
  readonly title: string;
  /** The cluster's state before and after the scenario. Default: `healthy`. */
  readonly from?: State;
  readonly to?: State;
  readonly needsConsole?: boolean;
  run(t: ExecutionContext, cluster: Cluster): Promise<void>;
}

const mentionsDamage = /damage|corrupt/i;

/** Stops the node, and overwrites a value in its journal that other records follow. Returns the file's path in the folder. */
async function damageJournal(cluster: Cluster, node: Node): Promise<string> {
  const value = await cluster.write(node);
  for (let i = 0; i < 3; i++) await cluster.write(node);
  await cluster.expectAllWrites([node]);
  await node.stop();
  for (const file of Object.keys(node.files()).filter((path) => path.endsWith(".journal"))) {
    const bytes = readFileSync(join(node.directory, file));
    const at = bytes.indexOf(value);
    if (at < 0) continue;
    writeFileSync(join(node.directory, file), bytes.fill("#", at, at + value.length));
    return file;
  }
  throw new Error(`No journal of ${node.name} contains ${value}.`);
}

async function restartWithoutService(cluster: Cluster, nodes: readonly Node[], when: string): Promise<void> {
  for (const node of nodes) await node.kill();
  for (const node of nodes) node.start();
  await cluster.expectNoService(nodes, when);
}

// The order matters only for speed and strength: disks are lost while the members are still the founders.
const scenarios: readonly Scenario[] = [
  {
    title: "found: two of three founders wait for the third",
    from: "new",
    async run(t, cluster) {
      const [first, second, third] = cluster.members;
      await restartWithoutService(cluster, [first, second], "before the third founder has started");
      const namesThird = new RegExp(`\\b${third.name}\\b`);
      for (const node of [first, second]) {
        await until(`${node.name} logs that it waits for ${third.name}`, async () => {
          if (await succeeds(node.probe("/readyz"))) throw new Violation("It is ready.");
          return node.run!.lines.some((line) => /\bwait/i.test(line) && namesThird.test(line));
        });
        // A node need not listen yet. If it does, it must not invite a restart.
        await until(`${node.name} is live`, () =>
          node.probe("/livez").catch((error) => {
            if (error.cause?.code !== "ECONNREFUSED") throw error;
            t.log(`${node.name} has no liveness probe while it waits.`);
          }),
        );
      }
      await cluster.startAll();
      await cluster.write(first);
      await cluster.expectVote(third);
    },
  },
  {
    title: "metrics are in the text format of Prometheus",
    async run(t, { members, configuration }) {
      for (const node of members) {
        const text = await node.text(configuration.metricsPort, "/metrics", { timeoutMs: limitMs });
        t.not(parseMetrics(text).length, 0);
      }
    },
  },
  {
    title: "console: --console serves the server's panels",
    needsConsole: true,
    async run(t, { members: [node], configuration }) {
      await node.stop();
      node.start("--console", String(node.ports.console), "--insecure-console");
      await node.ready();
      await until("the console answers", () => node.text("console", "/"));
      for (const title of configuration.panels!) {
        const page = await node.text("console", `/?panel=${encodeURIComponent(title)}`, {
          timeoutMs: limitMs,
        });
        t.true(page.includes(`<title>${title} - `), `The console lacks the panel "${title}".`);
      }
    },
  },
  {
    title: "stop: SIGTERM ends the leader with code 0, and the others go on",
    async run(t, cluster) {
      const leader = await cluster.leader();
      t.is(await leader.stop(), 0);
      for (const node of cluster.others(leader)) await cluster.write(node, "after the leader has stopped");
    },
  },
  {
    title: "stop: a port in use ends the node with a clear message",
    async run(t, { members: [node] }) {
      await node.stop();
      for (const port of [node.ports.peer, node.ports.client]) {
        const other = await occupy(port);
        const { outcome, output } = await node
          .start()
          .ended()
          .finally(() => other.close());
        t.true(typeof outcome === "number" && outcome > 0, `The node has ended with ${outcome}.`);
        t.regex(output, new RegExp(`${port}.*(in use|EADDRINUSE)|(in use|EADDRINUSE).*${port}`));
        t.notRegex(output, /^\s+at .*:\d+/m, "The message has a stack trace.");
      }
    },
  },
  {
    title: "lose each disk in turn: a node is ready once it has its data and its vote back",
    async run(_, cluster) {
      const leader = await cluster.leader();
      for (const node of [leader, ...cluster.others(leader)]) {
        await node.loseDisk();
        await cluster.write(cluster.others(node)[0]);
        node.start();
        await node.ready();
      }
      await cluster.expectVote(cluster.others(leader)[1]);
    },
  },
  {
    title: "copy all folders: the nodes wait, name the command adopt, and serve after it",
    async run(t, cluster) {
      const { members } = cluster;
      await Promise.all(members.map((node) => node.copyFolder()));
      await restartWithoutService(cluster, members, "on a copy");
      await until("a node names adopt", () => members.some((node) => /\badopt\b/.test(node.run!.output)));
      for (const node of members) await node.kill();
      for (const node of members) t.is((await node.command(["adopt", node.directory]).ended()).outcome, 0);
    },
  },
  {
    title: "damage a file: the node repairs itself at its start",
    async run(t, cluster) {
      const node = cluster.members[1];
      await damageJournal(cluster, node);
      const run = node.start();
      await cluster.expectVote(node);
      t.regex(run.output, mentionsDamage);
    },
  },
  {
    title: "damage a file: the node deletes nothing while the others are down",
    async run(t, cluster) {
      const node = cluster.members[2];
      const file = await damageJournal(cluster, node);
      for (const other of cluster.others(node)) await other.kill();
      const before = node.files();
      const run = node.start();
      await until(`${node.name} reports the damage`, () => mentionsDamage.test(run.output));
      await cluster.expectNoService([node], "with a damaged journal and no other node");
      const after = node.files();
      t.is(after[file], before[file], `${file} has changed.`);
      t.deepEqual(
        Object.keys(before).filter((path) => !(path in after) && !path.includes("stamp-")),
        [],
      );
      await cluster.startAll();
      await cluster.expectVote(node);
    },
  },
  // No node can serve a read after these two scenarios. The recovery that follows them reads the writes.
  {
    title: "lose two disks: the two do not serve while the survivor is up",
    from: "survivor",
    to: "survivor",
    async run(_, cluster) {
      const [, ...emptied] = cluster.members;
      await restartWithoutService(cluster, emptied, "after two of three disks were lost");
      await restartWithoutService(cluster, emptied, "after a second start without its data");
    },
  },
  {
    title: "lose two disks: the two do not serve while the survivor is paused",
    from: "survivor",
    to: "survivor",
    async run(_, cluster) {
      const [survivor, ...emptied] = cluster.members;
      survivor.signal("SIGSTOP");
      await restartWithoutService(cluster, emptied, "while the survivor is paused");
      await restartWithoutService(cluster, emptied, "after a second start while the survivor is paused");
      survivor.signal("SIGCONT");
      await cluster.expectNoService(emptied, "after the survivor has returned");
    },
  },
  {
    title: "recover: the survivor serves all data alone, and the cluster grows again",
    from: "survivor",
    async run(t, cluster) {
      const { configuration } = cluster;
      const [survivor, ...lost] = cluster.members;
      const recover = (acceptsLoss: boolean) =>
        survivor.command(configuration.recover(survivor, acceptsLoss)).ended();
      const refused = await recover(true);
      t.not(refused.outcome, 0, "A running node was recovered.");
      t.regex(refused.output, /in use|running|another process/i);

      await survivor.stop();
      const before = survivor.files();
      const dryRun = await recover(false);
      t.is(dryRun.outcome, 0, "The dry run has failed.");
      t.not(dryRun.output, "");
      t.deepEqual(survivor.files(), before);

      t.is((await recover(true)).outcome, 0, "The recovery has failed.");
      cluster.members = [survivor];
      await cluster.startAll();
      await cluster.expectAllWrites();
      await configuration.forget?.(survivor, lost);
      await cluster.expectVoters();
      await cluster.write(survivor, "alone");

      for (let i = 0; i < 2; i++) {
        const joining = cluster.newMember();
        await configuration.add(survivor, joining);
        await joining.ready();
      }
      await cluster.expectVote(cluster.members[2]);
    },
  },
  {
    // A write proves a vote only among three voters, so one scenario has both changes.
    title: "add a node, and remove a node",
    async run(_, cluster) {
      const [leaving, node] = cluster.members;
      const joining = cluster.newMember();
      await cluster.configuration.add(node, joining);
      await joining.ready();
      await cluster.expectAllWrites([joining]);
      await cluster.configuration.remove(node, leaving);
      cluster.members = cluster.others(leaving);
      await cluster.expectVoters();
      await leaving.kill();
      await cluster.expectVote(joining);
    },
  },
  {
    title: "replace a node that is lost for good",
    async run(_, cluster) {
      const { configuration } = cluster;
      const [lost, node] = cluster.members;
      await lost.loseDisk();
      cluster.members = cluster.others(lost);
      await cluster.write(node);
      const joining = cluster.newMember();
      if (configuration.replace) await configuration.replace(node, lost, joining);
      else {
        await configuration.remove(node, lost);
        await configuration.add(node, joining);
      }
      await cluster.expectVote(joining);
    },
  },
];

/** The cluster of the last scenario. `state` is undefined if that scenario has failed. */
let last: { readonly cluster: Cluster; state?: State } | undefined;

/** Brings a cluster from the state `now` into the state `wanted`. */
async function prepare(cluster: Cluster, now: State, wanted: State): Promise<void> {
  if (wanted === "new") return;
  const [first, ...others] = cluster.members;
  if (now === "new") await cluster.startAll();
  if (now !== "survivor") {
    await cluster.write(first);
    await cluster.expectAllWrites([first]);
  }
  if (wanted === "survivor") await Promise.all(others.map((node) => node.loseDisk()));
}

for (const configuration of [openCluster, demo, etcd, zookeeper, broker])
  for (const { title, from = "healthy", to = "healthy", needsConsole, run } of scenarios) {
    if (needsConsole && !configuration.panels) continue;
    test.serial(`${configuration.name}: ${title}`, async (t) => {
      const fits = last?.state === from || (last?.state === "healthy" && from === "survivor");
      if (!fits || last!.cluster.configuration !== configuration) {
        await last?.cluster.close();
        last = { cluster: await Cluster.create(configuration), state: "new" };
      }
      const { cluster, state } = last!;
      last = { cluster };
      t.teardown(() => {
        if (t.passed) last = { cluster, state: to };
        else t.log(cluster.logs());
      });
      const play = async () => {
        await prepare(cluster, state!, from);
        await run(t, cluster);
        if (to !== "healthy") return;
        await cluster.startAll();
        await cluster.expectAllWrites();
      };
      // ava prints errors only at the end of the run, but a log at once.
      await t.notThrowsAsync(
        play().catch((error) => {
          t.log(error.message);
          throw error;
        }),
      );
    });
  }

test.after.always(() => last?.cluster.close());
