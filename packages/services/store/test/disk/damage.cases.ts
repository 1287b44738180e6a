import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { gunzipSync } from "node:zlib";
import { createHost, seededRandom } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import test from "ava";
import { allKeys, keysWithPrefix } from "../../src/core/key-range.ts";
import { Machine, type StoreMachine } from "../../src/core/machine.ts";
import { createStore, type OpenLog, StoreCorruptError } from "../../src/index.ts";
import { DiskMachine } from "../../src/node/disk/disk-machine.ts";
import { DamageTrial, kinds } from "../support/damage-trial.ts";
import { folderFor } from "../support/folder.ts";
import { everythingOf } from "../support/stories.ts";
import { change, limits, varied } from "../support/varied.ts";

/** The number of damaged files that a test tries is multiplied by this factor. */
const effort = Number(process.env.DAMAGE_EFFORT ?? 1);
const pageBytes = 4_096;

function inMemory(count?: number): Machine {
  const memory = new Machine(limits, 0);
  for (const [command, at] of varied().slice(0, count)) memory.apply(command, at);
  return memory;
}

const leasesOf = ({ state }: StoreMachine): unknown =>
  [...state.leases]
    .map(({ exactId, deadline, keys }) => [String(exactId), deadline, [...keys].sort()])
    .sort();

async function copyOf(machine: StoreMachine): Promise<Machine> {
  const copy = new Machine(limits, 0);
  await copy.restore(
    (async function* () {
      yield* machine.snapshot();
    })(),
  );
  return copy;
}

/** The different ways to read a state. */
const reads: readonly ((machine: StoreMachine) => unknown)[] = [
  leasesOf,
  ({ state }) => state.keyspace.page(allKeys, 1_000),
  ({ state }) => state.keyspace.page(allKeys, 1_000, state.keyspace.compacted),
  ({ state }) => state.keyspace.countedPage(allKeys, 0, state.keyspace.compacted),
  ({ state }) =>
    state.keyspace
      .changesAfter(state.revision - 4)
      ?.changes.map(({ key, previous }) => [key, previous?.value]),
  async (machine) => (await copyOf(machine)).state.keyspace.page(allKeys, 1_000),
];

/** The file after the first `count` commands, and the file after all commands. */
async function twoCopies(path: string, count: number): Promise<[Buffer, Buffer]> {
  const copies: Buffer[] = [];
  for (const commands of [varied().slice(0, count), varied().slice(count)]) {
    const disk = new DiskMachine(path, limits, 0);
    await disk.open();
    for (const [command, at] of commands) disk.apply(command, at);
    await disk.store(new Map());
    await disk.close();
    copies.push(readFileSync(path));
  }
  return copies as [Buffer, Buffer];
}

test("each read of a damaged file is right or fails with the file's name, and the check finds what a read finds [slow]", async (t) => {
  const path = join(await folderFor(t), "state");
  const [older, good] = await twoCopies(path, 40);
  const expected = new Map<number, unknown[]>();
  for (const memory of [inMemory(40), inMemory()])
    expected.set(memory.state.revision, await Promise.all(reads.map((read) => read(memory))));
  const random = seededRandom(1);
  const found = { open: 0, read: 0 };
  const outcome = async (use: (disk: DiskMachine) => unknown): Promise<"open" | "read" | undefined> => {
    const disk = new DiskMachine(path, limits, 0);
    let step: "open" | "read" = "open";
    try {
      await disk.open();
      step = "read";
      await use(disk);
      return undefined;
    } catch (error) {
      if (!(error instanceof StoreCorruptError && error.message.includes(path))) throw error;
      return step;
    } finally {
      await disk.close();
    }
  };
  for (let i = 0; i < 24 * effort; i++) {
    const bytes = Buffer.from(good);
    // The second page is needed to open the file.
    const page = (i === 0 ? 1 : random.between(0, older.length / pageBytes - 1)) * pageBytes;
    // The first bytes of a page are its header and the pointers to its rows.
    const at = i % 4 === 1 ? page + random.between(0, 30) : random.between(0, bytes.length - 1);
    if (i === 0) bytes.fill(0, page, page + pageBytes);
    else if (i % 4 === 0) older.copy(bytes, page, page, page + pageBytes);
    else bytes[at]! ^= 1 << random.between(0, 7);
    writeFileSync(path, bytes);
    const isVerified = (await outcome((disk) => [...disk.verify()])) === undefined;
    for (const [r, read] of reads.entries()) {
      const step = await outcome(async (disk) => {
        if (!isDeepStrictEqual(await read(disk), expected.get(disk.state.revision)![r]))
          t.fail(`read ${r} of file ${i}`);
      });
      if (step === undefined) continue;
      found[step]++;
      // Only a snapshot reads the rows in their order.
      t.false(isVerified && r < reads.length - 1, `read ${r} of file ${i}`);
      break;
    }
  }
  t.true(found.open > 0 && found.read > 2, JSON.stringify(found));
});

