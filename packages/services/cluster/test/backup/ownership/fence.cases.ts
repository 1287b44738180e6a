import test from "ava";
import { claimName } from "../../../src/backup/format/layout.ts";
import { isFence } from "../../../src/legacy/backup-fence.ts";
import { archiveOf, backupTo, put, restoreFrom, single, TestBucket } from "../../support/backups.ts";
import { formerRelease } from "../../support/former-release.ts";

/** The number of fences among the claims that a node parses before it begins a branch. */
async function fencesIn(bucket) {
  const root = archiveOf(bucket);
  let count = 0;
  for (let id = await root.newestClaim(); id > (await root.branchIds()).at(-1); id--)
    count += Number(isFence(await root.read(claimName(id))));
  return count;
}

async function written(seed, settings) {
  const nodes = await single(seed, settings);
  await put(nodes, seed);
  await nodes.world.runFor(3_000);
  await nodes.ask("a", (node) => node.close());
  return nodes;
}

const restoreOn = (bucket, seed, more = {}) =>
  written(seed, { ...backupTo(bucket), ...restoreFrom(bucket), ...more });

/** A backup as 1.x leaves it. The nodes of this test would fence their own segments. */
async function formerBackup(bucket) {
  const nodes = await written("former", { ...backupTo(bucket), release: formerRelease });
  for (const name of bucket.names("claims/")) bucket.objects.delete(name);
  return nodes;
}

test("a backup of format 3 gets a fence when its cluster is upgraded, and again above each later branch", async (t) => {
  const bucket = new TestBucket();
  const nodes = await formerBackup(bucket);
  for (let starts = 0; starts < 2; starts++) {
    nodes.world.crash("a");
    await nodes.start("a", { founders: ["a"], ...backupTo(bucket) });
    await nodes.up("a");
    await nodes.ask("a", (node) => node.close());
    t.is(await fencesIn(bucket), 1);
  }
  for (const cluster of ["staging", "coterie"]) {
    await restoreOn(bucket, cluster, { cluster });
    t.is(await fencesIn(bucket), 1, cluster);
  }
});

test("a restore fences a backup of format 3 only if it replaces the writer, and a new backup needs no fence", async (t) => {
  const [old, fresh] = [new TestBucket(), new TestBucket()];
  await formerBackup(old);
  await restoreOn(old, "copy", { cluster: "staging" });
  t.is(await fencesIn(old), 0);
  await restoreOn(old, "heir");
  t.is(await fencesIn(old), 1);
  await written("new", backupTo(fresh));
  await restoreOn(fresh, "heir");
  t.is(await fencesIn(fresh), 0);
});
