// Today's nodes finish the transactions that the last release has begun.
import assert from "node:assert/strict";
import { join } from "node:path";
import { freePorts, until } from "@coterie/test-support";
import { folder, type Process, say, start } from "../trial.ts";
import type * as Nodes from "./commit-nodes.ts";

const ids = ["a", "b", "c"] as const;
const terminations = ["coordinator", "quorum", "skeen-synchronous", "paxos", "replicated"] as const;
const key = "the first order";

async function check(
  directory: string,
  last: Process<typeof Nodes>,
  today: Process<typeof Nodes>,
  termination: Nodes.Termination,
  at: "deciding" | "committing",
): Promise<void> {
  const ports = await freePorts(ids.length);
  const addresses = Object.fromEntries(ids.map((id, i) => [id, `tcp://127.0.0.1:${ports[i]}`]));
  let on = last;
  const open = (id: string) => on.call("open", id, directory, addresses, termination);
  const ofStores = <T>(ask: (id: "b" | "c") => Promise<T>) => Promise.all([ask("b"), ask("c")]);
  const have = (name: string) => ofStores((id) => on.call("has", id, name));
  const inDoubt = () => ofStores(async (id) => (await on.call("metrics", id)).in_doubt);
  await using stack = new AsyncDisposableStack();
  for (const id of ids) stack.defer(() => on.call("crash", id));

  await Promise.all(ids.map(open));
  assert.equal(await on.call("write", "first", key), "committed");
  assert.equal(await on.call("write", "second"), "committed");
  if (termination === "coordinator" && at === "committing") await on.call("compact", directory, key);

  // All nodes crash after the votes. The participants return before the coordinator.
  await on.call("failAt", "a", at);
  await on.call("write", "interrupted");
  assert(await on.call("hasFailed", "a"));
  await Promise.all(ids.map((id) => on.call("crash", id)));
  on = today;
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

/** Most acceptors first start after the upgrade, so their folders are younger than the prepared transaction. */
async function checkLateAcceptors(last: Process<typeof Nodes>, today: Process<typeof Nodes>): Promise<void> {
  const all = [...ids, "d", "e", "f", "g"];
  const ports = await freePorts(all.length);
  const addresses = Object.fromEntries(all.map((id, i) => [id, `tcp://127.0.0.1:${ports[i]}`]));
  const directory = join(folder, "paxos-late");
  await using stack = new AsyncDisposableStack();
  for (const id of all) for (const on of [last, today]) stack.defer(() => on.call("crash", id));
  await Promise.all(ids.map((id) => last.call("open", id, directory, addresses, "paxos")));
  const written = last.call("write", "interrupted");
  for (const id of ["b", "c"])
    await until(async () => (await last.call("metrics", id)).in_doubt === 1, 60_000);
  await Promise.all([written, ...ids.map((id) => last.call("crash", id))]);
  await Promise.all(all.map((id) => today.call("open", id, directory, addresses, "paxos")));
  for (const id of ["b", "c"])
    await until(async () => (await today.call("metrics", id)).in_doubt === 0, 60_000);
  assert.equal(await today.call("write", "last"), "committed");
  assert.equal(await today.call("has", "b", "interrupted"), await today.call("has", "c", "interrupted"));
}

async function report(title: string, checked: Promise<void>): Promise<void> {
  try {
    await checked;
    say(`ok    ${title}`);
  } catch (error) {
    say(`FAIL  ${title}: ${(error as Error).message}`);
    process.exitCode = 1;
  }
}

export async function checkCommits(): Promise<void> {
  const program = new URL("commit-nodes.ts", import.meta.url);
  await using last = await start<typeof Nodes>("last", program, "commit");
  await using today = await start<typeof Nodes>("today", program, "commit");
  for (const termination of terminations)
    for (const at of ["deciding", "committing"] as const)
      await report(
        `commit with ${termination}, crash while ${at}`,
        check(join(folder, `${termination}-${at}`), last, today, termination, at),
      );
  await report("commit with paxos, acceptors that start after the upgrade", checkLateAcceptors(last, today));
}
