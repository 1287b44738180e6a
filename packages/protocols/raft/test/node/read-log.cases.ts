import { mkdtempDisposable, readdir } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { list } from "@coterie/consensus-suites/test/beginning";
import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import { createHost } from "@coterie/host";
import test from "ava";
import { createRaft, GroupStateError, readLog } from "../../src/index.ts";

test("readLog reads the folder of a running node, and creates nothing in a wrong one", async (t) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), "read-log-"));
  const [directory, options] = [join(folder.path, "a"), { group: "g", stateMachine: list() }];
  await t.throwsAsync(Array.fromAsync(readLog(directory, options)), { instanceOf: GroupStateError });
  t.deepEqual(await readdir(folder.path), []);
  await using host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory });
  await using member = await createRaft(host, { ...smallJournal, ...options, voters: ["a"] });
  await member.propose({ at: new Date(1) });
  t.like(await Array.fromAsync(readLog(directory, options)), [
    { kind: "noop" },
    { command: { at: new Date(1) } },
  ]);
});
