import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "ava";
import { chaos } from "../chaos/run.ts";
import { consensus } from "./support/consensus.ts";

// With this seed, each kind of fault occurs within ten seconds. For ten minutes: `npm run nx -- chaos:long @coterie/demo`.
test("nodes are killed, frozen and disconnected under load: the clients' history is linearizable", async (t) => {
  t.timeout(240_000);
  const directory = await mkdtemp(join(tmpdir(), "coterie-chaos-"));
  const said: string[] = [];
  const report = await chaos({
    seconds: 10,
    nodes: 3,
    clients: 3,
    seed: 111,
    directory,
    consensus,
    say: (text) => said.push(text),
  });
  t.is(report.verdict, "linearizable", `${said.join(", ")}: the history is in ${directory}`);
  t.deepEqual(report.failures, []);
  t.true(report.counts.ok > 20, `${report.counts.ok} calls were answered`);
  t.true(report.faults.size > 0, said.join(", "));
  await rm(directory, { recursive: true, force: true });
});
