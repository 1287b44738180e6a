// The nodes of each release finish the transactions that the other release has begun.
import assert from "node:assert/strict";
import { join } from "node:path";
import { freePorts, until } from "@coterie/test-support";
import { check, folder, type Process, start } from "../trial.ts";
import type * as Nodes from "./commit-nodes.ts";

const ids = ["a", "b", "c"] as const;
const terminations = ["coordinator", "quorum", "skeen-synchronous", "paxos", "replicated"] as const;
const key = "the first order";

async function crashAndFinish(
  directory: string,
  before: Process<typeof Nodes>,
  after: Process<typeof Nodes>,
  termination: Nodes.Termination,
  at: "deciding" | "committing",
): Promise<void> {
  const ports = await freePorts(ids.length);
  const addresses = Object.fromEntries(ids.map((id, i) => [id, `tcp://127.0.0.1:${ports[i]}`]));
  let on = before;
  const open = (id: string) => on.call("open", id, directory, addresses, termination);
  const ofStores = <T>(ask: (id: "b" | "c") => Promise<T>) => Promise.all([ask("b"), ask("c")]);
  const have = (name: string) => ofStores((id) => on.call("has", id, name));
  const inDoubt = () => ofStores(async (id) => (await on.call("metrics", id)).in_doubt);
  await using stack = new AsyncDisposableStack();
  for (const id of ids) stack.defer(() => on.call("crash", id));

  await Promise.all(ids.map(open));
  assert.equal(await on.call("write", "first", key), "committed");
  assert.equal(await on.call("write", "second"), "committed");

  // All nodes crash after the votes. The participants return before the coordinator.
  await on.call("failAt", "a", at);
  await on.call("write", "interrupted");
  assert(await on.call("hasFailed", "a"));
  await Promise.all(ids.map((id) => on.call("crash", id)));
  on = after;
  await Promise.all([open("b"), open("c")]);
  if (termination === "coordinator") assert.deepEqual(await inDoubt(), [1, 1]);
  await open("a");
  // In Paxos Commit, the votes are the decision.
  const commits = at === "committing" || termination === "paxos";
  await until(async () => (await inDoubt()).every((count) => count === 0), 60_000);
  await until(async () => (await on.call("metrics", "a")).undelivered === 0, 60_000);

  assert.equal(await on.call("write", "repeated", key), "committed");
  assert.equal(await on.call("write", "last"), "committed");
  assert.deepEqual(await have("interrupted"), [commits, commits]);
  assert.deepEqual(await have("repeated"), [false, false]);
}

export async function checkCommits(): Promise<void> {
  const program = new URL("commit-nodes.ts", import.meta.url);
  await using last = await start<typeof Nodes>("last", program, "commit");
  await using today = await start<typeof Nodes>("today", program, "commit");
  const directions = [
    ["upgrade", last, today],
    ["rollback", today, last],
  ] as const;
  for (const [direction, before, after] of directions)
    for (const termination of terminations)
      for (const at of ["deciding", "committing"] as const)
        await check(`${direction} of commit with ${termination}, crash while ${at}`, (label) =>
          crashAndFinish(join(folder, label), before, after, termination, at),
        );
}
