import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import type { Disk } from "@coterie/ports";

/** One requirement of `Disk`, as a test for any test runner. */
export interface DiskCase {
  readonly name: string;
  /** Rejects if the disk does not meet the requirement. The disk must be empty. */
  run(disk: Disk): Promise<void>;
}

const bytes = (...values: number[]): Uint8Array => Uint8Array.from(values);
const code = (expected: string) => (error: { code?: unknown }) => error.code === expected;

/** Opens a file, creating it if necessary, passes it to `use`, and closes it. */
async function within<T>(
  disk: Disk,
  path: string,
  use: (file: Awaited<ReturnType<Disk["open"]>>) => Promise<T>,
): Promise<T> {
  await using file = await disk.open(path, { create: true });
  return await use(file);
}

const cases: Readonly<Record<string, DiskCase["run"]>> = {
  async "opening a missing file fails, unless create is set"(disk) {
    await rejects(disk.open("a"), code("FILE_NOT_FOUND"));
    deepEqual(await disk.list(""), []);
    await within(disk, "a", async (file) => {
      equal(file.path, "a");
      equal(await file.size(), 0);
    });
    await (await disk.open("a")).close();
  },

  async "opening an existing file with create keeps its content"(disk) {
    await within(disk, "a", (file) => file.write(0, [bytes(1, 2)]));
    deepEqual(await within(disk, "a", (file) => file.read(0, 9)), bytes(1, 2));
  },

  async "a file cannot be created in a missing folder"(disk) {
    await rejects(disk.open("no/a", { create: true }), code("FILE_NOT_FOUND"));
  },

  async "a folder cannot be opened as a file"(disk) {
    await disk.createFolder("f");
    await rejects(disk.open("f"), code("DISK_FAILED"));
  },

  async "reads return what was written, and end at the end of the file"(disk) {
    await within(disk, "a", async (file) => {
      await file.write(0, [bytes(1, 2, 3), bytes(), bytes(4)]);
      deepEqual(await file.read(1, 2), bytes(2, 3));
      deepEqual(await file.read(3, 100), bytes(4));
      deepEqual(await file.read(100, 1), bytes());
      equal(await file.size(), 4);
    });
  },

  async "readNow returns the same bytes as read"(disk) {
    await within(disk, "a", async (file) => {
      await file.write(0, [bytes(1, 2, 3, 4)]);
      if (file.readNow === undefined) return;
      for (const [position, length] of [
        [1, 2],
        [3, 100],
        [100, 1],
      ] as const)
        deepEqual(file.readNow(position, length), await file.read(position, length));
    });
  },

  async "a read returns a copy: neither side sees later changes of the other"(disk) {
    await within(disk, "a", async (file) => {
      await file.write(0, [bytes(1, 2)]);
      const read = await file.read(0, 2);
      read[0] = 9;
      await file.write(1, [bytes(7)]);
      deepEqual(read, bytes(9, 2));
      deepEqual(await file.read(0, 2), bytes(1, 7));
    });
  },

  async "the buffer of a write can be reused once the write has resolved"(disk) {
    await within(disk, "a", async (file) => {
      for (const size of [3, 1_000_000]) {
        const written = new Uint8Array(size).fill(1);
        await file.write(0, [written]);
        written.fill(2);
        ok((await file.read(0, size)).every((byte) => byte === 1));
      }
    });
  },

  async "a write beyond the end of the file fills the gap with zeros"(disk) {
    await within(disk, "a", async (file) => {
      await file.write(3, [bytes(5)]);
      deepEqual(await file.read(0, 9), bytes(0, 0, 0, 5));
    });
  },

  async "truncate shortens a file, and extends it with zeros even where there was data before"(disk) {
    await within(disk, "a", async (file) => {
      await file.write(0, [bytes(1, 2, 3, 4)]);
      await file.truncate(2);
      equal(await file.size(), 2);
      await file.truncate(5);
      deepEqual(await file.read(0, 9), bytes(1, 2, 0, 0, 0));
    });
  },

  async "calls that are not awaited take effect in order"(disk) {
    await within(disk, "a", async (file) => {
      const large = new Uint8Array(1_000_000).fill(1);
      const calls = [
        file.write(0, [large]),
        file.write(0, [bytes(2)]),
        file.sync(),
        file.write(1, [bytes(3), bytes(4)]),
      ];
      const read = file.read(0, 4);
      await Promise.all(calls);
      deepEqual(await read, bytes(2, 3, 4, 1));
    });
  },

  async "a closed file rejects every call except close"(disk) {
    const file = await disk.open("a", { create: true });
    await file.close();
    await file.close();
    await file[Symbol.asyncDispose]();
    await rejects(file.read(0, 1), code("DISK_FAILED"));
    await rejects(file.write(0, [bytes(1)]), code("DISK_FAILED"));
    await rejects(file.sync(), code("DISK_FAILED"));
  },

  async "two handles see the same file"(disk) {
    await within(disk, "a", async (first) => {
      await within(disk, "a", async (second) => {
        await first.write(0, [bytes(1)]);
        deepEqual(await second.read(0, 1), bytes(1));
      });
    });
  },

  async "a missing folder is listed as empty"(disk) {
    deepEqual(await disk.list("no/where"), []);
  },

  async "createFolder creates parents too, and may be repeated"(disk) {
    await disk.createFolder("a/b/c");
    await within(disk, "a/b/file", (file) => file.write(0, [bytes(1)]));
    await disk.createFolder("a/b");
    await disk.createFolder("");
    deepEqual(await disk.list("a/b"), ["c", "file"]);
    deepEqual(await disk.list("a"), ["b"]);
    deepEqual(await disk.list(""), ["a"]);
  },

  async "list returns the sorted names of one folder only"(disk) {
    await disk.createFolder("f");
    await disk.createFolder("ff");
    for (const path of ["f/b", "f/a", "f/10", "ff/x"]) await within(disk, path, async () => {});
    deepEqual(await disk.list("f"), ["10", "a", "b"]);
  },

  async "rename replaces an existing file"(disk) {
    await disk.createFolder("f");
    await within(disk, "a", (file) => file.write(0, [bytes(1)]));
    await within(disk, "f/b", (file) => file.write(0, [bytes(2, 2)]));
    await disk.rename("a", "f/b");
    deepEqual(await within(disk, "f/b", (file) => file.read(0, 9)), bytes(1));
    deepEqual(await disk.list(""), ["f"]);
    await rejects(disk.rename("a", "c"), code("FILE_NOT_FOUND"));
    await rejects(disk.rename("f/b", "no/c"), code("FILE_NOT_FOUND"));
  },

  async "an open file can still be read after it was removed"(disk) {
    await within(disk, "a", async (file) => {
      await file.write(0, [bytes(1)]);
      await disk.remove("a");
      deepEqual(await disk.list(""), []);
      deepEqual(await file.read(0, 1), bytes(1));
    });
    await rejects(disk.open("a"), code("FILE_NOT_FOUND"));
  },

  async "removing a missing file does nothing"(disk) {
    await disk.remove("a");
  },

  async "syncing a missing folder fails"(disk) {
    await disk.createFolder("f");
    await disk.syncFolder("f");
    await disk.syncFolder("");
    await rejects(disk.syncFolder("no"), code("FILE_NOT_FOUND"));
  },

  async "paths that lead out of the disk are rejected"(disk) {
    for (const path of ["/a", "../a", "a/../../b", "a//b", "a/", "./a", "a\\b", "a\0b", ".."]) {
      await rejects(disk.open(path, { create: true }), code("INVALID_PATH"), path);
      await rejects(disk.list(path), code("INVALID_PATH"), path);
      await rejects(disk.createFolder(path), code("INVALID_PATH"), path);
      await rejects(disk.rename("a", path), code("INVALID_PATH"), path);
      await rejects(disk.remove(path), code("INVALID_PATH"), path);
      await rejects(disk.syncFolder(path), code("INVALID_PATH"), path);
    }
  },
};

/** What every disk must do as long as nothing crashes. Run each case on a new, empty disk. */
export const diskContract: readonly DiskCase[] = Object.entries(cases).map(([name, run]) => ({ name, run }));
