// Numbers and marks that are equal, or look current, although they belong to another node, process, term or disk.

import { append, configuration, entry, tell } from "@coterie/consensus-suites/test/single-messages";
import { Proposals, Reads, withRecovery } from "@coterie/replication/test/internals";
import test from "ava";
import { led, RunningCores } from "../support/running-cores.ts";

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
