import { crc32 } from "node:zlib";
import test from "ava";
import { type Journal, memoryDisk, openAtomicFile } from "../../src/index.ts";
import { contentOf, damages, overwrite } from "../support/damages.ts";
import { openNumbered, record } from "../support/records.ts";

const extent = "check";

/** A journal of three segments with three records each, and a copy of each segment from when it had one record. */
async function threeSegments() {
  const disk = memoryDisk();
  const { journal } = await openNumbered(disk, { extent });
  const segments: { path: string; older: Uint8Array }[] = [];
  for (let i = 0; i < 9; i++) {
    const position = await journal.append([record(i, 1_200)]);
    const path = `journal/${String(position - (position % 8_192)).padStart(16, "0")}.journal`;
    if (i % 3 === 0) segments.push({ path, older: await contentOf(disk, path) });
  }
  return { disk, journal, segments };
}

async function verified(journal: Journal) {
  let total = 0;
  for await (const bytes of journal.verify!()) total += bytes;
  return total;
}

for (const [name, damage] of Object.entries(damages))
  for (const [i, which] of ["first", "middle", "last"].entries()) {
    test(`${name} in the ${which} segment keeps a closed journal from opening, and the error names the file`, async (t) => {
      const { disk, journal, segments } = await threeSegments();
      await journal[Symbol.asyncDispose]();
      await damage(disk, segments[i]!.path, 6_000, segments[i]!.older);
      // The second attempt shows that the first has not made the damage look like a torn write.
      for (const _ of [1, 2]) {
        const error = await t.throwsAsync(openNumbered(disk, { extent }), { code: "JOURNAL_CORRUPT" });
        t.true(error.message.includes(segments[i]!.path), error.message);
      }
    });

    test(`verify finds ${name} in the ${which} segment, and a roll and a trim get rid of it`, async (t) => {
      const { disk, journal, segments } = await threeSegments();
      t.true((await verified(journal)) > 9 * 1_200);
      await damage(disk, segments[i]!.path, 6_000, segments[i]!.older);
      t.like(await t.throwsAsync(verified(journal)), { code: "JOURNAL_CORRUPT", file: segments[i]!.path });
      const position = await journal.roll!();
      await journal.append([record(9)]);
      await journal.trim(position);
      await t.notThrowsAsync(verified(journal));
      await journal[Symbol.asyncDispose]();
      t.deepEqual((await openNumbered(disk, { extent })).numbers, [9]);
    });
  }

for (const [name, damage] of Object.entries(damages))
  test(`${name} of the extent does not keep a trimmed journal from opening`, async (t) => {
    const { disk, journal } = await threeSegments();
    const older = await contentOf(disk, "journal/extent");
    await journal.append([record(9, 1_200)]);
    await journal.trim(2 * 8_192);
    await journal[Symbol.asyncDispose]();
    await damage(disk, "journal/extent", 14, older);
    t.deepEqual((await openNumbered(disk, { extent })).numbers, [6, 7, 8, 9]);
  });

test("a reset accepts the loss of records for good", async (t) => {
  const { disk, journal, segments } = await threeSegments();
  await journal[Symbol.asyncDispose]();
  await overwrite(disk, segments[2]!.path, segments[2]!.older);
  await (await openNumbered(disk, { extent: "reset" })).journal[Symbol.asyncDispose]();
  t.deepEqual((await openNumbered(disk, { extent })).numbers, [0, 1, 2, 3, 4, 5, 6]);
});

test("a prepared segment that has vanished is created again", async (t) => {
  const { disk, journal } = await threeSegments();
  await verified(journal);
  const prepared = "journal/0000000000024576.journal";
  t.true((await contentOf(disk, prepared)).length > 0);
  await disk.remove(prepared);
  await journal.append([record(9, 1_200)]);
  await journal[Symbol.asyncDispose]();
  t.is((await openNumbered(disk, { extent })).numbers.length, 10);
});

test("a journal that has lost all segments, or all later ones, is refused and not created again", async (t) => {
  for (const kept of [0, 2]) {
    const { disk, journal, segments } = await threeSegments();
    await journal[Symbol.asyncDispose]();
    const names = (await disk.list("journal")).filter((name) => name !== "extent");
    for (const name of names.slice(kept)) await disk.remove(`journal/${name}`);
    await t.throwsAsync(openNumbered(disk), {
      code: "JOURNAL_CORRUPT",
      message: /file is missing/,
    });
    t.false((await disk.list("journal")).includes(segments[kept]!.path.slice("journal/".length)));
  }
});

test("a segment that was cut while the journal is open is damage, and no reason to read on forever", async (t) => {
  const { disk, journal, segments } = await threeSegments();
  await damages["a cut end"](disk, segments[0]!.path, 4_200);
  await t.throwsAsync(journal.read(0, 1), { code: "JOURNAL_CORRUPT" });
});

test("files of a later format are refused, and a journal of that format does not count as damaged", async (t) => {
  const { disk, journal, segments } = await threeSegments();
  await journal[Symbol.asyncDispose]();
  const segment = Buffer.from(await contentOf(disk, segments[0]!.path));
  segment[4]!++;
  segment.writeUInt32LE(crc32(segment.subarray(0, 4_092)), 4_092);
  await overwrite(disk, segments[0]!.path, segment);
  await t.throwsAsync(openNumbered(disk), { code: "JOURNAL_MISMATCH" });

  await (await openAtomicFile(disk, "file")).replace(new Uint8Array());
  const file = Buffer.from(await contentOf(disk, "file"));
  file[4]!++;
  file.writeUInt32LE(crc32(file.subarray(0, 12)), 12);
  await overwrite(disk, "file", file);
  await t.throwsAsync(openAtomicFile(disk, "file"), { message: /version 2 of the format/ });
});

test("a journal opens although an earlier attempt, which is still under way, fails", async (t) => {
  const { disk } = await threeSegments();
  const [, second] = await Promise.allSettled([
    openNumbered(disk, { identity: "other" }),
    openNumbered(disk),
  ]);
  t.is(second.value?.numbers.length, 9);
  await t.throwsAsync(openNumbered(disk, { extent: true }), { code: "INVALID_OPTION" });
});
