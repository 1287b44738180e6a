import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { createRaft } from "../../src/index.ts";
import { hostOnLoopback } from "../support/loopback.ts";

const counting = stateMachine({ initial: { total: 0 }, apply: (state, by: number) => (state.total += by) });

test("a member without a leader reports which members it does not hear [slow]", async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "coterie-leaderless-"));
  try {
    await using host = await hostOnLoopback("a", directory);
    const options = { ...smallJournal, group: "lonely", voters: ["a", "b", "c"], stateMachine: counting };
    await using _ = await createRaft(host, { ...options, electionTimeoutMs: 100, heartbeatIntervalMs: 20 });
    const message = new Promise<string>((resolve) =>
      process.on("warning", (warning) => {
        if (warning.message.includes("lonely")) resolve(warning.message);
      }),
    );
    t.regex(await message, /"lonely" has had no leader for 10 s.*no answer from b, c/);
  } finally {
    await rm(directory, { recursive: true });
  }
});
