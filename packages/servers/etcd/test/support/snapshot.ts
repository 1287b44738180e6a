import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import { addMaintenance } from "../../src/service/maintenance/maintenance.ts";

/** Writes a file that is removed after the test, and returns its path. */
export async function fileWith(t, bytes) {
  const folder = temporaryFolder(t);
  await writeFile(join(folder, "snapshot.db"), bytes);
  return join(folder, "snapshot.db");
}

/** The bytes that `etcdctl snapshot save` gets from a server. */
export async function snapshotOf(cluster, server) {
  addMaintenance(server.calls, server.backend, {});
  const blobs = [];
  const stream = { write: ({ blob }) => void blobs.push(blob) };
  await cluster.outcomeOf(server.open("Maintenance/Snapshot", stream, { certificate: "root" }), 0);
  return Buffer.concat(blobs);
}
