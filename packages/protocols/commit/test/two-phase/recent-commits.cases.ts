import test from "ava";
import {
  anyNode,
  hasCommit,
  mayBeForgotten,
  noCommits,
  rememberCommit,
} from "../../src/core/recent-commits.ts";
import { decisionMachine } from "../../src/core/replicated/decision-machine.ts";
import { transactionId } from "../../src/core/transaction-id.ts";
import { CoordinatorLog } from "../../src/node/coordinator-log.ts";
import { diskHost } from "../support/disk-host.ts";

const id = (serial, more = {}) =>
  transactionId({ node: "a", log: "log", startedAt: 1_000 + serial, serial, ...more });
const [west, east] = ["b", "c"].map((node) => ({ node, name: "store" }));
/** Transaction 1 commits everywhere, and 2 aborts. Then east is down, and west commits on. */
const commits = [[1, [west, east]], ...Array.from({ length: 16_400 }, (_, at) => [at + 3, [west]])];

test("a log notes what it has forgotten for each participant and coordinator, also after a compaction", async (t) => {
  const host = diskHost();
  const first = await CoordinatorLog.open(host, 1, 0);
  for (const part of [commits, commits.slice(-1)])
    await first.append(
      part.flatMap(([serial, participants]) => [
        {
          kind: { $case: "commit", value: { transaction: id(serial), participants, key: "", superior: "" } },
        },
        { kind: { $case: "ended", value: id(serial) } },
      ]),
    );
  await first[Symbol.asyncDispose]();
  await using log = await CoordinatorLog.open(host, 1);
  t.deepEqual(
    [1, 2, 3, 19].map((serial) => log.hasCommitted(id(serial))),
    [true, false, false, true],
  );
  for (const [transaction, asker, expected] of [
    [id(18), west, true],
    [id(19), west, false],
    [id(2), east, false],
    [id(2), { ...east, node: anyNode }, true],
    [id(2, { node: "z" }), west, false],
    [id(2, { startedAt: 9_000 }), west, false],
    [id(99, { startedAt: 1 }), west, false],
  ])
    t.is(mayBeForgotten(log.recent, transaction, asker), expected, `${transaction} at ${asker.node}`);
});

test("many busy participants share a limit, and displace no commit of an idle one", (t) => {
  const recent = noCommits();
  rememberCommit(recent, id(0), [east]);
  const busy = [..."12345678"].map((name) => ({ node: "b", name }));
  for (let serial = 1; serial < 9_000; serial++) rememberCommit(recent, id(serial), busy);
  t.true(recent.size <= 65_536);
  t.deepEqual(
    [0, 1].map((serial) => hasCommit(recent, id(serial))),
    [true, false],
  );
  t.true(mayBeForgotten(recent, id(1), busy[0]));
});

test("a replicated log aborts nothing that it may have lost or forgotten, and keeps the commits of 1.x", async (t) => {
  let machine = decisionMachine();
  async function restart() {
    const chunks = ReadableStream.from(await Array.fromAsync(machine.snapshot()));
    machine = decisionMachine();
    await machine.restore(chunks);
  }
  const decide = (transaction, commit, participants, more) =>
    machine.apply({ transaction, commit, ended: [], participants, ...more }, { index: 1, time: 0 });
  decide(id(0), true, undefined);
  await restart();
  for (const [serial, participants] of commits)
    decide(id(serial), true, participants, { ended: [id(serial - 1), id(1)] });
  await restart();
  t.deepEqual(
    [0, 1, 3].map((serial) => decide(id(serial), false, [west])),
    [true, true, null],
  );
  t.false(
    decide(id(2), false, [east], { foundedAt: 22_000 }),
    "the participant that was down gets its abort",
  );
  t.is(decide(id(20_000), false, [east], { lostUntil: 22_000 }), null);
  t.is(decide(id(20_000), false, [east]), null);
  t.is(decide(id(20_000), true, [east]), null);
  t.false(decide(id(21_000), false, [east]));
});
