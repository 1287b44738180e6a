// Numbers and marks that are equal, or look current, although they belong to another node, process, term or disk.
import test from "ava";
import { withRecovery } from "../../src/core/fingerprint.ts";
import { Proposals } from "../../src/core/proposals/pending-proposals.ts";
import { Reads } from "../../src/core/reads/pending-reads.ts";
import { RunningCores, voters } from "../support/running-cores.ts";
import { append, configuration, entry, led, markOf, tell } from "../support/single-messages.ts";

const identityOf = (cores, id) => cores.get(id).core.s.identity;

test("an answer for another process or term acknowledges no forwarded command", (t) => {
  const cores = led();
  cores.propose("b", "x");
  const { epoch, process, request } = cores.network[0].message.body.value;
  const isWaiting = () => cores.get("b").core.s.proposals.deadline(1) < Number.POSITIVE_INFINITY;
  const answer = { epoch, process, request, next: 2 };
  tell(cores, "a", "b", "proposeResponse", { ...answer, process: process + 1 });
  t.true(isWaiting());
  tell(cores, "c", "b", "proposeResponse", answer, { term: 2 });
  t.true(isWaiting());
});

test("a command of another node with the same id ends no proposal, and repeated proposals come first", (t) => {
  const [proposals, appended] = [new Proposals(1), []];
  proposals.add(Uint8Array.of(1));
  proposals.appendEach(1, () => true);
  proposals.add(Uint8Array.of(2));
  proposals.arrived([{ origin: "b", id: 1 }], "a");
  proposals.releaseBefore(2);
  proposals.appendEach(2, ({ id }) => appended.push(id));
  t.deepEqual(appended, [1, 2]);
});

test("reads of two followers with the same ticket are both answered", (t) => {
  const reads = new Reads(1);
  for (const id of "bcb") reads.enqueue(id, 7);
  reads.beginRound(1);
  t.is(reads.takeUpTo(1)[0].batches.length, 2);
});

test("the late end of a transfer does not take a follower back that has caught up", (t) => {
  const cores = led().put("a", "x");
  cores.get("a").core.transferred("b", null, cores.now);
  t.is(cores.get("a").core.s.progress.get("b").state, "replicate");
});

test("a node campaigns until its removal is committed, and a witness never does", (t) => {
  const campaigns = (cores, id) => {
    cores.drop();
    // The promise to the leader ends.
    cores.now += 1_000;
    cores.get(id).core.campaign(cores.now);
    return cores.get(id).is.role === "pre-candidate";
  };
  for (const commit of [1, 2]) {
    const cores = led();
    cores.get("b").core.applied = () => {};
    tell(cores, "a", "b", "appendRequest", append([configuration(2, "ac", "")], commit));
    t.is(campaigns(cores, "b"), commit === 1);
  }
  const cores = new RunningCores(["a", "b", "c"], { witness: "c" }).start();
  tell(cores, "a", "c", "appendRequest", append([configuration(2, "ab", "")]));
  t.false(campaigns(cores, "c"), "a witness that is being removed");
});

test("a refusal counts once, and only in its own election", (t) => {
  const cores = new RunningCores(["a", "b", "c"], { firstMembers: "a, b, c" });
  const refusal = { preVote: true, granted: false, firstMembers: "x" };
  for (const from of "bc") {
    cores.get("a").core.campaign(cores.now);
    tell(cores, from, "a", "voteResponse", refusal, { term: 0 });
    tell(cores, from, "a", "voteResponse", { preVote: true, granted: true });
    t.deepEqual(
      [cores.get("a").is.role, cores.effects("a", "disagreement").at(-1).stops],
      ["pre-candidate", false],
    );
  }
});