test("an older copy of the file that replaces the open file is not served", async (t) => {
  const path = join(await folderFor(t), "state");
  const [older] = await twoCopies(path, 40);
  const disk = new DiskMachine(path, limits, 0);
  const reported: Error[] = [];
  await disk.open((error) => reported.push(error));
  t.notThrows(() => [...disk.verify()]);
  writeFileSync(path, older);
  const error = t.throws(() => [...disk.verify()], { instanceOf: StoreCorruptError });
  t.deepEqual(reported, [error]);
  t.throws(() => disk.state.keyspace.get("key/7"), { is: error });
  await disk.close();
});

test("the index on disk grows to several levels and shrinks to nothing, and a check runs between the commands", async (t) => {
  const path = join(await folderFor(t), "state");
  const machines = [new DiskMachine(path, limits, 0), new Machine(limits, 0)] as const;
  const [disk, memory] = machines;
  await disk.open();
  let check = disk.verify()[Symbol.iterator]();
  let index = 0;
  const apply = async (command: Parameters<Machine["apply"]>[0]): Promise<void> => {
    index++;
    for (const machine of machines) machine.apply(command, { index, time: 0 });
    if (index % 3 === 0) await disk.store(new Map([[`record ${index % 7}`, Uint8Array.of(index)]]));
    if (check.next().done) check = disk.verify()[Symbol.iterator]();
  };
  const key = (i: number): string => `${(i * 7_919) % 1_000}`.padEnd(200, "-");
  const same = (): void => {
    const [found, wanted] = machines.map(({ state }) =>
      state.keyspace.countedPage(keysWithPrefix(""), 900, state.revision),
    );
    t.true(isDeepStrictEqual(found, wanted));
  };
  for (let i = 0; i < 1_000; i += 50)
    await apply(
      change(
        ...Array.from(
          { length: 50 },
          (_, j) => ({ type: "put", key: key(i + j), value: "", lease: 0 }) as const,
        ),
      ),
    );
  same();
  for (const digit of "5071382946") {
    await apply(change({ type: "delete", keys: keysWithPrefix(digit) }));
    await apply({ type: "compact", revision: memory.state.revision });
    await apply(change({ type: "put", key: "4", value: digit, lease: 0 }));
    same();
  }
  t.is(disk.state.keyspace.size, 1);
  await disk.close();
});

function writeFirstFormat(path: string): void {
  for (const end of ["", "-wal"])
    writeFileSync(
      path + end,
      gunzipSync(readFileSync(new URL(`../stored/525b9260.sqlite${end}.gz`, import.meta.url))),
    );
}

test("a file without checksums is migrated, also after a crash during an earlier migration", async (t) => {
  const path = join(await folderFor(t), "state");
  writeFirstFormat(path);
  writeFileSync(`${path}.new`, "half of a file");
  // Like a snapshot, the migration drops deletions from before the history.
  const memory = await copyOf(inMemory());
  for (let opened = 0; opened < 2; opened++) {
    const disk = new DiskMachine(path, limits, 0);
    const records = await disk.open();
    t.deepEqual(Object.fromEntries(records), { applied: Uint8Array.of(7), empty: new Uint8Array() });
    t.true(isDeepStrictEqual(everythingOf(disk.state), everythingOf(memory.state)));
    t.deepEqual(disk.state.keyspace.counts, memory.state.keyspace.counts);
    t.deepEqual(leasesOf(disk), leasesOf(memory));
    t.notThrows(() => [...disk.verify()]);
    await disk.close();
  }
});

