// A branch that began unsettled has not waited for the old writer. A replaced cluster that returned has named it as its rival.
import test from "ava";
import { openBranches } from "../../../src/backup/format/branches.ts";
import { branchFolder, segmentName } from "../../../src/backup/format/layout.ts";
import { running } from "../../support/backup-site.ts";
import { archiveOf, problemsOf, rangesOf } from "../../support/backups.ts";

const hourMs = 3_600_000;
const branches = async (site) => (await rangesOf(site.bucket)).map(({ branch }) => branch.id);
const problem = (site, id) => site.world.node(id).status().backup.problem;

/** The last headers of such a backup if `b` was restored from `a`, both have gone on, and `last` has written last. */
async function contested(last, { hasRival = true, isSettled = undefined } = {}) {
  const { site } = await running();
  await site.restore("b");
  for (const id of "ba") await site.write(id, id).then(() => site.world.crash(id));
  const [a, b] = await openBranches(archiveOf(site.bucket));
  const rewrite = async ({ id, archive, last }, fields) => {
    const segment = await archive.segment(last);
    site.bucket.objects.delete(branchFolder(id) + segmentName(last));
    await archive.append({ ...segment, header: { ...segment.header, ...fields } });
  };
  const rival = {
    branch: 2,
    number: b.last - Number(last === "b"),
    untilAgeMs: a.head.header.ageMs + 600_000,
  };
  if (hasRival) await rewrite(a, { rival });
  await rewrite(b, { branch: { ...b.head.header.branch, isCopy: undefined, isSettled } });
  return site;
}

test("a successor keeps the default when its predecessor starts by mistake, and prunes it after a day [slow]", async (t) => {
  const site = await contested("b");
  t.is(await site.read(), "b");
  await site.start("a");
  await site.write("a", "mistake");
  site.world.crash("a");
  t.is(await site.read(), "b");
  await site.start("b");
  t.is(problem(site, "b"), undefined);
  for (let i = 0; i < 4; i++) await site.write("b", "live").then(() => site.skip(["b"], 13 * hourMs));
  t.deepEqual([await site.read(), await branches(site), await problemsOf(site.bucket)], ["live", [2], []]);
});

test("a cluster that has returned outlasts a rival that is upgraded first [slow]", async (t) => {
  const site = await contested("a");
  t.is(await site.read(), "a");
  for (const id of "ba") await site.start(id).then(() => site.write(id, `upgraded ${id}`));
  for (let i = 0; i < 3; i++) await site.skip([..."ab"], 13 * hourMs).then(() => site.write("b", "copy"));
  t.is(problem(site, "a"), undefined);
  t.deepEqual([await site.read(), await site.read({ branch: 2 })], ["upgraded a", "copy"]);
});

for (const [live, other, isSettled] of [
  ["b", "a", undefined],
  ["a", "b", true],
])
  test(`a cluster that restores pass over still serves, says so, and prunes no other branch: ${live} [slow]`, async (t) => {
    const site = await contested(live, { hasRival: false, isSettled });
    await site.start(live);
    for (let i = 0; i < 3; i++) await site.write(live, "live").then(() => site.skip([live], 13 * hourMs));
    t.regex(problem(site, live), /but a restore takes branch/);
    t.deepEqual([await site.read(), await site.read({ branch: live === "a" ? 1 : 2 })], [other, "live"]);
  });
