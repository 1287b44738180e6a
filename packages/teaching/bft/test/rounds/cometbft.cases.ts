import test from "ava";
import { Signer } from "../../src/core/votes/signer.ts";
import { VoteKind } from "../../src/gen/bft.ts";
import { createKeys } from "../../src/index.ts";
import { Ed25519Signatures } from "../../src/node/keys.ts";
import { ByzantineMember } from "../support/byzantine-member.ts";
import { Network } from "../support/network.ts";
import { SingleMember } from "../support/single-member.ts";

// The cases of CometBFT's consensus/state_test.go, with their names. CometBFT's 0.3x releases unlock on a quorum for nil;
// this implementation follows the paper, which does not. There is no counterpart to the cases of vote extensions (ExtendVote,
// VerifyVoteExtension, PrepareProposalReceives, VoteExtensionEnable, SelfVerify), block parts (OutputsBlockPartsStats,
// ProposalBlockParts), CometBFT's queues (OutputVoteStats, HandleMsgReleasesLock) and selective syncs (WALSelectiveFsync):
// here all writes are synced.

const { privateKey } = createKeys();
const full = (t: SingleMember): string[] => t.prevote("A", "bc").precommit("A", "bc").newVotes;

test("FullRound1: a proposer proposes, prevotes, precommits and decides", (t) => {
  const a = new SingleMember();
  t.deepEqual(full(a), ["proposal A@0", "prevote A@0", "precommit A@0"]);
  t.is(a.core.decided?.hash, "A");
  t.is(a.core.decided?.commit.length, 3);
});

test("FullRoundNil: without a proposal, prevote and precommit nil", (t) => {
  const b = new SingleMember("b");
  t.deepEqual(b.newVotes, []);
  t.deepEqual(b.wait().prevote("", "ac").newVotes, ["prevote nil@0", "precommit nil@0"]);
});

test("FullRound2: three of four members decide, two do not", (t) => {
  const a = new SingleMember().prevote("A", "b");
  t.deepEqual(a.newVotes, ["proposal A@0", "prevote A@0"]);
  t.deepEqual(a.prevote("A", "c").newVotes, ["precommit A@0"]);
  a.precommit("A", "b");
  t.is(a.core.decided, undefined);
  t.truthy(a.precommit("A", "c").core.decided);
});

test("EnterProposeNoPrivValidator: a member without a vote follows the decisions", (t) => {
  const a = new SingleMember("a", { vote: () => undefined })
    .propose("B", 0)
    .prevote("B", "bcd")
    .precommit("B", "bcd");
  t.is(a.core.decided?.hash, "B");
});

test("BadProposal, OversizedBlock: an invalid block gets no prevote", (t) => {
  const b = new SingleMember("b");
  b.invalidBlocks.add("X");
  t.deepEqual(b.propose("X").newVotes, ["prevote nil@0"]);
});

test("ProposerSelection: only the proposer's block is accepted", (t) => {
  t.deepEqual(new SingleMember("c").propose("X", 0, undefined, "b").newVotes, []);
  t.deepEqual(new SingleMember("c").propose("X", 0, undefined, "a").newVotes, ["prevote X@0"]);
});

test("LockNoPOL: a locked member prevotes nil for any other block in later rounds", (t) => {
  const a = new SingleMember().prevote("A", "bc").fail();
  a.votes.length = 0;
  t.deepEqual(a.propose("B").newVotes, ["prevote nil@1"]);
  t.deepEqual(a.prevote("B", "bc").wait().newVotes, ["precommit nil@1"]);
  t.deepEqual(a.fail().propose("C").newVotes, ["prevote nil@2"]);
  t.is(a.core.locked?.hash, "A");
});

test("LockPOLRelock: a quorum for another block in a later round moves the lock", (t) => {
  const a = new SingleMember().prevote("A", "bc").fail();
  a.votes.length = 0;
  a.propose("B");
  t.deepEqual(a.prevote("B").newVotes, ["prevote nil@1", "precommit B@1"]);
  t.is(a.core.locked?.round, 1);
  t.is(a.precommit("B", "bc").core.decided?.hash, "B");
});

test("LockPOLUnlock: a quorum for nil does not unlock", (t) => {
  const a = new SingleMember().prevote("A", "bc").fail();
  a.votes.length = 0;
  a.propose("B");
  t.deepEqual(a.prevote("").newVotes, ["prevote nil@1", "precommit nil@1"]);
  t.is(a.core.locked?.hash, "A");
  t.deepEqual(a.fail().propose("C").newVotes, ["prevote nil@2"]);
});

