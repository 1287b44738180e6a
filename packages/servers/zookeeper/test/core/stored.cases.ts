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
