// The work that members avoid: signatures that no quorum needs, small blocks, and status messages.
import test from "ava";
import { FakeSignatures } from "../simulation/fake-signatures.ts";
import { textOfVote } from "../src/core/signatures.ts";
import { ValidatorSet } from "../src/core/validators.ts";
import { VoteLog } from "../src/core/votes/vote-log.ts";
import { VoteKind } from "../src/gen/bft.ts";
import { Network, validators } from "./support/network.ts";

const at = { height: 1, validators: ValidatorSet.first(validators({ a: 1, b: 1, c: 1, d: 1 })) };
const newLog = () => new VoteLog(new FakeSignatures("a"), "chain");
const groupOf = (count) => Object.fromEntries(Array.from({ length: count }, (_, i) => [`m${i}`, 1]));

function voteOfB(block, signer = "b", round = 0) {
  const vote = { kind: VoteKind.PREVOTE, height: 1, round, block, since: undefined, validator: "b" };
  return { ...vote, signature: new FakeSignatures(signer).sign(textOfVote("chain", vote)) };
}

/** Delivers the messages that are in transit, but not the replies to them. */
function hop(network, ms) {
  network.now += ms;
  for (const envelope of network.messages.splice(0)) network.deliver(envelope);
  for (const [id, { core }] of network.members) {
    if (core.deadline <= network.now) core.advance(network.now);
    network.drain(id);
  }
}

test.serial("a member verifies only the votes that its quorums need", (t) => {
  const network = new Network(groupOf(10));
  network.run(10);
  const { verify } = FakeSignatures.prototype;
  t.teardown(() => Object.assign(FakeSignatures.prototype, { verify }));
  let count = 0;
  FakeSignatures.prototype.verify = function (...args) {
    if (this.publicKey === FakeSignatures.keyOf("m1")) count++;
    return verify.apply(this, args);
  };
  network.propose("m0", "1");
  network.deliverAll((envelope) => {
    // Each message arrives twice.
    network.deliver(envelope);
    return true;
  });
  t.deepEqual(network.texts("m1"), ["1"]);
  t.is(count, 2 + 6 + 6, "the batch, the proposal, and six votes besides its own for each quorum");
  t.is(network.core("m1").votes.length, 21);
});

test("a deferred vote becomes evidence if it is valid, also after its height", (t) => {
  for (const isLater of [false, true])
    for (const signer of ["b", "c"]) {
      const log = newLog();
      t.true(log.defer(voteOfB("X", signer), at, false));
      if (isLater) log.next();
      t.is(log.votes.length, signer === "b" ? 1 : 0);
      t.false(log.defer(voteOfB("Y"), at, isLater));
      t.is(log.add(voteOfB("Y"), isLater)?.validator, signer === "b" ? "b" : undefined);
    }
});

test("a member defers only a few small votes of validators, for two heights", (t) => {
  const log = newLog();
  const defers = (vote) => log.defer(vote, at, false);
  const changes = [
    { validator: "e" },
    { height: 2 },
    { block: "X".repeat(65) },
    { signature: new Uint8Array(65) },
  ];
  for (const change of changes) t.false(defers({ ...voteOfB("X"), ...change }));
  t.deepEqual(
    [0, 0, 1, 2, 3, 4].map((round) => defers(voteOfB("X", "b", round))),
    [true, true, true, true, true, false],
  );
  log.next();
  t.is(log.before.length, 4);
  log.next();
  t.is(log.votes.length, 0);
});

test("a deferred vote shows that its validator is present, unless it is forged", (t) => {
  for (const signer of ["b", "c"]) {
    const log = newLog();
    for (const validator of "ac") log.add({ ...voteOfB("X"), validator });
    log.defer(voteOfB("X", signer), at, false);
    log.next();
    t.is(log.isAbsent("b"), signer !== "b");
  }
});

/** Returns a group that has just decided two commands, while a third one is waiting. Each message takes 10 ms. */
function busyGroup() {
  const network = new Network();
  network.run(10);
  network.core("a").propose(Uint8Array.of(49), network.now);
  network.propose("a", "2");
  hop(network, 10);
  network.propose("c", "3");
  while (network.texts("b").length < 2) hop(network, 10);
  return network;
}

const isProposal = ({ message }) => message.body.$case === "proposal";

test("a proposer waits for the next commands of the clients that the last block has answered", (t) => {
  const network = busyGroup();
  t.false(network.messages.some(isProposal));
  network.core("a").propose(Uint8Array.of(52), network.now);
  network.propose("a", "5");
  network.deliverAll();
  t.deepEqual(network.texts("d").sort(), [..."12345"]);
  t.is(network.core("d").inspection.height, 3);
});

test("a proposer waits no longer than the last voting took", (t) => {
  const network = busyGroup();
  network.run(19);
  t.is(network.texts("d").length, 2);
  network.run(1);
  t.deepEqual(network.texts("d"), [..."123"]);
});

test("the commands of a single client are proposed at once", (t) => {
  const network = new Network();
  network.run(10);
  network.propose("b", "1");
  while (network.texts("b").length === 0) hop(network, 10);
  network.propose("b", "2");
  t.true(network.messages.some(isProposal));
});

test("a batch is sent while the disk is busy", (t) => {
  const network = new Network();
  network.run(10);
  network.instantDisk = false;
  network.propose("a", "1");
  t.deepEqual(
    network.messages.map(({ message }) => message.body.$case),
    ["batch", "batch", "batch"],
  );
});

test("members send no status while each step is on time, and a step of a larger group may take longer", (t) => {
  for (const [count, stepMs, asks] of [
    [4, 45, false],
    [4, 110, true],
    [10, 95, false],
  ]) {
    const network = new Network(groupOf(count), { proposeTimeoutMs: 1_000 });
    network.run(10);
    network.propose("m0", "1");
    let hasAsked = false;
    while (network.texts("m1").length === 0) {
      const sent = network.messages.splice(0);
      network.run(stepMs, ({ message }) => {
        hasAsked ||= message.body.$case === "status";
        return false;
      });
      for (const envelope of sent) network.deliver(envelope);
    }
    t.is(hasAsked, asks);
  }
});
