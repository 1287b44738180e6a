import test from "ava";
import { DamageTrial } from "../../soak/damage/trial.ts";

// The long form is `npm run nx -- damage @coterie/cluster`.
test("three processes repair one damaged file after another, and lose nothing", async (t) => {
  const lines: string[] = [];
  await using trial = new DamageTrial("short", (line) => lines.push(line));
  await trial.begin();
  const log = /^raft-groups.*\.journal$/;
  for (const round of [
    { file: log, damage: "an older copy", moment: "after a kill" },
    { file: log, damage: "a flipped bit", moment: "while it runs", verifies: true },
    { file: /^state.store\.sqlite$/, damage: "a cut end", moment: "after a stop" },
    { file: /^state.store\.sqlite-wal$/, damage: "a missing file", moment: "while it runs" },
    { file: /^state.queues\.sqlite$/, damage: "a cut end", moment: "after a stop" },
    { file: /^crdt-sync.journal.*\.journal$/, damage: "a missing file", moment: "just before a kill" },
  ] as const)
    await trial.round(round, (text) => t.log(text));
  await trial.end();
  const said = lines.join("\n");
  t.is(trial.counts.size, 5);
  for (const repair of [
    /has fetched a good copy/,
    /has replaced the damaged part/,
    /store\.sqlite/,
    /queues\.sqlite/,
    /crdt-sync/,
  ])
    t.regex(said, repair);
});
