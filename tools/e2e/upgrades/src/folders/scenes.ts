import assert from "node:assert/strict";
import { adoptFolder } from "@coterie/host";
import { freePort, until } from "@coterie/test-support";
import { patienceMs, type Release } from "../trial.ts";
import { type Group, ids } from "./group.ts";

async function found(group: Group, release: Release): Promise<void> {
  await group.start(release);
  await group.ready();
  await group.write("a", 100);
  await group.check();
}

/** Checks that `a` stops, and that the others have none of its later writes. */
async function checkRefused(group: Group, others: string[], stray: string): Promise<void> {
  await until(() => group.node("a").call("failure"), patienceMs);
  await group.ready(others);
  await group.write(others[0]!);
  assert(!(await group.check(others)).includes(stray));
}

export const scenes: Record<string, (group: Group) => Promise<void>> = {
  async "rolling update"(group) {
    await found(group, "today");
    {
      await using _load = group.load();
      for (const id of ids) {
        await group.empty(id);
        await group.start("today", [id]);
        await group.ready([id]);
      }
      const { size } = group.acknowledged;
      await until(() => group.acknowledged.size > size + 10, patienceMs);
    }
    await group.checkVotes();
  },

  async "restore and adopt"(group) {
    await found(group, "today");
    // The lowest id has the oldest backup, which must not win.
    await group.backUp("a");
    await group.ready(["b", "c"]);
    await group.write("b", 10);
    for (const id of ["b", "c"]) await group.backUp(id);
    const saved = new Map(group.acknowledged);
    await group.start("today");
    await group.ready();
    await group.write("a", 10);
    const abandoned = await group.node("a").call("status");

    for (const id of ids) await group.restore(id);
    group.acknowledged = saved;
    await group.start("today");
    await group.checkWaiting(ids, /adoptFolder/);
    await group.kill();
    for (const id of ["a", "b"]) await adoptFolder(group.folderOf(id));
    await group.start("today");
    await Promise.all([group.checkWaiting(["a", "b"], / c .*adopt/), group.checkWaiting(["c"], /Timeout/)]);
    await group.kill(["c"]);
    await adoptFolder(group.folderOf("c"));
    await group.start("today", ["c"]);
    await group.ready();
    assert((await group.check()).every((item, at) => saved.get(item) === at || at >= saved.size));
    assert((await group.node("a").call("status")).term > abandoned.term, "A term was used again.");
    await group.checkVotes();
  },

  async "upgrade with a voter down"(group) {
    await found(group, "last");
    await group.kill();
    await group.start("today", ["a", "b"]);
    await group.ready(["a", "b"]);
    await group.write("b", 100);
    await group.start("last", ["c"]);
    await group.checkVotes();
  },

  async "upgrade with one voter down and one emptied"(group) {
    await found(group, "last");
    await group.kill();
    await group.empty("c");
    await group.start("today", ["b", "c"]);
    await Promise.all([
      group.checkWaiting(["b"], /Timeout/),
      group.checkWaiting(["c"], /no answer from a\b/),
    ]);
    await group.start("last", ["a"]);
    await group.checkVotes();
  },

  async "upgrade of a refused history"(group) {
    const alone = { voters: ["a"], addresses: { a: `tcp://127.0.0.1:${await freePort()}` } };
    await group.start("last", ["a"], alone);
    await group.write("a", 10);
    await group.backUp("a");
    await group.start("last", ids, { voters: [] });
    for (const id of ["b", "c"]) await group.node("a").call("addVoter", id, group.addresses[id]!);
    await group.write("b", 10);
    // The backup goes on at an address that the later voters do not know, and its log gets longer than theirs.
    await group.restore("a");
    await group.start("last", ["a"], alone);
    for (let i = 0; i < 40; i++) await group.node("a").call("append", `stray ${i}`, patienceMs);
    await group.kill(["a"]);
    await group.ready(["b", "c"]);
    await group.start("last", ["a"], { voters: [] });
    await checkRefused(group, ["b", "c"], "stray 0");

    await group.kill();
    await group.start("today", ["a", "b"], { voters: [] });
    await group.checkWaiting(["b"], /No leader/);
    await group.start("today", ["c"], { voters: [] });
    await checkRefused(group, ["b", "c"], "stray 0");
    await group.empty("a");
    await group.start("today", ["a"], { voters: [] });
    await group.checkVotes();
  },
};
