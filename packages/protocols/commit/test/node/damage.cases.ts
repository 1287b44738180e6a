import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createHost } from "@coterie/host";
import test, { type ExecutionContext } from "ava";
import { CoordinatorLog } from "../../src/node/coordinator-log.ts";

async function withDecision(t: ExecutionContext) {
  const directory = mkdtempSync(join(tmpdir(), "commit-"));
  const host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory });
  t.teardown(async () => {
    await host[Symbol.asyncDispose]();
    rmSync(directory, { recursive: true });
  });
  const said: string[] = [];
  host.health!.watch((text) => said.push(text));
  const log = await CoordinatorLog.open(host, 10);
  const path = join(directory, "commit/decisions/0000000000000000.journal");
  const older = readFileSync(path);
  await log.append([{ kind: { $case: "keyed", value: { key: "order", transaction: "t1" } } }]);
  return { host, log, said, goBack: () => writeFileSync(path, older) };
}

test("a coordinator whose journal went back does not open as if it had never decided", async (t) => {
  const { host, log, goBack } = await withDecision(t);
  await log[Symbol.asyncDispose]();
  goBack();
  await t.throwsAsync(CoordinatorLog.open(host, 10), { code: "JOURNAL_CORRUPT" });
});

test("a running coordinator writes a damaged journal again", async (t) => {
  const { host, log, said, goBack } = await withDecision(t);
  goBack();
  await host.health!.verify();
  t.regex(said.join(), /commit\/decisions.*has replaced/);
  await log[Symbol.asyncDispose]();
  await using reopened = await CoordinatorLog.open(host, 10);
  t.is(reopened.keyed("order"), "t1");
});
