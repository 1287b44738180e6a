import { type Random, seededRandom } from "@coterie/host";
import { depth, isShort } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { contradict, findEvidence } from "../../src/core/votes/evidence.ts";
import { type Vote, VoteKind } from "../../src/gen/bft.ts";
import { ByzantineMember } from "../support/byzantine-member.ts";
import { type Envelope, Network } from "../support/network.ts";

const { PREVOTE, PRECOMMIT } = VoteKind;
const none = (): boolean => false;
const proposalOf = (messages: readonly Envelope[], from: string): string => {
  const sent = messages.find((one) => one.from === from && one.message.body?.$case === "proposal");
  return sent?.message.body?.$case === "proposal" ? sent.message.body.value.vote!.block : "";
};

test("14: with different votes and proposals to two halves, only one block is decided and the Byzantine member is found", (t) => {
  const network = new Network();
  const a = new ByzantineMember(network, "a");
  for (const id of ["b", "c", "d"]) a.answerStatus(id);
  network.run(10);
  const [one, two] = [a.propose("b", 0, 1), a.propose("c", 0, 2)];
  a.propose("d", 0, 2);
  for (const id of ["b", "c", "d"]) a.vote(id, PREVOTE, 0, id === "b" ? one : two);
  network.propose("b", "x");
  network.run(5_000);
  t.is(new Set(["b", "c", "d"].map((id) => network.core(id).inspection.previous)).size, 1);
  t.deepEqual(network.texts("b"), ["x"]);
  t.deepEqual([...new Set(network.evidence.map(({ validator }) => validator))], ["a"]);
  t.true(network.evidence.every(({ votes: [first, second] }) => contradict(first, second)));
});

/** Forks the chain: the Byzantine members c and d make a and b, which cannot reach each other, decide different blocks. */
function fork(): Network {
  const network = new Network();
  const byzantine = ["c", "d"].map((id) => new ByzantineMember(network, id));
  for (const member of byzantine) for (const to of ["a", "b"]) member.answerStatus(to);
  network.propose("a", "for a");
  const one = proposalOf(network.messages, "a");
  for (const kind of [PREVOTE, PRECOMMIT]) for (const member of byzantine) member.vote("a", kind, 0, one);
  network.propose("b", "for b");
  for (const kind of [PREVOTE, PRECOMMIT]) {
    network.run(300, none);
    for (const member of byzantine) member.vote("b", kind, 0, "");
  }
  network.messages = [];
  // Round 0 times out for b, which is the next proposer.
  while (network.core("b").inspection.round === 0) {
    network.now = network.core("b").deadline;
    network.core("b").advance(network.now);
    network.drain("b");
  }
  const two = proposalOf(network.messages, "b");
  for (const kind of [PREVOTE, PRECOMMIT]) for (const member of byzantine) member.vote("b", kind, 1, two);
  network.messages = [];
  return network;
}

test("15: if more than a third ignore their locks, the chain can fork, and two votes prove it for each of them", (t) => {
  const network = fork();
  t.deepEqual(network.texts("a"), ["for a"]);
  t.deepEqual(network.texts("b"), ["for b"]);
  const votes = ["a", "b"].flatMap((id) => network.core(id).votes);
  t.deepEqual([...findEvidence(votes).keys()].sort(), ["c", "d"]);
});

test("15: members that detect a fork stop and name the Byzantine validators", (t) => {
  const network = fork();
  const error = t.throws(() => network.run(5_000), { code: "BFT_FORKED" }) as Error & { guilty: string[] };
  t.deepEqual([...error.guilty].sort(), ["c", "d"]);
});

/** Runs one half of a partitioned group with message loss, and records the votes and decisions of its honest member. */
function live(network: Network, honest: string, random: Random): { votes: Vote[]; decided: string[] } {
  const votes = new Set<Vote>();
  const decided: string[] = [];
  const loss = random.float() * 0.3;
  const note = (): boolean => {
    const core = network.core(honest);
    const { height, previous } = core.inspection;
    decided[height] ??= previous;
    for (const vote of core.votes) votes.add(vote);
    return random.float() >= loss;
  };
  for (let i = 0; i < 8; i++) {
    const ids = [...network.members.keys()];
    network.propose(ids[random.between(0, ids.length - 1)]!, `${honest}${i}`);
    network.run(random.between(1, 600), note);
  }
  return { votes: [...votes], decided };
}

test("15: validators that run twice, once in each half, are found for every fork, and no honest one is", (t) => {
  let forks = 0;
  for (let seed = 1; seed <= depth(10); seed++) {
    const random = seededRandom(seed);
    // c and d run in both halves with the same keys, and follow the protocol in each.
    const [one, two] = ["b", "a"].map((absent) => {
      const network = new Network();
      network.members.delete(absent);
      return live(network, absent === "a" ? "b" : "a", random);
    }) as [ReturnType<typeof live>, ReturnType<typeof live>];
    const guilty = [...findEvidence([...one.votes, ...two.votes]).keys()].sort();
    t.true(
      guilty.every((id) => id === "c" || id === "d"),
      `seed ${seed} reports ${guilty}`,
    );
    // The previous hash at height 2 is that of the first block.
    const isForked = one.decided[2] !== undefined && two.decided[2] !== undefined;
    if (!isForked) continue;
    forks++;
    const ofFork = [...one.votes, ...two.votes].filter(({ height }) => height === 1);
    t.deepEqual([...findEvidence(ofFork).keys()].sort(), ["c", "d"], `seed ${seed}`);
  }
  t.true(isShort || forks > 5, `${forks} forks`);
});

