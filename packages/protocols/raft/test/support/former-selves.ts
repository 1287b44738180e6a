// No vote counts for a later folder, no term is used twice, and nothing but its own transfer cuts a leader's lease short.
import test from "ava";
import { RunningCores, voters } from "./running-cores.ts";
import { tell } from "./single-messages.ts";

const ids = ["a", "b", "c"];
const marked = { marksFolder: true, firstMembers: "a, b, c" };

function change(cores, wanted) {
  cores.get("a").core.changeMembers({ learners: [], ...wanted }, cores.now);
  cores.run(500);
}

export function testFormerSelves(name, Core) {
  const coresOf = (some, options) => new RunningCores(some, { ...marked, ...options }, Core);
  const leaders = (cores, some) => [...some].filter((id) => cores.get(id).is.role === "leader");

  test(`${name}: a removed voter with an emptied folder does not elect a voter that has missed the removal`, (t) => {
    const cores = coresOf(ids).start();
    cores.down.add("c");
    cores.join("d");
    change(cores, { voters: voters("a", "c", "d") });
    cores.run(5_000).put("a", "x").replaceDisk("b");
    cores.run(5_000);
    t.is(cores.get("b").core.s.identity.asked.get("a").answer, "welcome");
    cores.down = new Set(["a", "d"]);
    cores.run(10_000);
    t.deepEqual([leaders(cores, "bc"), cores.get("b").is.isUnconfirmed], [[], true]);
  });

  test(`${name}: a founder that first starts after a change of members helps to replace the leader`, (t) => {
    const cores = coresOf(ids);
    cores.down.add("c");
    cores.run(4_000).start();
    const { id } = cores.leader;
    const other = id === "a" ? "b" : "a";
    cores.join("d");
    cores.leader.core.changeMembers({ voters: voters(...ids), learners: voters("d") }, cores.now);
    cores.run(500).down = new Set([id]);
    cores.replaceDisk("c");
    cores.run(6_000).put(other, "x");
    t.deepEqual(leaders(cores, [other, "c"]), [other]);
    t.like(cores.get("c").is, { isUnconfirmed: false, commitIndex: cores.get(other).is.log.lastIndex });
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

  test(`${name}: unconfirmed voters get their votes during a second change that needs them`, (t) => {
    const cores = coresOf(["a"], { firstMembers: "a" }).start();
    const { core } = cores.get("a");
    for (const id of "bcde") cores.join(id);
    cores.down = new Set("bcde");
    core.changeMembers({ voters: voters(..."abc"), learners: [], commitQuorum: 1 }, cores.now);
    cores.run(10);
    core.changeMembers({ voters: voters(..."abcde"), learners: [], commitQuorum: 3 }, cores.now);
    t.like(core.s.members, { outgoing: [..."abc"], commitQuorum: 3 });
    cores.down.clear();
    cores.run(10_000).restart("a");
    t.is(leaders(cores.run(10_000), "abcde").length, 1);
  });

  test(`${name}: voters that are restored twice from one backup lead other terms each time`, (t) => {
    for (const some of [["a"], ids]) {
      const cores = coresOf(some, { firstMembers: some.join(", "), termStep: 65_536 }).start();
      const backups = some.map((id) => cores.backup(id));
      const terms = [0, 1, 2].map((round) => {
        for (const [at, id] of some.entries())
          if (round === 0) cores.restart(id);
          else cores.restore(id, backups[at]);
        return cores.run(8_000).leader.is.term / 65_536;
      });
      for (const [at, term] of terms.entries())
        t.true(Math.abs(term - terms.at(at - 1)) > 10 && term < 4_000, `${terms}`);
    }
  });

  test(`${name}: a learner serves no read from a history that the restored voter has abandoned`, (t) => {
    const cores = coresOf(["a"], { firstMembers: "a" }).start();
    cores.join("b");
    change(cores, { voters: voters("a"), learners: voters("b") });
    const backup = cores.backup("a");
    cores.put("a", "x", "y", "z").restore("a", backup);
    // The leader's entries would stop the learner.
    cores.filter = (envelope) => (envelope.message.body.$case === "appendRequest" ? undefined : envelope);
    cores.down.add("b");
    cores.run(3_000).down.clear();
    const { core } = cores.get("b");
    const before = cores.now;
    core.forgetLeader(cores.now);
    core.read(cores.now);
    cores.run(1_000);
    const answers = cores.sent.flatMap(({ message: { body } }) =>
      body.$case === "readResponse" ? [body.value.surveyed] : [],
    );
    t.true(answers.includes(true) && answers.includes(undefined));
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

  test(`${name}: a restored voter counts again although the others cannot commit without it`, (t) => {
    const cores = coresOf(ids).start();
    change(cores, { voters: voters(...ids), commitQuorum: 3 });
    cores.restore("c", cores.backup("c"));
    const { leader } = cores.run(8_000);
    cores.put(leader.id, "x");
    t.is(leader.is.commitIndex, leader.is.log.lastIndex);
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

  test(`${name}: restored voters ask a voter that only a learner's report names`, (t) => {
    const cores = coresOf(["a", "b"], { firstMembers: "a, b" }).start();
    for (const id of ["c", "d"]) cores.join(id);
    change(cores, { voters: voters("a", "b"), learners: voters("c", "d") });
    const backups = ["a", "b"].map((id) => cores.run(5_000).backup(id));
    change(cores, { voters: voters("a", "b", "c"), learners: voters("d") });
    cores.run(500).join("c");
    for (const [at, id] of ["a", "b"].entries()) {
      cores.restore(id, backups[at]);
      const { restored } = cores.get(id).core.s.identity.copies;
      const { members } = cores.get("d").is;
      restored.reports.set("d", { term: 1, end: cores.get("d").is.log.last, members, isUnsure: false });
      t.true(members.isVoter("c"));
    }
    t.is(leaders(cores.run(10_000), "ab").length, 1);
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
