import type { Host } from "@coterie/host";
import { memoryDisk } from "@coterie/storage";
import test from "ava";
import * as errors from "../../src/errors.ts";
import { EntryKind } from "../../src/gen/log.ts";
import type { Entry } from "../../src/index.ts";
import { GroupJournal } from "../../src/journal/group-journal.ts";

const sizes = { segmentBytes: 16_384, commandBytesMax: 1_024 };
const members = { voters: [{ id: "a", address: "" }], outgoing: [], learners: [] };
const bootstrap = { group: "g", configuration: members };

function hostOn(disk: Host["disk"]): Host {
  return {
    epoch: 7,
    clock: { now: () => 0, wake: () => () => {} },
    disk,
    fail(error: Error) {
      throw error;
    },
  } as unknown as Host;
}

/** Writes like a log, with another term for every write, and returns the entries that the log has then. */
async function write(
  journal: GroupJournal,
  list: readonly {
    readonly back: number;
    readonly count: number;
    readonly length: number;
    readonly kind: EntryKind;
  }[],
): Promise<Entry[]> {
  const log: Entry[] = [];
  for (const [i, { back, count, length, kind }] of list.entries()) {
    log.length = Math.max(0, log.length - back);
    const added = Array.from({ length: count }, (_, n) => ({
      index: log.length + 1 + n,
      term: i + 1,
      kind,
      time: i * 1_000 + n,
      origin: `n${i % 3}`,
      id: 2 ** 33 + n,
      data: new Uint8Array(length).fill(n),
    }));
    log.push(...added);
    await journal.persist([{ entries: added }]);
  }
  return log;
}

const protocol = { name: "raft", errors };

test("compacted entries cannot be read", async (t) => {
  const { journal } = await GroupJournal.open(hostOn(memoryDisk()), protocol, bootstrap, sizes);
  const some = { back: 0, count: 200, length: 100, kind: EntryKind.COMMAND };
  await write(journal, new Array(10).fill(some));
  const compacted = { $case: "compacted" as const, value: { index: 1_900, term: 10, time: 9_099 } };
  await journal.persist([{ record: compacted }]);
  t.deepEqual(await journal.read(1, 2_000, 1_000), []);
  t.is((await journal.read(1_901, 2_000, 1_000))[0]?.index, 1_901);
  t.deepEqual(await journal.read(2_001, 2_001, 1_000), []);
  await journal.close();
});

test("each opening of a log has a higher epoch, also within one process and after compactions", async (t) => {
  const disk = memoryDisk();
  for (const life of [7, 8, 9]) {
    const { journal } = await GroupJournal.open(hostOn(disk), protocol, bootstrap, sizes);
    t.is(journal.epoch, life);
    const base = { index: 1_000 * life, term: 1, time: 0 };
    await journal.persist([{ record: { $case: "installed", value: base } }]);
    await journal.close();
  }
  const { journal } = await GroupJournal.open({ ...hostOn(disk), epoch: 20 }, protocol, bootstrap, sizes);
  t.is(journal.epoch, 20);
  await journal.close();
});

test("the mark of a state machine on disk survives compactions of the log", async (t) => {
  const disk = memoryDisk();
  const { journal } = await GroupJournal.open(hostOn(disk), protocol, bootstrap, sizes);
  const mark = { index: 1_950, term: 10, time: 9_149, configuration: members, configurationIndex: 0 };
  t.is(journal.marked, null);
  const some = { back: 0, count: 200, length: 100, kind: EntryKind.COMMAND };
  await write(journal, new Array(10).fill(some));
  await journal.mark({ ...mark, index: 50 });
  await journal.mark(mark);
  const compacted = { $case: "compacted" as const, value: { index: 1_900, term: 10, time: 9_099 } };
  await journal.persist([{ record: compacted }]);
  await journal.close();
  const again = await GroupJournal.open(hostOn(disk), protocol, bootstrap, sizes);
  t.like(again.journal.marked, { index: 1_950, term: 10, time: 9_149, configurationIndex: 0 });
  const start = { index: 0, term: 0, time: 0 };
  const { snapshot, log } = again.recovery.finish(start, members, 0);
  t.deepEqual(snapshot, { index: 1_950, term: 10, time: 9_149 });
  t.is(log.base.index, 1_900);
  await again.journal.close();
});

test("a compaction whose write ends while the journal is being closed does not fail the host", async (t) => {
  const failures: Error[] = [];
  const host = { ...hostOn(memoryDisk()), fail: (error: Error) => void failures.push(error) };
  const { journal } = await GroupJournal.open(host, protocol, bootstrap, sizes);
  const installed = { $case: "installed" as const, value: { index: 1_000, term: 1, time: 0 } };
  await Promise.all([journal.persist([{ record: installed }]), journal.close()]);
  await new Promise((resolve) => setImmediate(resolve));
  t.deepEqual(failures, []);
});

test("groups that write in the same turn each store their own entries", async (t) => {
  const opened = await Promise.all(
    [1, 2].map(() => GroupJournal.open(hostOn(memoryDisk()), protocol, bootstrap, sizes)),
  );
  const logs = await Promise.all(
    opened.map(({ journal }, i) =>
      write(journal, [{ back: 0, count: 3, length: 90 - i, kind: EntryKind.COMMAND }]),
    ),
  );
  for (const [i, { journal }] of opened.entries()) {
    t.deepEqual(await journal.read(1, 3, 10_000), logs[i]!);
    await journal.close();
  }
});
