import assert from "node:assert/strict";
import { folderLock, oneProcess, threeProcesses } from "./cluster.ts";
import { client, gossipExample, jobExample } from "./first-steps.ts";
import { broker, etcd, zookeeper } from "./servers.ts";
import type { Testbed } from "./testbed.ts";

/** Resolves if the feature works. */
export type Check = (testbed: Testbed) => Promise<void>;

const program =
  (file: string): Check =>
  (testbed) =>
    testbed.start(`programs/${file}`).succeeds();

const secret = { COTERIE_SECRET: "a secret for three processes on loopback" };

async function mpi(testbed: Testbed): Promise<void> {
  const launcher = testbed.start("node_modules/@coterie/mpi/dist/run.main.bundle.js", [
    "-n",
    "3",
    "../programs/mpi.mjs",
  ]);
  assert.equal(await launcher.prints(/^sum (\d+)\s/m), "6");
  await launcher.succeeds();
}

/** The cluster of `npm start`, as the package `coterie` contains it. Its nodes stop when their supervisor is killed. */
async function commandLine(testbed: Testbed): Promise<void> {
  const main = "node_modules/coterie/dist/cli/main.js";
  const supervisor = testbed.start(main, ["start", "--nodes", "1", "--port", "0"]);
  const key = await supervisor.prints(/curl -X PUT -d hello (\S+)\s/);
  await (await fetch(key, { method: "PUT", body: "hello" })).arrayBuffer();
  assert.equal(await (await fetch(key)).text(), "hello");
  const page = await fetch(await supervisor.prints(/^Open (\S+) /m), { headers: { accept: "text/html" } });
  assert.match(await page.text(), /importmap/);
}

/** The rows of the table that `npm run platforms` prints. The slowest checks are first, so that the others run alongside them. */
export const features: Readonly<Record<string, Check>> = {
  "Three processes, no secret": (testbed) => threeProcesses(testbed, {}),
  "Three processes, with a secret": (testbed) => threeProcesses(testbed, secret),
  "Three processes, with a secret and `COTERIE_SOCKETS=net`": (testbed) =>
    threeProcesses(testbed, { ...secret, COTERIE_SOCKETS: "net" }),
  "README: a job, and a restart": jobExample,
  "Overview: gossip and hashing": gossipExample,
  "Client of `coterie serve`": client,
  "One process": (testbed) => oneProcess(testbed, {}),
  "Store on disk": (testbed) => oneProcess(testbed, { STORE_FOLDER: "data/store" }),
  "`coterie start`": commandLine,
  "Data folder lock": folderLock,
  Workflows: program("workflow.mjs"),
  "Documents over WebSocket": program("documents.mjs"),
  "Outbox on SQLite": program("outbox.mjs"),
  Ledger: program("ledger.mjs"),
  "Raft, Paxos and Zab with snapshots": program("protocols.mjs"),
  "etcd server": etcd,
  "ZooKeeper server": zookeeper,
  "Broker (AMQP and MQTT)": broker,
  "CRDTs, clocks, hashing and checker": program("data.mjs"),
  Simulation: program("simulation.mjs"),
  MPI: mpi,
  "`import` of the packages": program("imports.mjs"),
  "`require` from CommonJS": program("require.cjs"),
};
