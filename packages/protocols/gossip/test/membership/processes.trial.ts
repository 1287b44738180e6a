// Clusters that are large enough to use neighbors, with one process for each member, default settings and a secret.
import { setTimeout as sleep } from "node:timers/promises";
import { eventually, needs, temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { converge, hasNamespaces, Machines, reportedBy } from "../support/machines.ts";

const trial = needs("network namespaces", hasNamespaces, test.serial);
const without = (members, others) => members.filter((member) => !others.includes(member));
const idsOf = (members) => members.map(({ id }) => id).sort();

async function startCluster(t, size, sockets) {
  t.timeout(900_000);
  const machines = new Machines(temporaryFolder(t), sockets);
  t.teardown(() => machines[Symbol.asyncDispose]());
  const spawn = (i) => machines.spawn(`n${i}`, machines.network.machines[i % 2], 7_000 + i);
  const members = [];
  for (let i = 0; i < size; i += 4) members.push(...(await Promise.all([i, i + 1, i + 2, i + 3].map(spawn))));
  for (const member of members) await machines.start(member, members.slice(0, member === members[0] ? 0 : 1));
  await converge(members);
  return { machines, members };
}

async function survivesFaults(t, { machines, members }) {
  /** Waits for the views, and logs how long that took. */
  async function after(what, ...groups) {
    const began = performance.now();
    await Promise.all(groups.map(([observers, failed]) => converge(observers, failed)));
    t.log(`${what}: ${((performance.now() - began) / 1_000).toFixed(1)} s`);
  }
  await reportedBy(members);

  // The seed is among them.
  const killed = members.slice(0, 4);
  await Promise.all(killed.map(({ process }) => process[Symbol.asyncDispose]()));
  await after("kills", [without(members, killed), killed]);
  for (const [i, { id, machine, port }] of killed.entries())
    members[i] = await machines.spawn(id, machine, port);
  for (const member of members.slice(0, 4)) await machines.start(member, members.slice(-1));
  await after("restarts", [members]);

  const paused = members.slice(4, 8);
  for (const { process } of paused) process.signal("SIGSTOP");
  await after("pauses", [without(members, paused), paused]);
  for (const { process } of paused) process.signal("SIGCONT");
  await after("resumptions", [members]);
  t.deepEqual(await reportedBy(members), idsOf([...killed, ...paused]), "no other member was reported");

  const left = members.filter(({ machine }) => machine === members[0].machine);
  const right = without(members, left);
  machines.network.cut();
  await after("partition", [left, right], [right, left]);
  machines.network.heal();
  await after("healing", [members]);
}

trial("40 members converge after kills, pauses and a partition", async (t) =>
  survivesFaults(t, await startCluster(t, 40, "net")),
);

trial("20 members on libzmq converge after kills, pauses and a partition", async (t) =>
  survivesFaults(t, await startCluster(t, 20, "libzmq")),
);

trial(
  "20 idle members refuse a paused member's twin, and outlast a firewall that forgets all connections",
  async (t) => {
    const { machines, members } = await startCluster(t, 20, "net");
    const first = members[5];
    const twin = await machines.spawn(first.id, first.machine, 8_000);
    // Only members with a lasting connection from the first process know that it runs. An unused link closes after 30 seconds.
    await sleep(10_000);
    const earlier = machines.dialedBy(first);
    await sleep(35_000);
    first.process.signal("SIGSTOP");
    const witnesses = machines.dialedBy(first).filter((member) => earlier.includes(member));
    t.true(witnesses.length >= 3);
    await Promise.all([machines.start(twin, witnesses), sleep(7_000)]);
    t.is(await twin.process.ask({ do: "alive" }), 1, "the twin has not joined during the pause");
    first.process.signal("SIGCONT");
    // They defer the twin until the first process sends again.
    const refusers = async () => {
      const refusals = await twin.process.ask({ do: "refusals" });
      return [...new Set(refusals.filter(({ by }) => by === "there").map(({ peer }) => peer))].sort();
    };
    await eventually(async () => (await refusers()).length >= witnesses.length, 20_000);
    t.deepEqual(await refusers(), idsOf(witnesses), "each of them refuses the twin");
    await twin.process[Symbol.asyncDispose]();
    await converge(members);

    for (const verdict of ["reject with tcp reset", "drop"]) {
      await sleep(10_000);
      await reportedBy(members);
      machines.forgetConnections(verdict);
      await sleep(30_000);
      await converge(members);
      t.true(machines.stoppedPackets() > 0);
      t.deepEqual(await reportedBy(members), [], `no member fails when the firewalls ${verdict}`);
    }
  },
);
