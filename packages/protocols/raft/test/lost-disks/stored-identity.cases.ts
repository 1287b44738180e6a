// What a member knows about folders must be the same after a restart, whenever that comes.
import { deepEqual } from "node:assert/strict";
import { seededRandom } from "@coterie/host";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { DiskIdentity } from "../../src/core/lost-disks/disk-identity.ts";
import { storedVoteIn } from "../../src/core/replication-state.ts";
import { RunningCores, voters } from "../support/running-cores.ts";

const lasting = ({ mark, isConfirmed, isIntroduced, met, compared, copies }) => ({
  ...{ mark, isConfirmed, isIntroduced, met, compared },
  copies: [copies.confirmed, copies.isCompared, Boolean(copies.wentBack), copies.restored !== null],
});

/** Cores that compare each member's identity with the one that its journal would give, after each input. */
class CheckedCores extends RunningCores {
  drain(id) {
    super.drain(id);
    const { core, journal } = this.get(id);
    const { identity, options, log } = core.s;
    const state = journal.findLast(({ record }) => record.$case === "state").record.value;
    const stored = new DiskIdentity(storedVoteIn({ state, log }).born, 0, options, seededRandom(1));
    deepEqual(lasting(stored), lasting(identity), `${id} at ${this.now} ms`);
    this.situations?.reach("logs are compared", identity.copies.isCompared);
    this.situations?.reach("a disk went back", Boolean(identity.copies.wentBack));
    this.situations?.reach("a copy is confirmed", identity.copies.confirmed > 0);
    this.situations?.reach("a voter has not answered", identity.isConfirmed && !identity.isIntroduced);
    this.situations?.reach("marks are dropped", identity.compared > 0 && identity.met.size < 2);
  }
}

const ids = ["a", "b", "c"];

function begun(down = []) {
  const cores = new CheckedCores(ids, { marksFolder: true });
  cores.down = new Set(down);
  return cores;
}

test("every change of a member's identity is stored at once, and is read back", (t) => {
  const cores = begun(["c"]);
  cores.situations = new Situations(
    ...["logs are compared", "a disk went back", "a copy is confirmed"],
    ...["a voter has not answered", "marks are dropped"],
  );
  cores.run(5_000).down.clear();
  cores.run(500);
  const backups = ids.map((id) => cores.backup(id));
  for (const [i, id] of ids.entries()) cores.restore(id, backups[i]);
  cores.run(5_000);
  const leader = cores.leader.id;
  const follower = ids.find((id) => id !== leader);
  const earlier = cores.backup(follower);
  cores.put(leader, "x");
  cores.get(follower).journal.splice(0, Number.POSITIVE_INFINITY, ...earlier);
  cores.restart(follower);
  cores.run(1_000);
  const others = voters(...ids.filter((id) => id !== follower));
  cores.get(leader).core.changeMembers({ voters: others, learners: [] }, cores.now);
  cores.run(200);
  t.deepEqual(cores.situations.missed, []);
  t.true(
    ids.every((id) => !cores.get(id).is.isUnconfirmed && !cores.get(id).core.s.identity.copies.isCompared),
  );
});

test("a member that learns of a removal from a snapshot accepts the removed node with a new disk", (t) => {
  const cores = begun().start();
  const a = cores.get("a");
  const change = (...some) => {
    a.core.changeMembers({ voters: voters(...some), learners: [] }, cores.now);
    cores.run(200);
  };
  cores.join("d");
  change("a", "b", "c", "d");
  cores.run(2_000).down.add("b");
  change("a", "b", "d");
  cores.takeSnapshot("a");
  cores.installSnapshot("a", "b");
  t.deepEqual([...cores.get("b").core.s.identity.met.keys()].sort(), ["a", "d"]);
});

test("a leader tells which members it does not count, and does not take such a learner for caught up", (t) => {
  const cores = begun().start();
  const { core } = cores.get("a");
  const seen = () => ["b", "c", "x"].map((id) => `${core.inspection.isUncounted(id)} ${core.lag(id)}`);
  t.deepEqual(seen(), ["false 0", "false 0", "false undefined"]);
  cores.replaceDisk("c");
  cores.put("a", "x").run(500);
  t.is(core.inspection.matchIndex("c"), core.inspection.commitIndex);
  t.deepEqual(seen(), ["false 0", "true Infinity", "false undefined"]);
});

test("a restored learner compares no logs, and waits for a leader", (t) => {
  const cores = new CheckedCores(["a"], { marksFolder: true }).start();
  cores.join("b");
  cores.get("a").core.changeMembers({ voters: voters("a"), learners: voters("b") }, cores.now);
  cores.run(500);
  const backup = cores.backup("b");
  cores.filter = (envelope) => (/^greeting/.test(envelope.message.body.$case) ? envelope : undefined);
  cores.restore("b", backup);
  cores.run(1_000);
  t.like(cores.get("b").is, { isRestoring: true, term: cores.get("a").is.term });
  cores.filter = (envelope) => envelope;
  t.false(cores.run(1_000).get("b").is.isRestoring);
});