test("a single node rebuilds a damaged file from a complete log, and otherwise refuses and deletes nothing [slow]", async (t) => {
  const folder = await folderFor(t);
  const path = join(folder, "state", "store.sqlite");
  const run = async (log: OpenLog, count: number): Promise<string | undefined> => {
    await using host = await createHost({
      id: "a",
      listen: "tcp://127.0.0.1:*",
      directory: join(folder, "log"),
    });
    host.health!.watch(() => {});
    await using store = await createStore(host, {
      log,
      voters: ["a"],
      folder: join(folder, "state"),
      timeoutMs: 60_000,
    });
    const found = await store.get("balance");
    if (!found) await store.put("balance", "amount=1000");
    for (let i = 0; i < count; i++) await store.put("other", "");
    return found?.value;
  };
  const flip = (): void => {
    const bytes = readFileSync(path);
    bytes[bytes.indexOf("amount=1000") + 8]! ^= 1;
    writeFileSync(path, bytes);
  };
  await run(createRaft, 0);
  flip();
  const short: OpenLog = async (host, options) => {
    const log = await createRaft(host, { ...options, snapshotEntries: 4, trailingEntries: 1 });
    log.on("failed", () => {});
    return log;
  };
  t.is(await run(createRaft, 0), "amount=1000");
  await run(short, 12);
  flip();
  const error = await t.throwsAsync(run(short, 0), {
    message: /no source for a good copy.*store\.sqlite is damaged/,
  });
  t.like(error.cause, { code: "LOG_STATE_CORRUPT" });
  t.true(readFileSync(path).includes("amount=1100"));
  rmSync(path);
  await t.throwsAsync(run(short, 0), { code: "RAFT_GROUP_STATE", message: /store\.sqlite\) is at entry 0/ });
});

test("three nodes return right results and heal, whichever of the store's files is damaged [slow]", async (t) => {
  await using trial = new DamageTrial({ folder: await folderFor(t), seed: 1 });
  await trial.start();
  for (let i = 0; i < 8 * effort; i++) await trial.round(kinds[i % 4]!, i % 8 >= 4);
  t.regex(
    trial.said.join("\n"),
    /store\.sqlite is damaged.*rebuilt its state of group store from another member's snapshot/s,
  );
});

test("a leader that finds damage hands over, and its watches and leases continue after the repair [slow]", async (t) => {
  await using trial = new DamageTrial({ folder: await folderFor(t), seed: 2 });
  await trial.start();
  await trial.write("a", 10);
  const id = trial.nodes.get("a")!.store.status().leader!;
  const { host, store } = trial.nodes.get(id)!;
  await using lease = await store.lease({ ttlMs: 600_000 });
  await using changes = store.watch({ prefix: "seen/" });
  // One batch would be too few entries for the member to write its file.
  for (let i = 0; i < 40; i++) await store.put(`seen/${i}`, "", { lease });
  const path = join(trial.folderOf(id), "store.sqlite");
  t.true(existsSync(`${path}-wal`));
  writeFileSync(`${path}-wal`, "");
  const seen = async (): Promise<number> => {
    const keys = new Set<string>();
    for await (const { key } of changes) if (keys.add(key).size === 41) break;
    return keys.size;
  };
  await host.health!.verify();
  const watched = seen();
  await store.put("seen/last", "", { lease, timeoutMs: 60_000 });
  t.is(await watched, 41);
  t.false(lease.lost.aborted);
  t.not(store.status().leader, id);
  t.regex(trial.said[0]!, /is being repaired/);
  t.deepEqual(host.health!.problems, []);
  await trial.check(id);
});

test("a key does not go missing when a bit flips in any of its stored copies", async (t) => {
  const path = join(await folderFor(t), "state");
  const [, good] = await twoCopies(path, 40);
  const key = "key/199";
  const wanted = inMemory().state.keyspace.get(key)!.value;
  const refusals: string[] = [];
  for (let at = good.indexOf(key); at >= 0; at = good.indexOf(key, at + 1)) {
    const bytes = Buffer.from(good);
    bytes[at + key.length - 1]! ^= 1;
    writeFileSync(path, bytes);
    const disk = new DiskMachine(path, limits, 0);
    await disk
      .open()
      .then(() => t.is(disk.state.keyspace.get(key)?.value, wanted))
      .catch((error: Error) => refusals.push(error.message));
    await disk.close();
  }
  t.regex(refusals.join("\n"), /node \d+ of the index/);
  t.regex(refusals.join("\n"), /version \d+ is missing or has changed/);
});
