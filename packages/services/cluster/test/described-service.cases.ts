// A service that exists only in this file. Its description is all that the nodes and the client know about it.
import { carrierPair, Link } from "@coterie/client-protocol/internal";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { clientHost } from "../src/client/client-host.ts";
import { ClusterClient } from "../src/client/cluster-client.ts";
import { NodeView } from "../src/client/node-view.ts";
import type { ServiceDescription } from "../src/services/description.ts";
import { nodeServices } from "../src/services/list.ts";
import { clientServices } from "../src/services/on-clients.ts";
import { addressOf, began, founders, Nodes } from "./nodes.ts";

interface Tally extends AsyncDisposable {
  add(amount: number): Promise<number>;
  version?(): number;
}

/** A replicated sum. Draining adds 100, which works only while the service can still reach its log. */
function describeTally(version = 2): ServiceDescription<Tally> {
  const machine = () =>
    stateMachine({
      version,
      versionOf: (command) => command.version ?? 0,
      initial: () => ({ sum: 0 }),
      apply: (state, { amount }) => (state.sum += amount),
    });
  return {
    name: "tally",
    replication: {
      machines: () => new Map([["tally", machine()]]),
      upgrade: (latest) => ({ version: latest, command: { amount: 0, version: latest } }),
      jump: () => ({ amount: 1_000 }),
    },
    async open({ host, log, voters }) {
      const group = await log(host, { group: "tally", voters, stateMachine: machine() });
      return {
        add: (amount) => group.propose({ amount }),
        version: () => group.status().requiredVersion,
        [Symbol.asyncDispose]: () => group[Symbol.asyncDispose](),
      };
    },
    methods: { tally: (_, tally) => ({ add: { run: (amount) => tally.add(Number(amount)) } }) },
    connect: (_, link) => ({
      add: (amount) => link.call("tally.add", amount, {}),
      async [Symbol.asyncDispose]() {},
    }),
    metrics: (tally) => ({ tally_version: tally.version() }),
    drain: async (tally) => void (await tally.add(100)),
  };
}

const listWith = (description) => new Map([...nodeServices, [description.name, description]]);
const serviceList = listWith(describeTally());
const add = (amount) => async (cluster) => (await cluster.services(["tally"])).tally.add(amount);

async function clientOf({ host: { clock, random }, gateway }) {
  const [near, far] = carrierPair(clock);
  gateway.acceptLocal(far);
  const link = new Link({ clock, random: random.fork("link"), dial: async () => near });
  const view = new NodeView(link, undefined);
  await view.start({});
  return new ClusterClient(clientHost(link), link, {}, view, undefined, [...serviceList.values()]);
}

test("a described service serves nodes and clients, has metrics, drains, and survives a restart [slow]", async (t) => {
  const nodes = await began("described", [...founders, "d"], { serviceList });
  await nodes.ask("a", async (node) => {
    await using client = await clientOf(node);
    t.is(await add(1)(client), 1);
    t.true(client.status().services.includes("tally"));
  });
  t.is(await nodes.ask("b", add(2)), 103, "the client has drained");
  await nodes.world.runFor(2_000);
  const text = nodes.world.node("c").prometheus();
  t.regex(text, /^coterie_tally_version 2$/m);
  t.regex(text, /group="tally"/);

  await nodes.ask("c", (node) => node.close());
  for (const id of founders) nodes.world.crash(id);
  for (const id of founders) await nodes.start(id);
  await nodes.start("d", { founders: [], seeds: [addressOf("a")], serviceList });
  t.true(await nodes.up(...founders, "d"));
  t.is(await nodes.ask("d", add(4)), 207, "c has drained, and a new node gets the state");
  t.deepEqual(nodes.world.failures, []);
});

test("a backup has a described service, and only a node with its version restores it", async (t) => {
  const old = await began("described backup", founders, { serviceList });
  await old.ask("a", add(7));
  await old.world.runFor(2_000);
  const chunks = await old.ask("b", (node) => Array.fromAsync(node.backup()));
  async function* restore() {
    yield* chunks;
  }
  const restoredWith = async (list) => {
    const nodes = new Nodes("described restore", ["a"]);
    await nodes.start("a", { founders: ["a"], restore, serviceList: list });
    await nodes.world.until(() => nodes.world.node("a") || nodes.world.failures.length > 0, 10_000);
    return nodes.world.failures[0]?.error.message ?? nodes.ask("a", add(0));
  };
  t.is(await restoredWith(serviceList), 1_007);
  t.regex(await restoredWith(listWith(describeTally(1))), /needs version 2 of the service tally/);
  t.regex(await restoredWith(nodeServices), /has the service tally/);
});

test("clients and nodes list the same services", (t) => {
  t.deepEqual(
    clientServices.map(({ name }) => name),
    [...nodeServices.keys()],
  );
});
