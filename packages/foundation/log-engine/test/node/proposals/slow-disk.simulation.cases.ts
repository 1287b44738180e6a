import { World } from "@coterie/simulation";
import test from "ava";
import { type Command, Registers } from "../../../src/contract/registers.ts";
import type { ReplicatedLog } from "../../../src/index.ts";
import { createFixedLeaderLog } from "../../../src/testing/test-log.ts";

type Log = ReplicatedLog<Command, boolean, string, number | null>;

/** The result of a command with a timeout of a second, on a disk whose syncs take this long. */
async function answerWith(syncMs: number): Promise<unknown> {
  const world = new World<Log>({
    seed: 1,
    nodes: 2,
    disk: { sync: { minMs: syncMs, meanMs: 0 } },
    start: (host, voters) =>
      createFixedLeaderLog(host, {
        group: "g",
        voters,
        stateMachine: new Registers(),
        commandBytesMax: 1_000,
        journalSegmentBytes: 1,
      }),
  });
  await world.until(() => world.ids.every((id) => world.node(id)), 60_000);
  world.crash("n2");
  let answer: unknown;
  world.on("n1", (log) => {
    log.propose({ key: "x", value: 1 }, { timeoutMs: 1_000 }).catch((error) => {
      answer = error;
    });
  });
  await world.until(() => answer !== undefined, 10_000);
  return answer;
}

test("the timeout error of a command names a slow disk, and only a slow one", async (t) => {
  t.regex(String(await answerWith(700)), /disk is slow: a write takes 7\d\d ms/);
  t.notRegex(String(await answerWith(1)), /disk/);
});
