// Nodes of the two releases finish each other's transactions.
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
  [first, second]: readonly [Process<typeof Nodes>, Process<typeof Nodes>],
  termination: Nodes.Termination,
  at: "deciding" | "committing",
): Promise<void> {
  const ports = await freePorts(ids.length);
  const addresses = Object.fromEntries(ids.map((id, i) => [id, `tcp://127.0.0.1:${ports[i]}`]));
  const on = { a: first, b: second, c: second };
  const open = (id: keyof typeof on) => on[id].call("open", id, directory, addresses, termination);
  const ofStores = <T>(ask: (id: "b" | "c") => Promise<T>) => Promise.all([ask("b"), ask("c")]);
  const have = (name: string) => ofStores((id) => on[id].call("has", id, name));
  const inDoubt = () => ofStores(async (id) => (await on[id].call("metrics", id)).in_doubt);
  await using stack = new AsyncDisposableStack();
  for (const id of ids) stack.defer(() => on[id].call("crash", id));

  await Promise.all(ids.map(open));
  assert.equal(await on.a.call("write", "first", key), "committed");
  assert.equal(await on.a.call("write", "second"), "committed");
  if (termination === "coordinator" && at === "committing") await on.a.call("compact", directory, key);

  // The coordinator and one participant crash after the votes. Each returns with the other release.
  await on.a.call("failAt", "a", at);
  await on.a.call("write", "interrupted");
  assert(await on.a.call("hasFailed", "a"));
  await Promise.all([on.a.call("crash", "a"), on.b.call("crash", "b")]);
  [on.a, on.b] = [second, first];
  await open("b");
  if (termination === "coordinator") {
    assert.deepEqual(await inDoubt(), [1, 1]);
    await open("a");
  }
  // In Paxos Commit, the votes are the decision.
  const commits = at === "committing" || termination === "paxos";
  await until(async () => (await inDoubt()).every((count) => count === 0), 60_000);
  if (termination !== "coordinator") await open("a");
  await until(async () => (await on.a.call("metrics", "a")).undelivered === 0, 60_000);

  assert.equal(await on.a.call("write", "repeated", key), "committed");
  assert.equal(await on.a.call("write", "last"), "committed");
  assert.deepEqual(await have("interrupted"), [commits, commits]);
  assert.deepEqual(await have("repeated"), [false, false]);
}

export async function checkMixedCommits(): Promise<void> {
  const program = new URL("commit-nodes.ts", import.meta.url);
  await using last = await start<typeof Nodes>("last", program, "commit");
  await using today = await start<typeof Nodes>("today", program, "commit");
  for (const termination of terminations)
    for (const [first, order] of Object.entries({ last: [last, today], today: [today, last] } as const))
      for (const at of ["deciding", "committing"] as const) {
        const title = `commit with ${termination}, begun by ${first}, crash while ${at}`;
        try {
          await check(join(folder, `${termination}-${first}-${at}`), order, termination, at);
          say(`ok    ${title}`);
        } catch (error) {
          say(`FAIL  ${title}: ${(error as Error).message}`);
          process.exitCode = 1;
        }
      }
}
