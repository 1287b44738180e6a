// Drives processes of programs/member.mjs.
import assert from "node:assert/strict";
import { freePorts } from "@coterie/test-support";
import type { Program, Testbed } from "./testbed.ts";

type Variables = Readonly<Record<string, string>>;

interface Member extends Program {
  /** Runs an action of the program, and resolves with its result. */
  call(action: string, argument?: unknown): Promise<unknown>;
}

function startMember(testbed: Testbed, env: Variables): Member {
  const program = testbed.start("programs/member.mjs", [], env);
  return {
    ...program,
    async call(action, argument = null) {
      const url = await program.prints(/^ready at (\S+)\s/m);
      const response = await fetch(`${url}/${action}`, { method: "POST", body: JSON.stringify(argument) });
      if (!response.ok) throw new Error(`${action} failed: ${await response.text()}`);
      return await response.json();
    },
  };
}

/** What `read` returns after these writes. */
const after = (...words: string[]): unknown => ({
  store: words,
  queue: words,
  coordination: words,
  object: words,
  document: words.toSorted().join(""),
});

/** Kills the leader, writes without it, and restarts it. No write may be lost. */
export async function threeProcesses(testbed: Testbed, env: Variables): Promise<void> {
  const ids = ["n1", "n2", "n3"];
  const addresses = (await freePorts(3)).map((port) => `tcp://127.0.0.1:${port}`);
  const start = (index: number): Member =>
    startMember(testbed, {
      COTERIE_ID: ids[index]!,
      COTERIE_DATA: `data/${ids[index]}`,
      COTERIE_LISTEN: addresses[index]!,
      COTERIE_SEEDS: addresses.join(),
      COTERIE_FOUNDERS: ids.join(),
      ...env,
    });
  const members = ids.map((_, index) => start(index));
  await Promise.all(members.map((member) => member.call("ready")));
  await members[0]!.call("write", "a");
  const leader = ids.indexOf((await members[0]!.call("leader")) as string);
  const survivor = members[(leader + 1) % 3]!;
  // A document is stored on one node before the others receive it.
  await survivor.call("document", "a");
  await members[leader]!.kill();
  await survivor.call("elected", ids[leader]);
  await survivor.call("write", "b");
  members[leader] = start(leader);
  await members[leader].call("document", "ab");
  assert.deepEqual(await members[leader].call("read"), after("a", "b"));
  // Members that close without a majority wait for their timeouts, so only the first one closes.
  await survivor.call("close");
  await survivor.succeeds();
}

/** Kills a cluster of one process, and restarts it from its files. */
export async function oneProcess(testbed: Testbed, env: Variables): Promise<void> {
  const first = startMember(testbed, env);
  await first.call("write", "a");
  await first.kill();
  const second = startMember(testbed, env);
  await second.call("write", "b");
  await second.call("backup", "cluster.backup");
  assert.deepEqual(await second.call("read"), after("a", "b"));
  await second.call("close");
  await second.succeeds();
}

export async function folderLock(testbed: Testbed): Promise<void> {
  await startMember(testbed, {}).call("ready");
  assert.equal(
    await startMember(testbed, { EXCLUSIVE: "1" }).prints(/FOLDER_IN_USE|^ready at/m),
    "FOLDER_IN_USE",
  );
}