test("a new disk does not pass its mark on in an answer, and no answer replaces a known mark", (t) => {
  const cores = led();
  const known = markOf(cores, "c");
  cores.replaceDisk("c");
  const { greetingAnswer } = tell(cores, "b", "c", "greeting", { mark: markOf(cores, "b") });
  t.is(greetingAnswer.own, undefined);
  tell(cores, "c", "b", "greetingAnswer", { ...greetingAnswer, own: 77 });
  t.is(identityOf(cores, "b").met.get("c"), known);
});

test("a restart that applies an earlier configuration again keeps the marks of later voters", (t) => {
  const cores = led();
  const change = (...ids) => {
    cores.get("a").core.changeMembers({ voters: voters(...ids), learners: [] }, cores.now);
    cores.run(2_000);
  };
  cores.join("d");
  change("a", "b");
  change("a", "b", "d");
  cores.restart("b");
  cores.filter = (envelope) => (/^greeting/.test(envelope.message.body.$case) ? undefined : envelope);
  cores.run(500);
  t.deepEqual([cores.get("b").applied.length, identityOf(cores, "b").met.get("d")], [3, markOf(cores, "d")]);
});

test("a folder from before the marks is not trusted if it was restored", (t) => {
  const cores = new RunningCores(["a", "b", "c"], { marksFolder: true });
  cores.get("b").journal.length = 0;
  cores.instantDisk = false;
  cores.remember("b", [1]);
  t.false(cores.get("b").is.isUnconfirmed);
  cores.restore("b", cores.backup("b"));
  t.true(cores.get("b").is.isRestoring);
});

/** b is restored, and a and c report logs that end with entry 2 of term 3. */
function compared(ofA, ofC) {
  const cores = led();
  cores.restore("b", cores.backup("b"));
  const { at: restored } = identityOf(cores, "b").copies.restored;
  const report = { mark: markOf(cores, "b"), stranger: false, restored, lastIndex: 2, lastTerm: 3 };
  for (const [from, { newborn, unsure }] of Object.entries({ a: ofA, c: ofC }))
    tell(cores, from, "b", "greetingAnswer", { ...report, unsure }, { term: 3, newborn });
  return (lastLogIndex, lastLogTerm) => {
    const request = { preVote: true, transfer: true, lastLogIndex, lastLogTerm };
    return (
      tell(cores, "a", "b", "voteRequest", request, { term: 2 ** 22, transferTerm: 2 ** 22 }).voteResponse
        ?.granted === true
    );
  };
}

test("a restored member votes by the term and the index of the reported logs, also next to one that has compared", (t) => {
  for (const ofC of [{ newborn: true }, { unsure: true }]) {
    const votesFor = compared({ newborn: true }, ofC);
    t.deepEqual([votesFor(2, 3), votesFor(1, 4), votesFor(1, 3), votesFor(9, 2)], [true, true, false, false]);
  }
  t.false(compared({}, { unsure: true })(2, 3));
});

test("a leader that takes a late greeting for a new restore counts the member again once it objects", (t) => {
  const cores = led();
  const greeting = { mark: markOf(cores, "b"), restored: 9 };
  tell(cores, "b", "a", "greeting", greeting, { newborn: true });
  cores.down.add("c");
  cores.run(500).put("a", "x");
  t.like(cores.get("a").is, { role: "leader", commitIndex: 3 });
});

test("a request whose entries have a gap is ignored", (t) => {
  const cores = led();
  t.deepEqual(tell(cores, "a", "b", "appendRequest", append([entry(2, 1), entry(4, 1)])), {});
  t.is(cores.get("b").is.log.lastIndex, 1);
});

test("a recovery does not make the leader's first members look different", (t) => {
  const cores = led({ firstMembers: "a, b, c" });
  const heartbeat = { leaderCommit: 0, round: 1, firstMembers: withRecovery("a, b, c", 900) };
  tell(cores, "c", "b", "heartbeat", heartbeat, { term: 901 });
  t.deepEqual([cores.get("b").is.leader, cores.effects("b", "disagreement")], ["c", []]);
});
