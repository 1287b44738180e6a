import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { ZooKeeperMachine } from "../../src/core/machine.ts";
import { history } from "../support/history.ts";
import { apply, contents, machine, restored } from "../support/machines.ts";

const folder = join(import.meta.dirname, "../stored");

test("with the option epochs, zxids have an epoch and a counter, and a full counter overflows", (t) => {
  const numbered = new ZooKeeperMachine({ changed: () => {}, sessionChanged: () => {} }, false, true);
  const zxids = [1, 1, 3].map((term, i) => {
    numbered.apply(history[Math.min(i, 1)]!, { index: i + 1, time: i, term });
    return numbered.state.zxid;
  });
  t.deepEqual(zxids, [2 ** 32 + 1, 2 ** 32 + 3, 3 * 2 ** 32 + 2]);
  numbered.state.zxid = 5 * 2 ** 32 - 1;
  numbered.apply(history[1]!, { index: 4, time: 4, term: 4 });
  numbered.apply(history[1]!, { index: 5, time: 5, term: 5 });
  t.is(numbered.state.zxid, 5 * 2 ** 32 + 3);
});

test("zxids keep rising one by one, however many terms adoptions and recoveries skip", (t) => {
  const numbered = new ZooKeeperMachine({ changed: () => {}, sessionChanged: () => {} }, false, true);
  const zxidIn = (term) => {
    numbered.apply(history[1]!, { index: 2, time: 1, term });
    return numbered.state.zxid;
  };
  numbered.apply(history[0]!, { index: 1, time: 0, term: 1 });
  const [adoption, recovery] = [2 ** 14, 2 ** 20 + 2 ** 18];
  t.is(zxidIn(recovery), recovery * 2 ** 32 + 2);
  let term = recovery;
  for (const skipped of Array.from({ length: 600 }, (_, i) => (i % 2 ? recovery : adoption))) {
    const abandoned = zxidIn(term + 1_000);
    term += skipped;
    t.true(zxidIn(term) >= abandoned + 2 ** 31);
  }
  for (const late of [term, 2 ** 31, 2 ** 52]) {
    const before = zxidIn(late);
    t.true(Number.isSafeInteger(before + 2 ** 47));
    t.is(zxidIn(late) - before, 2);
  }
});

test("a combined entry has the same effect as separate ones", (t) => {
  const alone = machine();
  apply(alone, history);
  const together = machine();
  const stored = history.map((command) =>
    together.commands.encode(command.type === "write" ? { type: "writes", writings: [command] } : command),
  );
  apply(
    together,
    stored.map((bytes) => together.commands.decode(Uint8Array.from(bytes))),
  );
  t.deepEqual(contents(together), contents(alone));
});

/** Each file is named after the commit that wrote it. */
for (const name of readdirSync(folder))
  test(`the log and the snapshot of ${name} open with the same state`, async (t) => {
    const { commands, snapshot } = JSON.parse(readFileSync(join(folder, name), "utf8"));
    const bytes = (text: string): Uint8Array => Buffer.from(text, "base64");
    const now = machine();
    apply(now, history);
    const replayed = machine();
    apply(
      replayed,
      commands.map((command: string) => replayed.commands.decode(bytes(command))),
    );
    for (const stored of [replayed, await restored(bytes(snapshot))])
      t.deepEqual(contents(stored), contents(now));
  });