test("LockPOLUnlockOnUnknownBlock: a quorum for an unknown block has no effect until the block arrives", (t) => {
  const a = new SingleMember().prevote("A", "bc").fail();
  a.votes.length = 0;
  t.deepEqual(a.wait().prevote("B").wait().newVotes, ["prevote nil@1", "precommit nil@1"]);
  t.is(a.core.locked?.hash, "A");
  t.deepEqual(a.fail().propose("C", 2).prevote("C").newVotes, ["prevote nil@2", "precommit C@2"]);
});

test("LockPOLSafety1: a quorum of an earlier round does not unlock", (t) => {
  const b = new SingleMember("b").wait().fail();
  t.deepEqual(b.newVotes, ["prevote nil@0", "proposal A@1", "prevote A@1"]);
  t.deepEqual(b.prevote("A", "ac").newVotes, ["precommit A@1"]);
  b.fail().prevote("B", "acd", 0).propose("B", 2, 0);
  t.deepEqual(b.newVotes, ["prevote nil@2"]);
  t.is(b.core.locked?.hash, "A");
});

test("LockPOLSafety2: a member locked in round 1 rejects a proposal with a quorum of round 0", (t) => {
  const a = new SingleMember("a", { create: () => undefined }).wait().fail();
  a.propose("B", 1).prevote("B").fail();
  a.votes.length = 0;
  t.deepEqual(a.propose("C", 2, 0).newVotes, ["prevote nil@2"]);
  t.deepEqual(a.fail().propose("C", 3, 2).newVotes, ["prevote C@3 since 2"], "round 2's quorum is accepted");
});

test("ProposeValidBlock: a block with a quorum of prevotes is proposed again, with the proof", (t) => {
  const b = new SingleMember("b").propose("X").prevote("X", "ac").fail();
  t.deepEqual(b.newVotes, ["prevote X@0", "precommit X@0", "proposal X@1 since 0", "prevote X@1 since 0"]);
});

test("LockPOLRelock: a prevote for the locked block names the round of the lock", (t) => {
  const a = new SingleMember().prevote("A", "bc").fail();
  a.votes.length = 0;
  t.deepEqual(a.propose("A").newVotes, ["prevote A@1 since 0"]);
});

test("SetValidBlockOnDelayedPrevote: a late quorum does not lock, but the block is proposed later", (t) => {
  const b = new SingleMember("b").propose("X").prevote("X", "a").prevote("", "c").wait();
  t.deepEqual(b.newVotes, ["prevote X@0", "precommit nil@0"]);
  b.prevote("X", "d");
  t.is(b.core.locked, undefined);
  t.is(b.core.valid?.hash, "X");
  t.deepEqual(b.fail().newVotes, ["proposal X@1 since 0", "prevote X@1 since 0"]);
});

test("SetValidBlockOnDelayedProposal: the same if the block arrives last", (t) => {
  const b = new SingleMember("b").wait().prevote("X").wait();
  t.deepEqual(b.newVotes, ["prevote nil@0", "precommit nil@0"]);
  b.propose("X", 0);
  t.is(b.core.valid?.hash, "X");
  t.is(b.core.locked, undefined);
});

test("WaitingTimeoutOnNilPolka: after three precommits for nil, the next round begins after a short timeout", (t) => {
  const a = new SingleMember().precommit("", "bc").precommit("A", "d");
  while (a.core.round === 0) a.wait();
  t.is(a.now, 50);
  const b = new SingleMember().precommit("");
  t.is(b.core.round, 0);
  while (b.core.round === 0) b.wait();
  t.is(b.now, 5);
});

test("WaitingTimeoutProposeOnNewRound: a member that skips to a round waits for its proposal", (t) => {
  const a = new SingleMember();
  a.votes.length = 0;
  a.prevote("", "bcd", 1);
  t.is(a.core.round, 1);
  t.deepEqual(a.newVotes, []);
  t.deepEqual(a.wait().newVotes, ["prevote nil@1", "precommit nil@1"]);
});

test("RoundSkipOnNilPolkaFromHigherRound: a member skips to a later round if two of four are there, but not for one", (t) => {
  const a = new SingleMember().precommit("", "b", 1);
  t.is(a.core.round, 0);
  t.is(a.precommit("", "c", 1).core.round, 1);
  t.is(a.precommit("", "b", 7).core.round, 1);
  t.is(a.precommit("", "c", 9).core.round, 7);
});

