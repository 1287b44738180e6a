// No vote counts for a later folder, no term is used twice, and nothing but its own transfer cuts a leader's lease short.
import test from "ava";
import { testFolderRules } from "./folder-rules.ts";
import { RunningCores, voters } from "./running-cores.ts";
import { tell } from "./single-messages.ts";

const ids = ["a", "b", "c"];
const marked = { marksFolder: true, firstMembers: "a, b, c" };

function change(cores, wanted) {
  const { core } = cores.get("a");
  core.probe([...cores.members.keys()], cores.now);
  cores.run(50);
  core.changeMembers({ learners: [], ...wanted }, cores.now);
  cores.run(500);
}

export function testFormerSelves(name, Core) {
  testFolderRules(name, Core);
  const coresOf = (some, options) => new RunningCores(some, { ...marked, ...options }, Core);
  const leaders = (cores, some) => [...some].filter((id) => cores.get(id).is.role === "leader");

  test(`${name}: a removed voter with an emptied folder does not elect a voter that has missed the removal`, (t) => {
    const cores = coresOf(ids).start();
    cores.down.add("c");
    cores.join("d");
    change(cores, { voters: voters("a", "c", "d") });
    cores.run(5_000).put("a", "x").replaceDisk("b");
    cores.run(5_000);
    cores.down = new Set(["a", "d"]);
    cores.run(10_000);
    t.deepEqual([leaders(cores, "bc"), cores.get("b").is.isUnconfirmed], [[], true]);
  });

  test(`${name}: voters that are added together get their votes although the old ones commit alone`, (t) => {
    for (const [old, added, commitQuorum, down] of [
      ["a", "bcd", 1, ""],
      ["abc", "de", 2, "c"],
      ["abc", "defg", 2, "c"],
    ]) {
      const cores = coresOf([...old], { firstMembers: [...old].join(", ") }).start();
      cores.down = new Set(down);
      for (const id of added) cores.join(id);
      change(cores, { voters: voters(...old, ...added), commitQuorum });
      cores.run(10_000).restart("a");
      t.is(leaders(cores.run(10_000), old + added).length, 1, old);
    }
  });

  test(`${name}: voters that are adopted twice from one backup lead other terms each time`, (t) => {
    for (const some of [["a"], ids]) {
      const cores = coresOf(some, { firstMembers: some.join(", "), termStep: 65_536 }).start();
      const backups = some.map((id) => cores.backup(id));
      const terms = [0, 1, 2].map((round) => {
        for (const [at, id] of some.entries())
          if (round === 0) cores.restart(id);
          else cores.restore(id, backups[at], true);
        return cores.run(8_000).leader.is.term / 65_536;
      });
      for (const [at, term] of terms.entries())
        t.true(Math.abs(term - terms.at(at - 1)) > 10 && term < 40_000, `${terms}`);
    }
  });

  test(`${name}: a learner serves no read from a history that the adopted voter has abandoned`, (t) => {
    const cores = coresOf(["a"], { firstMembers: "a" }).start();
    cores.join("b");
    change(cores, { voters: voters("a"), learners: voters("b") });
    const backup = cores.backup("a");
    cores.put("a", "x", "y", "z").restore("a", backup);
    cores.adopt("a").down.add("b");
    cores.run(3_000).down.clear();
    const { core } = cores.get("b");
    const before = cores.now;
    core.forgetLeader(cores.now);
    core.read(cores.now);
    cores.run(1_000);
    t.true(cores.effects("b", "disagreement").at(-1).stops);
    t.deepEqual(cores.effects("b", "read-ready"), []);
    t.true(core.freshAt(cores.get("b").is.commitIndex, cores.now) < before);
  });

  test(`${name}: a quorum read counts no voter that ends with another entry`, (t) => {
    const cores = coresOf(ids).start();
    const { core, is } = cores.get("b");
    core.forgetLeader(cores.now);
    const answer = { ticket: core.read(cores.now), index: 1, surveyed: true };
    cores.drain("b");
    cores.takeSnapshot("b");
    core.compactFully(1);
    const served = [{ lastTerm: is.term + 1 }, { index: 0, lastTerm: 0 }, { lastTerm: is.term }].map(
      (end) => {
        tell(cores, "c", "b", "readResponse", { ...answer, ...end }, { term: is.term });
        return cores.effects("b", "read-ready").length;
      },
    );
    t.deepEqual(served, [0, 0, 1]);
  });

  test(`${name}: a host's wrong news of the leader's failure does not end a promise`, (t) => {
    const cores = coresOf(ids).start();
    cores.filter = (envelope) => ([envelope.from, envelope.to].includes("a") ? undefined : envelope);
    for (const id of "bc") cores.get(id).core.peerChanged("a", false, cores.now);
    t.not(cores.run(700).get("a").core.leaseIndex(cores.now), undefined);
    t.deepEqual(leaders(cores, "bc"), []);
    t.is(leaders(cores.run(2_000), "bc").length, 1);
  });

  test(`${name}: campaign waits until the promise from before a restart has ended, and is not dropped`, (t) => {
    for (const [leaseReads, expected] of [
      [true, ["follower", "follower", "pre-candidate"]],
      [false, ["pre-candidate", "pre-candidate", "pre-candidate"]],
    ]) {
      // The low priority puts b's own timer off.
      const cores = coresOf(ids, { leaseReads, priorities: { a: 2, c: 1 } }).start();
      cores.down = new Set(["a", "c"]);
      cores.restart("b");
      cores.get("b").core.campaign(cores.now);
      const { core } = cores.get("b");
      const roles = [0, 950, 50].map((ms) => cores.run(ms) && core.inspection.role);
      t.deepEqual(roles, expected);
    }
  });

  test(`${name}: a restarted sole voter does not succeed a leader that is still removing itself`, (t) => {
    const cores = coresOf(["a", "b"], { firstMembers: "a, b" }).start();
    cores.filter = (envelope) => (envelope.message.body.$case === "appendResponse" ? undefined : envelope);
    change(cores, { voters: voters("b") });
    cores.filter = () => undefined;
    cores.restart("b");
    t.not(cores.run(200).get("a").core.leaseIndex(cores.now), undefined);
    t.deepEqual(leaders(cores, "ab"), ["a"]);
    t.deepEqual(leaders(cores.run(1_000), "b"), ["b"]);
  });

  test(`${name}: an added voter that restarts while it removes itself still completes its removal`, (t) => {
    const cores = coresOf(["a"], { firstMembers: "a" }).start();
    cores.join("b");
    change(cores, { voters: voters("a"), learners: voters("b") });
    change(cores, { voters: voters("a", "b") });
    cores.run(5_000).get("a").core.transferLeadership("b", cores.now);
    cores.run(500).down.add("a");
    cores.get("b").core.changeMembers({ voters: voters("a"), learners: [] }, cores.now);
    cores.run(50).restart("b");
    t.like(cores.get("b").is, { commitIndex: 0, members: { voters: ["a"] } });
    t.deepEqual(cores.get("a").is.members.voters, ["a", "b"]);
    cores.down.clear();
    t.deepEqual(leaders(cores.run(10_000), "ab"), ["a"]);
  });

  test(`${name}: an abandoned successor's request does not pass the next leader's lease`, (t) => {
    const cores = coresOf(ids).start();
    let late = null;
    cores.filter = (envelope) => {
      if (envelope.from === "c" && envelope.message.body.value.transfer) late ??= envelope.message;
      return late && [envelope.from, envelope.to].includes("c") ? undefined : envelope;
    };
    for (const to of ["c", "b"]) {
      cores.get("a").core.transferLeadership(to, cores.now);
      cores.run(200);
    }
    const { term } = cores.get("b").is;
    t.is(cores.get("a").is.leader, "b");
    // In Multi-Paxos and Zab, that request can outrank the next leader.
    const { $case, value } = late.body;
    t.deepEqual(tell(cores, "c", "a", $case, value, { ...late, term: term + 1 }), {});
    t.is(cores.get("a").is.term, term);
    tell(cores, "c", "a", $case, value, { ...late, term: term + 1, transferTerm: term });
    t.is(cores.get("a").is.term, term + 1, "a request that the current leader has asked for passes");
  });

  test(`${name}: a snapshot that replaces the log ends a leadership`, (t) => {
    const cores = coresOf(ids).start();
    cores.down.add("a");
    const { id, is } = cores.run(5_000).put("b", "x").leader;
    cores.takeSnapshot(id);
    t.is(cores.get("a").is.role, "leader");
    cores.installSnapshot(id, "a");
    t.like(cores.get("a").is, { role: "follower", term: is.term });
  });
}
