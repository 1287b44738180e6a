import { buffer } from "node:stream/consumers";
import { NewerDataError } from "@coterie/host";
import test from "ava";
import { type BackupHeader, type BackupPart, writeBackup } from "../../../src/backup/format/backup-file.ts";
import { clusterRecord, type RecordCommand } from "../../../src/core/record.ts";
import { checkBackup } from "../../../src/index.ts";
import { demandKnownServices } from "../../../src/services/list.ts";
import { Nodes } from "../../support/nodes.ts";

async function* each<Item>(...items: Item[]): AsyncIterable<Item> {
  yield* items;
}

const backupOf = (header: object, ...parts: BackupPart[]): Promise<Buffer> =>
  buffer(writeBackup({ cluster: "c", takenAt: 1, services: [], ...header } as BackupHeader, each(...parts)));

test("a backup of a later format is refused, with the release that it needs", async (t) => {
  const bytes = await backupOf({ needs: { format: 20, release: "0.7.0" } });
  const retitled = ["2", "12"].map((version) =>
    Buffer.from(bytes.toString("latin1").replace("backup 1", `backup ${version}`), "latin1"),
  );
  for (const one of [bytes, ...retitled])
    await t.throwsAsync(checkBackup(each(one)), { code: "CLUSTER_BACKUP", message: /to 0\.7\.0 or later/ });
  await checkBackup(each(await backupOf({ needs: { format: 1, release: "0.1.0" } })));
});

test("a backup with an unknown service or a later version of a service is refused before anything is restored", async (t) => {
  const nodes = new Nodes("newer backup", ["a"]);
  const part = { group: "queues", index: 1, term: 1, time: 0, version: 99, chunks: each<Uint8Array>() };
  for (const bytes of [
    await backupOf({ services: ["graphs"] }),
    await backupOf({ services: ["queues"] }, part),
  ]) {
    await nodes.start("a", { founders: ["a"], restore: () => each(bytes) });
    await nodes.world.runFor(1_000);
  }
  const [first, second] = nodes.world.failures.map(({ error }) => String(error));
  t.regex(first!, /has the service graphs/);
  t.regex(second!, /version 99 of the service queues/);
  await nodes.start("a", { founders: ["a"] });
  t.true(await nodes.up("a"), "the folder has no part of a backup");
});

test("an unknown service or command in the cluster's record is refused, with the release that it needs", (t) => {
  const record = clusterRecord(() => {});
  const apply = (command: object) => record.apply(command as RecordCommand, { index: 1, time: 0 });
  const refusal = { instanceOf: NewerDataError, message: /Coterie release 0\.7\.0/ };
  apply({ type: "found", service: "store", voters: ["a"] });
  demandKnownServices(record.query(null));
  apply({ type: "found", service: "graphs", voters: ["a"], release: "0.7.0" });
  t.throws(() => demandKnownServices(record.query(null)), refusal);
  t.throws(() => apply({ type: "rename", release: "0.7.0" }), refusal);
});
