// What a member does with proposals, decisions and requests that arrive early, late or incomplete.
import test from "ava";
import { FakeSignatures } from "../../simulation/fake-signatures.ts";
import { AdaptiveTimeouts } from "../../src/core/rounds/adaptive-timeouts.ts";
import { digestOf, textOfBlock } from "../../src/core/signatures.ts";
import { ValidatorSet } from "../../src/core/validators.ts";
import { Tally } from "../../src/core/votes/tally.ts";
import { VoteKind } from "../../src/gen/bft.ts";
import { ByzantineMember } from "../support/byzantine-member.ts";
import { Network, validators } from "../support/network.ts";
import { SingleMember } from "../support/single-member.ts";

const { PROPOSAL, PREVOTE, PRECOMMIT } = VoteKind;
const signatures = new FakeSignatures("a");
const empty = { height: 1, previous: "network", time: 1, batches: [], validators: [] };
const hashOf = (block) => signatures.hash(Buffer.from(textOfBlock(block, [])));

/** The member c, among three members that the test controls. */
function surrounded() {
  const network = new Network();
  const others = [..."abd"].map((id) => new ByzantineMember(network, id));
  for (const member of others) member.answerStatus("c");
  const own = (kind) =>
    network
      .core("c")
      .votes.filter((vote) => vote.validator === "c" && vote.kind === kind)
      .map(({ block }) => block);
  const decide = (block, { signers = others, kind = PRECOMMIT, hash = hashOf(block) } = {}) => {
    const commit = signers.map((member) => member.sign(kind, 0, hash, { height: block.height }));
    others[0].send("c", { $case: "decisions", value: { decisions: [{ block, commit }], height: 0 } });
    return network.core("c").inspection.height;
  };
  return { network, others, a: others[0], own, decide };
}

test("a proposal waits for all its batches, and another batch with the same number does not complete it", (t) => {
  for (const isSame of [true, false]) {
    const { a, own } = surrounded();
    const batches = [1, 2].map((sequence) => a.batch(sequence, [Uint8Array.of(sequence)]));
    const references = batches.map((one) => ({ ...one, digest: digestOf(signatures, one.commands) }));
    const hash = a.offer("c", empty, references);
    a.send("c", { $case: "batch", value: batches[1] });
    t.deepEqual(own(PREVOTE), []);
    a.send("c", { $case: "batch", value: isSame ? batches[0] : a.batch(1, [Uint8Array.of(9)]) });
    t.deepEqual(own(PREVOTE), isSame ? [hash] : []);
  }
});

test("a proposal counts only with the block that was signed, as a proposal, and without a needless proof", (t) => {
  const prevotes = (change) => {
    const { a, own } = surrounded();
    const value = { block: empty, vote: a.sign(PROPOSAL, 0, hashOf(empty)), proof: [], references: [] };
    a.send("c", { $case: "proposal", value: { ...value, ...change(a) } });
    return own(PREVOTE).length;
  };
  const changes = [
    () => ({}),
    () => ({ block: { ...empty, time: 2 } }),
    (a) => ({ vote: a.sign(PREVOTE, 0, hashOf(empty)) }),
    (a) => ({ proof: [{ ...a.sign(PREVOTE, 0, hashOf(empty)), validator: "b" }] }),
  ];
  t.deepEqual(changes.map(prevotes), [1, 0, 0, 0]);
});

test("a proposal is no precommit, and a vote in a proof is evidence like any other", (t) => {
  const { network, others, a } = surrounded();
  const hash = a.propose("c", 0, 1);
  for (const member of others) member.vote("c", PROPOSAL, 0, hash);
  t.is(network.core("c").inspection.height, 1);
  a.vote("c", PREVOTE, 0, "");
  others[1].propose("c", 1, 1, { since: 0, proof: others.map((member) => member.sign(PREVOTE, 0, hash)) });
  t.like(network.evidence, [{ validator: "a" }]);
});

test("a decision counts only with a quorum of precommits for its block, and stops a member only if it is proven", (t) => {
  const { others, decide } = surrounded();
  const unproven = [{ signers: others.slice(1) }, { kind: PREVOTE }, { hash: "other" }];
  for (const more of unproven) t.is(decide(empty, more), 1);
  t.is(decide({ ...empty, height: 2 }), 1);
  t.deepEqual([decide(empty), decide(empty)], [2, 2]);
  for (const more of unproven)
    for (const height of [1, 2]) t.is(decide({ ...empty, height, time: 2 }, more), 2);
  t.throws(() => decide({ ...empty, height: 2, previous: "other" }), { code: "BFT_FORKED" });
});

