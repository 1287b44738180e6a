// A node starts again and again on a folder that is copied, adopted, found to be outdated, recovered and damaged in between.
import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate as turn } from "node:timers/promises";
import { seededRandom } from "@coterie/node-kit";
import { memoryDisk } from "@coterie/storage";
import { temporaryFolder } from "@coterie/test-support";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { identityOfAdoption, identityOfCopy, isSameCluster, newIdentity } from "../src/cluster-identity.ts";
import { claim, noteRecovery } from "../src/folder.ts";
import { adoptFolder, createHost, folderOwner } from "../src/index.ts";

test("each start finds the epoch, the last restore and the cluster that the earlier starts have left", async (t) => {
  const situations = new Situations(
    "an ordinary start after a restore",
    "outdated while the cluster is being stored",
    "a file system without creation times",
    "a second recovery",
    "repaired",
  );
  for (let seed = 0; seed < 20; seed++) {
    const random = seededRandom(seed);
    const sometimes = () => random.float() < 0.25;
    const disk = memoryDisk();
    await disk.createFolder("host");
    let [epoch, restoredAt, lineage] = [0, 0, newIdentity("a", "drawn0")];
    let [born, isOutdated, repairs] = [undefined, false, 0];
    for (let start = 0; start < 12; start++) {
      const before = born;
      if (sometimes()) born = sometimes() ? undefined : `born${start}`;
      situations.reach("a file system without creation times", Boolean(before) && !born);
      const moved = isOutdated || Boolean(before && born && before !== born);
      situations.reach("an ordinary start after a restore", restoredAt > 0 && !moved);
      epoch += moved ? 1_001 : 1;
      if (moved) [restoredAt, lineage] = [epoch, identityOfCopy(lineage)];

      const isRecovered = start > 0 && sometimes();
      // A recovery that was interrupted is repeated.
      if (isRecovered) for (let i = 0; i < 2; i++) await noteRecovery(disk);
      const claimant = { cluster: "c", id: "a", birthOf: async () => born, drawn: `drawn${start}` };
      const folder = await claim(disk, "data", claimant, () => repairs++);
      if (isRecovered) {
        assert.ok(!isSameCluster(folder.lineage, lineage));
        situations.reach("a second recovery", lineage.recoveries > 0);
        const { founders } = folder.lineage;
        const recoveries = (lineage.recoveries ?? 0) + 1;
        lineage = { mark: lineage.mark, founders, settled: true, copied: moved, recoveries };
      }
      assert.deepEqual(
        [folder.epoch, folder.restoredAt, folder.moved, folder.lineage],
        [epoch, restoredAt, moved, lineage],
      );

      const writes = [];
      isOutdated = sometimes();
      if (isOutdated) writes.push(() => folder.markOutdated());
      if (sometimes()) {
        lineage = { ...lineage, founders: [...lineage.founders, `b/${start}`] };
        writes[seed % 2 ? "push" : "unshift"](() => folder.learn(lineage));
      }
      situations.reach("outdated while the cluster is being stored", writes.length === 2);
      await Promise.all(writes.map((write) => write()));
      if (!sometimes()) continue;
      await disk.remove(seed % 2 ? "host/identity" : "host/identity.mirror");
      if (start % 2) continue;
      repairs = 0;
      await folder.verify();
      assert.equal(repairs, 1);
      situations.reach("repaired");
    }
  }
  t.deepEqual(situations.missed, []);
});

/** What may happen to a real folder between two starts. An adoption lists the names that it changes. */
const interludes = [
  [],
  [[]],
  [],
  ["copy", ["cluster"]],
  [],
  ["copy"],
  [["id"]],
  [["cluster", "id"], "copy"],
  [["cluster"], ["id"]],
  [],
];

test("only the first start after a copy or an adoption skips epochs and delays the stored addresses [slow]", async (t) => {
  const root = temporaryFolder(t);
  let directory = join(root, "original");
  let names = { cluster: "c", id: "a" };
  let [epoch, restoredAt, lineage] = [0, 0, undefined];
  for (const [start, events] of interludes.entries()) {
    for (const event of events)
      if (event === "copy") {
        await cp(directory, join(root, `copy${start}`), { recursive: true });
        directory = join(root, `copy${start}`);
      } else {
        const changed = Object.fromEntries(event.map((name) => [name, `${name}${start}`]));
        await adoptFolder(directory, changed);
        names = { ...names, ...changed };
        t.deepEqual(await folderOwner(directory), names);
        // A repeated adoption under the same cluster name keeps the identity.
        if (!Array.isArray(events[0]) || event === events[0])
          lineage = identityOfAdoption(lineage, changed.cluster);
      }
    await using host = await createHost({ ...names, directory, listen: "tcp://127.0.0.1:*" });
    // Some file systems store no creation times. There, a copy looks like the original.
    const isCopy = events.at(-1) === "copy" && statSync(directory).birthtimeMs > 0;
    const moved = isCopy || events.some(Array.isArray);
    epoch += moved ? 1_001 : 1;
    if (moved) restoredAt = epoch;
    lineage ??= { founders: host.founderMarks() };
    if (isCopy) lineage = identityOfCopy(lineage);
    const usesAddresses = await Promise.race([host.recall().then(() => true), turn(false)]);
    t.deepEqual(
      [host.epoch, host.restoredAt, usesAddresses, host.founderMarks()],
      [epoch, restoredAt, !moved, lineage.founders],
      `start ${start}`,
    );
  }
});
