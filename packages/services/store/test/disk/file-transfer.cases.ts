// One member copies its SQLite file while it applies commands, and another member installs the copy.
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import test from "ava";
import { Machine } from "../../src/core/machine.ts";
import { DiskMachine } from "../../src/node/disk/disk-machine.ts";
import { folderFor } from "../support/folder.ts";
import { everythingOf } from "../support/stories.ts";
import { limits, varied } from "../support/varied.ts";

const records = (text) => new Map([["position", new Uint8Array(Buffer.from(text))]]);

/** A sender with the first half of the commands, the same state in memory, and an empty receiver. */
async function members(t) {
  const folder = await folderFor(t);
  const [sender, receiver] = ["sender", "receiver"].map(
    (name) => new DiskMachine(join(folder, name), limits, 0),
  );
  for (const machine of [sender, receiver]) {
    await machine.open();
    t.teardown(() => machine.close());
  }
  const [memory, later] = [new Machine(limits, 0), varied()];
  for (const [command, at] of later.splice(0, later.length >> 1))
    for (const machine of [sender, memory]) machine.apply(command, at);
  await sender.store(records("copied"));
  return { folder, sender, receiver, memory, later };
}

test("a copy of the file has the state of its beginning, although commands are applied and checkpoints are due", async (t) => {
  const { sender, receiver, memory, later } = await members(t);
  const chunks = sender.fileTransfer.copy();
  for (const [command, at] of later) sender.apply(command, at);
  for (let i = 0; i < 6; i++) {
    await sender.store(new Map([["large", new Uint8Array(2 ** 20).fill(i)], ...records("later")]));
    await sender.sync();
  }
  t.true(statSync(`${sender.path}-wal`).size > 5_000_000, "SQLite has tried a checkpoint");
  t.is(sender.fileTransfer.copy(), undefined, "the first copy holds back the checkpoint of a second");
  t.deepEqual(await receiver.fileTransfer.install(chunks), records("copied"));
  t.true(isDeepStrictEqual(everythingOf(receiver.state), everythingOf(memory.state)));
  for (const [command, at] of later) receiver.apply(command, at);
  t.true(isDeepStrictEqual(everythingOf(receiver.state), everythingOf(sender.state)));
  t.like(
    Object.fromEntries(await receiver.fileTransfer.install(sender.fileTransfer.copy())),
    Object.fromEntries(records("later")),
  );
});

test("a copy that is damaged, cut off or interrupted replaces nothing, and leaves no file", async (t) => {
  const { folder, sender, receiver } = await members(t);
  const good = Buffer.concat(await Array.fromAsync(sender.fileTransfer.copy()));
  const flipped = Buffer.from(good);
  for (let at = good.indexOf("key/1"); at >= 0; at = good.indexOf("key/1", at + 1)) flipped[at] ^= 1;
  const corrupt = { code: "STORE_CORRUPT" };
  for (const [bytes, expected, signal] of [
    [flipped, corrupt],
    [good.subarray(0, good.length / 2), corrupt],
    [good.subarray(0, 0), corrupt],
    [good, { name: "RangeError" }, AbortSignal.abort(new RangeError())],
  ]) {
    await t.throwsAsync(receiver.fileTransfer.install([bytes], signal), expected);
    t.is(receiver.state.keyspace.size, 0);
    t.notRegex(readdirSync(folder).join(), /\.new/);
  }
});

test("a file that is mostly unused is not copied", async (t) => {
  const { sender } = await members(t);
  for (const value of [new Uint8Array(2 ** 21), null]) {
    await sender.store(new Map([["large", value]]));
    await sender.sync();
  }
  t.is(sender.fileTransfer.copy(), undefined);
});

test.runIf(process.platform === "linux")(
  "a file stays locked after a copy, and is closed with its member",
  async (t) => {
    const { sender } = await members(t);
    const { ino } = statSync(sender.path);
    const isLocked = () => readFileSync("/proc/locks", "utf8").includes(`:${ino} `);
    const isOpen = () =>
      readdirSync("/proc/self/fd").some(
        (fd) => statSync(`/proc/self/fd/${fd}`, { throwIfNoEntry: false })?.ino === ino,
      );
    for await (const _ of sender.fileTransfer.copy()) break;
    t.deepEqual([isLocked(), isOpen()], [true, true]);
    await sender.close();
    t.deepEqual([isLocked(), isOpen()], [false, false]);
  },
);