test("16: a Byzantine member cannot make the others give up a decided block, even if the member that decided is disconnected", (t) => {
  // All members lock a's block, but only a learns that it is decided. Then the Byzantine member b proposes repeatedly.
  const network = new Network();
  const b = new ByzantineMember(network, "b");
  for (const to of ["a", "c", "d"]) b.answerStatus(to);
  const isPrecommit = ({ message: { body } }: Envelope): boolean =>
    body?.$case === "votes" && body.value.votes.some(({ kind }) => kind === PRECOMMIT);
  network.run(10);
  network.propose("a", "x");
  const decided = proposalOf(network.messages, "a");
  for (const to of ["a", "c", "d"]) b.vote(to, PREVOTE, 0, decided);
  network.deliverAll((messages) => !isPrecommit(messages) || messages.to === "a");
  t.deepEqual(network.texts("a"), ["x"], "a has decided");
  const core = (id: string): ReturnType<Network["core"]>["inspection"] => network.core(id).inspection;
  const withoutA = ({ from, to }: Envelope): boolean => from !== "a" && to !== "a";
  for (let round = 0; round < 10; round++) {
    const other = round % 4 === 1 ? ["c", "d"].map((to) => b.propose(to, round, 5))[0]! : "";
    for (const kind of [PREVOTE, PRECOMMIT])
      for (const to of ["c", "d"]) {
        network.deliverAll(withoutA);
        b.vote(to, kind, round, round === 1 ? "" : other);
      }
    for (
      let i = 0;
      i < 100 && Math.min(core("c").round, core("d").round) <= round && core("c").height === 1;
      i++
    )
      network.run(20, withoutA);
  }
  for (const id of ["c", "d"]) t.true(core(id).height === 1 || core(id).previous === core("a").previous, id);
  network.run(5_000);
  for (const id of ["c", "d"]) t.deepEqual(network.texts(id), ["x"]);
});

test("16: a member gives up its lock only for a proven quorum, not for a claimed one", (t) => {
  const prevoted = (prove: (byzantine: readonly ByzantineMember[], hash: string) => Vote[]): string[] => {
    const network = new Network();
    const byzantine = ["a", "b", "d"].map((id) => new ByzantineMember(network, id));
    const [a, b, d] = byzantine as [ByzantineMember, ByzantineMember, ByzantineMember];
    for (const member of byzantine) member.answerStatus("c");
    const locked = a.propose("c", 0, 1);
    for (const member of byzantine) member.vote("c", PREVOTE, 0, locked);
    // Two members in round 3 make c skip to it.
    for (const member of [a, b]) member.vote("c", PRECOMMIT, 3, "");
    const other = d.hashOf(2);
    d.propose("c", 3, 2, { since: 1, proof: prove(byzantine, other) });
    const { votes } = network.core("c");
    t.is(network.core("c").inspection.round, 3);
    const own = votes.filter(({ validator, kind }) => validator === "c" && kind === PREVOTE);
    return own.map(({ block }) => (block === locked ? "locked" : block === other ? "other" : "none"));
  };
  const signed = (byzantine: readonly ByzantineMember[], block: string): Vote[] =>
    byzantine.map((member) => member.sign(PREVOTE, 1, block));
  t.deepEqual(prevoted(signed), ["locked", "other"]);
  t.deepEqual(
    prevoted(() => []),
    ["locked"],
  );
  t.deepEqual(
    prevoted((byzantine, hash) => signed(byzantine.slice(0, 2), hash)),
    ["locked"],
  );
  t.deepEqual(
    prevoted(([one], hash) => signed([one!, one!, one!], hash)),
    ["locked"],
  );
  t.deepEqual(
    prevoted(([one], hash) =>
      ["a", "b", "d"].map((validator) => ({ ...one!.sign(PREVOTE, 1, hash), validator })),
    ),
    ["locked"],
  );
  t.deepEqual(
    prevoted((byzantine) => signed(byzantine, "")),
    ["locked"],
  );
});

const vote: fc.Arbitrary<Vote> = fc.record({
  kind: fc.constantFrom(...Object.values(VoteKind)),
  height: fc.constant(1),
  round: fc.integer({ min: 0, max: 2 }),
  block: fc.constantFrom("", "X", "Y"),
  since: fc.option(fc.integer({ min: 0, max: 1 }), { nil: undefined }),
  validator: fc.constantFrom("a", "b"),
  signature: fc.constant(new Uint8Array()),
});

test("evidence is independent of the order of votes, and needs two different votes", async (t) => {
  await fc.assert(
    fc.property(vote, vote, (one, other) => {
      t.is(contradict(one, other), contradict(other, one));
      t.false(contradict(one, one));
      if (contradict(one, other)) t.is(one.validator, other.validator);
    }),
  );
});
