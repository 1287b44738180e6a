import test from "ava";
import { memoryDisk, openAtomicFile, openMirroredFile, readMirroredFile } from "../../src/index.ts";
import { CrashDisk, chance } from "../support/crash-disk.ts";
import { contentOf, damages } from "../support/damages.ts";

async function written(path: string) {
  const disk = memoryDisk();
  const said: string[] = [];
  const open = () => openMirroredFile(disk, "id", (text) => said.push(text));
  const file = await open();
  await file.replace({ starts: 1 });
  const older = await contentOf(disk, path);
  await file.replace({ starts: 2 });
  return { disk, said, open, file, older, good: await contentOf(disk, path) };
}

for (const [name, damage] of Object.entries(damages))
  for (const path of ["id", "id.mirror"]) {
    test(`${name} of ${path} is repaired from the other file when it opens`, async (t) => {
      const { disk, said, open, older, good } = await written(path);
      await damage(disk, path, 20, older);
      t.deepEqual(await readMirroredFile(disk, "id"), { starts: 2 });
      t.deepEqual((await open()).value, { starts: 2 });
      t.deepEqual(await contentOf(disk, path), good);
      if (path === "id") t.regex(said.join(), /^id is/);
    });

    test(`verify repairs ${name} of ${path}`, async (t) => {
      const { disk, said, file, older, good } = await written(path);
      await file.verify();
      t.deepEqual(said, []);
      await damage(disk, path, 20, older);
      await file.verify();
      t.deepEqual(await contentOf(disk, path), good);
      t.is(said.length, 1);
    });
  }

test("without a good copy, the error names the file and nothing changes", async (t) => {
  const { disk, open } = await written("id");
  for (const path of ["id", "id.mirror"]) await damages["a flipped bit"](disk, path, 20);
  const before = await contentOf(disk, "id");
  t.like(await t.throwsAsync(open()), { code: "ATOMIC_FILE_CORRUPT", file: "id" });
  t.deepEqual(await contentOf(disk, "id"), before);
});

test("the value of a version that keeps no mirror replaces the mirror's", async (t) => {
  const { disk, said, open } = await written("id");
  await (await openAtomicFile(disk, "id")).replace(new TextEncoder().encode('{"starts":3}'));
  await open();
  await disk.remove("id");
  t.deepEqual(said, []);
  t.deepEqual((await open()).value, { starts: 3 });
});

test("a file that cannot be read for a moment is not replaced with an older mirror", async (t) => {
  const disk = new CrashDisk(chance(1));
  const file = await openMirroredFile(disk, "file", () => t.fail("nothing is damaged"));
  await file.replace({ n: 1 });
  disk.faults = { failing: "creation of file.mirror" };
  await t.throwsAsync(file.replace({ n: 2 }));
  disk.faults = { failAt: disk.operations + 4 };
  await t.throwsAsync(readMirroredFile(disk, "file"), { message: "size of file failed: injected" });
  t.deepEqual(await readMirroredFile(disk, "file"), { n: 2 });
});