test("a restarted member still has its locked block: it decides it, or proposes it again with the proof", (t) => {
  for (const isDecided of [true, false]) {
    const { network, others, a, own } = surrounded();
    const hash = a.propose("c", 0, 1);
    for (const member of others) member.vote("c", PREVOTE, 0, hash);
    for (const incarnation of [2, 3]) {
      network.restart("c");
      for (const member of others) member.answerStatus("c", incarnation);
    }
    network.messages = [];
    for (const member of others.slice(1))
      member.vote("c", PRECOMMIT, isDecided ? 0 : 2, isDecided ? hash : "");
    if (isDecided) t.is(network.core("c").inspection.previous, hash);
    else {
      t.deepEqual(own(PROPOSAL), [hash]);
      t.like(network.messages[0].message.body.value, { vote: { since: 0 }, proof: { length: 3 } });
    }
  }
});

test("a member that has not heard from a quorum since its start signs nothing, whatever arrives and however long it waits", (t) => {
  const network = new Network();
  const [a] = [..."abd"].map((id) => new ByzantineMember(network, id));
  for (let i = 0; i < 3; i++) a.answerStatus("c");
  for (const id of "xy") new ByzantineMember(network, id).answerStatus("c");
  a.propose("c", 0, 1);
  network.propose("c", "x");
  const kinds = new Set();
  network.run(2_000, ({ message }) => void kinds.add(message.body.$case));
  t.deepEqual([...kinds], ["status"]);
});

test("a member keeps 64 batches of another one, and none that is forged or of a stranger", (t) => {
  const network = new Network(undefined, { blockBytesMax: 100_000 });
  const d = new ByzantineMember(network, "d");
  network.run(10);
  const send = (batch) => d.send("a", { $case: "batch", value: batch });
  const batch = (sequence, from = d) => from.batch(sequence, [Uint8Array.of(49)]);
  send({ ...batch(1), origin: "b" });
  send(batch(1, new ByzantineMember(network, "stranger")));
  t.deepEqual(network.messages, []);
  for (let sequence = 1; sequence <= 70; sequence++) send(batch(sequence));
  network.run(5_000);
  t.is(network.texts("b").length, 64);
});

test("a read waits for a block with its own batch, also if another member's batch has the same number", (t) => {
  const network = new Network();
  network.run(10);
  const [b, { reads }] = [network.core("b"), network.members.get("b")];
  b.forgetRead(b.read(network.now));
  b.read(network.now);
  network.drain("b");
  const others = ({ from }) => from !== "b";
  network.propose("c", "x");
  network.run(2_000, others);
  t.deepEqual([network.texts("b"), reads], [["x"], []]);
  network.run(3_000);
  t.deepEqual(reads, [b.inspection.commitIndex]);
});

test("a restarted member does not take a batch from before its restart for that of a new read", (t) => {
  const network = new Network();
  network.run(10);
  network.propose("d", "old");
  const delayed = network.messages.splice(0);
  network.restart("d");
  network.run(10);
  network.core("d").read(network.now);
  network.drain("d");
  const [{ sequence }] = network.messages.map(({ message }) => message.body.value);
  network.messages = [...delayed];
  network.run(500, ({ message: { body } }) => body.$case !== "batch" || body.value.commands.length > 0);
  t.true(sequence > delayed[0].message.body.value.sequence);
  t.deepEqual([network.texts("d"), network.members.get("d").reads], [["old"], []]);
});

test("a tally counts two votes of a validator, a third only as part of a proof, and its power once", (t) => {
  const tally = new Tally(ValidatorSet.first(validators({ a: 3, b: 2, c: 2, d: 2 })));
  for (const block of "XXYZ") tally.add({ validator: "a", block });
  t.deepEqual([tally.votes().length, tally.isFull], [2, false]);
  for (const validator of "bc") tally.add({ validator, block: "Z" });
  t.deepEqual([tally.winner, tally.isFull], [undefined, true]);
  tally.add({ validator: "a", block: "Z" }, true);
  t.deepEqual([tally.winner, tally.votes("Z").length], ["Z", 3]);
});

test("one validator cannot pull a member into a later round with several votes", (t) => {
  const a = new SingleMember()
    .prevote("", "b", 1)
    .precommit("", "b", 1)
    .prevote("", "b", 5)
    .prevote("", "b", 3);
  t.is(a.core.round, 0);
  t.is(a.prevote("", "c", 9).core.round, 5);
});

test("a member that cannot judge a block yet does not vote against it", (t) => {
  let isValid = undefined as boolean | undefined;
  const b = new SingleMember("b", { validate: () => isValid }).propose("X");
  t.deepEqual(b.newVotes, []);
  isValid = true;
  t.deepEqual(b.prevote("X", "a").newVotes, ["prevote X@0"]);
});

test("timeouts grow by at most ten times the timeout of a proposal", (t) => {
  const adaptive = new AdaptiveTimeouts({ proposeTimeoutMs: 300, voteTimeoutMs: 100, roundTimeoutMs: 50 });
  for (let i = 0; i < 2; i++) adaptive.learn(40, 9_000);
  t.deepEqual(adaptive.timeouts, { proposeTimeoutMs: 3_300, voteTimeoutMs: 3_100, roundTimeoutMs: 50 });
});