test("WaitTimeoutProposeOnNilPolkaForTheCurrentRound: prevotes for nil do not shorten the wait for a proposal", (t) => {
  const b = new SingleMember("b").prevote("");
  t.deepEqual(b.newVotes, []);
  t.deepEqual(b.wait().newVotes, ["prevote nil@0", "precommit nil@0"]);
});

test("17, EmitNewValidBlockEventOnCommitWithoutBlock: the precommits arrive before the block", (t) => {
  const b = new SingleMember("b").precommit("X");
  t.is(b.core.decided, undefined);
  t.is(b.propose("X").core.decided?.hash, "X");
});

test("17, CommitFromPreviousRound, StartNextHeightCorrectlyAfterTimeout: late precommits decide from any round", (t) => {
  const a = new SingleMember().prevote("A", "bc").precommit("A", "b").precommit("", "c");
  while (a.core.round === 0) a.wait();
  t.is(a.core.decided, undefined);
  t.is(a.precommit("A", "d", 0).core.decided?.hash, "A");
});

test("ResetTimeoutPrecommitUponNewHeight: no timeout is left after the decision", (t) => {
  const a = new SingleMember().prevote("A", "bc").precommit("A", "bc");
  t.is(a.core.deadline, Number.POSITIVE_INFINITY);
});

test("Halt1: a member keeps its lock, as others may have decided that block", (t) => {
  const a = new SingleMember().prevote("A", "bc").precommit("", "b").precommit("A", "c");
  while (a.core.round === 0) a.wait();
  a.votes.length = 0;
  t.deepEqual(a.propose("B").newVotes, ["prevote nil@1"]);
  t.is(a.precommit("A", "d", 0).core.decided?.hash, "A");
});

test("27: timeouts of an earlier step or round have no effect in the next", (t) => {
  const b = new SingleMember("b").prevote("", "ac").precommit("", "ac");
  const { deadline } = b.core;
  b.propose("X").precommit("", "d");
  b.core.advance(deadline - 1);
  t.is(b.core.round, 0);
  b.core.advance(deadline);
  t.is(b.core.round, 1);
  b.core.advance(deadline);
  t.is(b.core.round, 1);
});

function withByzantineMember(): { network: Network; a: ByzantineMember } {
  const network = new Network();
  const a = new ByzantineMember(network, "a");
  for (const id of ["b", "c", "d"]) a.answerStatus(id);
  network.run(10);
  return { network, a };
}

for (const [name, kind] of [
  ["SlashingPrevotes", VoteKind.PREVOTE],
  ["SlashingPrecommits", VoteKind.PRECOMMIT],
] as const)
  test(`${name}: two votes in one step are evidence, reported once`, (t) => {
    const { network, a } = withByzantineMember();
    a.vote("b", kind, 0, "X");
    t.deepEqual(network.evidence, []);
    a.vote("b", kind, 0, "");
    a.vote("b", kind, 0, "Y");
    t.deepEqual(
      network.evidence.map(({ validator, votes }) => [validator, ...votes.map(({ block }) => block)]),
      [["a", "X", ""]],
    );
  });

test("SignSameVoteTwice: a step is signed only once, also after a restart, and signatures are deterministic", (t) => {
  const vote = { kind: VoteKind.PREVOTE, height: 3, round: 1, block: "X", since: undefined, validator: "a" };
  const [one, two] = [0, 1].map(() => new Signer(new Ed25519Signatures(privateKey), "chain", []));
  const signed = one!.sign(vote);
  t.deepEqual(two!.sign(vote), signed);
  for (const over of [{}, { block: "Y" }, { kind: VoteKind.PROPOSAL }, { round: 0 }, { height: 2, round: 9 }])
    t.is(one!.sign({ ...vote, ...over }), undefined);
  const again = new Signer(new Ed25519Signatures(privateKey), "chain", one!.signed);
  t.is(again.sign({ ...vote, block: "Y" }), undefined);
  t.truthy(again.sign({ ...vote, kind: VoteKind.PRECOMMIT }));
});

test("DoesntCrashOnInvalidVote, ProcessProposalAccept, FinalizeBlockCalled: valid commands are applied despite invalid votes", (t) => {
  const { network, a } = withByzantineMember();
  a.vote("b", VoteKind.PREVOTE, 0, "X", { validator: "unknown" });
  network.propose("b", "x");
  network.run(3_000);
  t.deepEqual(network.texts("c"), ["x"]);
});
