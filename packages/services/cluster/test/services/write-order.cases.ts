// Writes that a program does not await take effect in the order of their calls, whatever happens to the leader.

import { createMembership } from "@coterie/gossip";
import { Link } from "@coterie/service-kit/internal/remote";
import { acceptSimulated, simulatedDialer } from "@coterie/service-kit/internal/testing";
import { World } from "@coterie/simulation";
import test from "ava";
import { openClient } from "../../src/client/connect.ts";
import { startCluster } from "../../src/node/start-cluster.ts";
import { hashOf } from "../../src/tokens/tokens.ts";
import { founders, together } from "../support/nodes.ts";
import { loggerInto } from "../support/token-clients.ts";

const token = "9f2c41d7e08b6a35c7d1";
/** Each client begins at another node. */
const clients = founders.map((id) => `client-${id}`);

async function startNode(host, snapshots) {
  const membership = createMembership(host, { seeds: together.seeds });
  const gateway = { tokens: [{ token, scopes: ["all"] }] };
  const node = await startCluster(host, membership, { founders, gateway, snapshots });
  const admitted = await node.gateway.admit(hashOf(token));
  acceptSimulated(host, (carrier) => node.gateway.acceptRemote(carrier, admitted, ""));
  return node;
}

async function startClient(host) {
  const dialer = simulatedDialer(host);
  let next = clients.indexOf(host.id);
  const dial = async () => dialer.connect(founders[next++ % founders.length]);
  return () =>
    openClient(new Link({ clock: host.clock, random: host.random, dial }), { logger: loggerInto([]) });
}

const services = {
  async store(cluster) {
    const store = await cluster.store();
    return (options) => store.put("key", "", options);
  },
  async queues(cluster) {
    const tasks = await cluster.tasks();
    return (options) => tasks.add("mail", 0, { key: "key", ...options });
  },
};

/** Each fault calls `write` while it lasts. */
const faults = {
  async crashes(world, leader, write, leaderNow) {
    world.crash(leader);
    await write(2, 0.3);
    await world.until(() => leaderNow() !== leader, 10_000);
    await write(8, 1);
  },
  async "is cut off, and then needs a snapshot"(world, leader, write) {
    const mend = world.partition(
      [leader],
      founders.filter((id) => id !== leader),
    );
    await write(12, 400);
    mend();
    await write(5, 100);
  },
};

for (const [group, open] of Object.entries(services))
  for (const [what, fault] of Object.entries(faults))
    test(`order: the writes of nodes and clients keep their order if the leader of the ${group} ${what} [slow]`, async (t) => {
      const snapshots = what === "crashes" ? undefined : { snapshotEntries: 30, trailingEntries: 1 };
      const start = (host) => (clients.includes(host.id) ? startClient(host) : startNode(host, snapshots));
      using world = new World({ seed: 1, nodes: [...founders, ...clients], start });
      await world.until(() => world.ids.every((id) => world.node(id)), 60_000);
      const writers = [];
      for (const id of world.ids) {
        const call = await world.call(
          id,
          async (node) => open(clients.includes(id) ? await node() : node),
          60_000,
        );
        await world.call(id, () => call());
        writers.push({ id, call, results: [] });
      }
      await world.runFor(500);
      const running = () => writers.filter(({ id }) => world.isUp(id));
      const write = async (turns, pauseMs) => {
        for (let turn = 0; turn < turns; turn++) {
          // Calls with different timeouts do not share a batch.
          for (const { id, call, results } of running())
            world.on(id, () => {
              for (const timeoutMs of [30_000, 30_000, 31_000])
                results.push(call({ timeoutMs }).catch(({ name }) => name));
            });
          await world.runFor(pauseMs);
        }
      };
      const leaderNow = () => world.node(running()[0].id).status().groups[group].leader;
      const leader = leaderNow();
      await write(3, 1);
      await fault(world, leader, write, leaderNow);
      for (const { id, results } of running()) {
        const all = await world.call(id, () => Promise.all(results), 60_000);
        // A node's own writes to the store have no session, so a snapshot hides their outcomes.
        const mayBeUnknown = snapshots && group === "store" && founders.includes(id);
        const numbers = all.filter((one) => !mayBeUnknown || one !== "OutcomeUnknownError");
        if (mayBeUnknown && id === leader) t.true(numbers.length < all.length);
        t.deepEqual(
          numbers.filter((one, i) => !(one > (numbers[i - 1] ?? 0))),
          [],
          id,
        );
      }
    });
