import { deepEqual, equal, ok } from "node:assert/strict";
import { createMembership } from "@coterie/gossip";
import { NodeHealth } from "@coterie/node-kit";
import { World } from "@coterie/simulation";
import { workAndRecover } from "@coterie/simulation/test/recovery";
import { failEveryCall } from "@coterie/test-support/failing-ports";
import test from "ava";
import { measureMachine } from "../../src/node/quota/capacity.ts";
import { startCluster } from "../../src/node/start-cluster.ts";
import { backupTo, problemsOf, TestBucket } from "../support/backups.ts";

async function scenario(ports) {
  const objects = new TestBucket();
  const bucket = { url: objects.url };
  for (const name of ["create", "read", "list", "remove"]) bucket[name] = objects[name].bind(objects);
  using world = new World({
    seed: "ports",
    nodes: 1,
    machines: { stateFiles: {}, diskBytes: 2 ** 32 },
    start(host) {
      host.warn = () => {};
      host.health = new NodeHealth({ clock: host.clock, warn: host.warn, intervalMs: 8_000 });
      ports.watch("disk", host.disk);
      ports.watch("state", host.stateDisk);
      const measure = () => measureMachine({ data: ".", store: "state", queues: "state" }, host);
      return startCluster(host, createMembership(host, { seeds: [] }), {
        founders: ["n1"],
        log() {},
        stateFolder: "state",
        snapshots: { snapshotEntries: 4, trailingEntries: 1 },
        journal: { journalSegmentBytes: 65_536, journalBytesMax: 524_288 },
        ...ports.watch("machine", { measure }),
        ...backupTo(ports.watch("bucket", bucket), { retentionMs: 5_000, intervalMs: 1_000 }),
      });
    },
  });
  const stored = [];
  const work = async (cluster, round) => {
    const store = await cluster.store();
    for (let i = 0; i < 4; i++) {
      await store.put(`${round}/${i}`, "value");
      stored.push(`${round}/${i}`);
    }
    for (const key of stored) ok(await store.get(key), `${key} is lost`);
    await (await (await cluster.queues()).open("mail")).put(round);
  };
  await workAndRecover(world, ports, work, 11_000);
  equal(world.node("n1").status().backup.problem ?? undefined, undefined);
  deepEqual(await problemsOf(objects), []);
}

/** Which statements run depends on the data, and each is prepared only once. */
const occasional = /^state\.connect\.prepare/;
const groups = {
  "its bucket or its measurement": { only: /: (bucket|machine)\./ },
  "its disks": { only: /^work: (disk|state)\.(?!step|finish|pause|workTime)/, placesMax: 70 },
  "its disks at the start": { only: /^start: (disk|state)\.(?!step|finish|pause|workTime)/, placesMax: 10 },
};

for (const [name, options] of Object.entries(groups))
  test.serial(`a node recovers or stops after a failed call of ${name} [slow]`, async (t) => {
    t.deepEqual(await failEveryCall(scenario, { ...options, occasional }), []);
  });
