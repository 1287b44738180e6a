// Which blocks a member accepts, and when it stores, applies and passes them on.
import { logStart, Recovery } from "@coterie/log-engine";
import test from "ava";
import { FakeSignatures } from "../../simulation/fake-signatures.ts";
import { BatchPool } from "../../src/core/batches/batch-pool.ts";
import { bytesOf } from "../../src/core/batches/requests.ts";
import { Applier } from "../../src/core/blocks/applier.ts";
import { Chain } from "../../src/core/blocks/chain.ts";
import { NextBlock } from "../../src/core/blocks/next-block.ts";
import { CatchUp } from "../../src/core/catch-up/catch-up.ts";
import { ValidatorSet } from "../../src/core/validators.ts";
import { Outbox } from "../../src/core/votes/outbox.ts";
import { Signer } from "../../src/core/votes/signer.ts";
import { VoteKind } from "../../src/gen/bft.ts";
import { ByzantineMember } from "../support/byzantine-member.ts";
import { Network, validators } from "../support/network.ts";
import { SingleMember } from "../support/single-member.ts";

const { PREVOTE, PRECOMMIT } = VoteKind;
const four = validators({ a: 1, b: 1, c: 1, d: 1 });
const signerOf = (id) => new ByzantineMember({ members: new Map() }, id);
const batch = (origin, sequence, ...lengths) =>
  signerOf(origin).batch(
    sequence,
    lengths.map((length) => new Uint8Array(length)),
  );
const newChain = () =>
  new Chain(
    "network",
    four,
    new Recovery().finish(logStart, { voters: [], outgoing: [], learners: [] }, 0),
    0,
  );
const blockOn = ({ height, previous }, more) => ({
  height,
  previous,
  time: 0,
  batches: [],
  validators: [],
  ...more,
});
const append = (chain, more, now = 0) =>
  chain.append({ block: blockOn(chain, more), hash: `hash ${chain.height}`, commit: [] }, now);

function nextOn(chain, options) {
  const limits = {
    chain: "network",
    accepts: ({ length }) => length !== 13,
    blockBytesMax: 2 * bytesOf(batch("a", 1, 100)),
  };
  return new NextBlock({ ...limits, ...options }, new FakeSignatures("d"), chain, new BatchPool());
}

test("a block is valid only as the successor of the last one, with new, signed and decodable batches that fit", (t) => {
  const chain = newChain();
  append(chain, { time: 500, batches: [batch("a", 5, 1)] });
  const isValid = (more, isFresh = true) =>
    nextOn(chain).validate(blockOn(chain, { time: 500, ...more }), isFresh, 1_000, true);
  const batches = (...all) => ({ batches: all });
  const good = batch("b", 1, 1);
  const valid = [{}, { time: 11_000 }, batches(batch("a", 6, 100), batch("a", 7, 100))];
  const invalid = [
    { height: 3 },
    { previous: "network" },
    { time: 499 },
    { time: 11_001 },
    { validators: four.slice(1) },
    batches(batch("a", 5, 1)),
    batches(good, good),
    batches(batch("a", 6, 100), batch("a", 7, 101)),
    batches(batch("e", 1, 1)),
    batches(batch("b", 1, 1, 13)),
    batches({ ...good, origin: "c" }),
    batches({ ...good, sequence: 2 }),
    batches({ ...good, commands: batch("b", 1, 2).commands }),
    ...[0, 2 ** 53].map((id) => batches(signerOf("b").batch(1, [new Uint8Array()], id))),
  ];
  t.deepEqual(
    [valid.filter((more) => !isValid(more)), invalid.filter((more) => isValid(more) !== false)],
    [[], []],
  );
  t.true(isValid({ time: 11_001 }, false), "a quorum has accepted its time");
});

test("the hash of a block covers each of its fields, and the commands of its batches", (t) => {
  const chain = newChain();
  const [member] = four;
  const changes = [
    {},
    { height: 2 },
    { previous: "" },
    { time: 1 },
    ...[{}, { id: "x" }, { publicKey: "x" }, { power: 2 }].map((more) => ({
      validators: [{ ...member, ...more }],
    })),
    ...[
      batch("a", 1, 1),
      batch("b", 1, 1),
      { ...batch("a", 1, 1), sequence: 2 },
      batch("a", 1, 1, 2),
      batch("a", 1, 2, 1),
    ].map((one) => ({ batches: [one] })),
  ];
  t.is(new Set(changes.map((more) => nextOn(chain).hashOf(blockOn(chain, more)))).size, changes.length);
});

test("with elections, a block waits for the state machine, and names the validators only if they change", (t) => {
  const chain = newChain();
  let elected = four.toReversed();
  const next = nextOn(chain, { elect: () => elected });
  const isValid = (members, hasAppliedAll = true) =>
    next.validate(blockOn(chain, { validators: members }), true, 0, hasAppliedAll);
  t.deepEqual(
    [next.create(0, false), isValid([], false), isValid([]), isValid(four), next.changesValidators(true)],
    [undefined, undefined, true, false, false],
  );
  elected = validators({ a: 2, b: 1, c: 1, d: 1 });
  t.deepEqual(
    [next.create(0, true).validators, isValid([]), isValid(four), isValid(elected)],
    [elected, false, false, true],
  );
  t.deepEqual([next.changesValidators(true), next.changesValidators(false)], [true, false]);
});

test("a member keeps its own log time within the tolerance, and adopts that of a block beyond it", (t) => {
  const timeAfter = (time, now) => {
    const chain = newChain();
    append(chain, { time }, now);
    return chain.time(now + 20_000);
  };
  t.deepEqual(
    [timeAfter(10_000, 0), timeAfter(10_001, 0), timeAfter(0, 10_000), timeAfter(0, 10_001)],
    [20_000, 30_001, 30_000, 20_000],
  );
});

test("a block is applied once it is on disk, one at a time, and messages wait for every earlier write", (t) => {
  const chain = newChain();
  const outbox = new Outbox(0);
  const applier = new Applier("a", chain, outbox, logStart, () => {});
  const take = () => outbox.take(chain.log, () => new Uint8Array());
  const store = ([{ whenDurable }]) => outbox.stored(whenDurable[0], chain.log);
  const state = () => [outbox.isDurable(chain.log), applier.next()?.entries.length, applier.hasAppliedAll];
  for (let i = 0; i < 2; i++) append(chain, { batches: [batch("a", i + 1, 1)] });
  t.deepEqual(state(), [false, undefined, false]);
  const entries = take();
  t.deepEqual(take(), []);
  outbox.send("b", {});
  const message = take();
  t.like(message, [
    { type: "persist", records: { length: 0 }, whenDurable: [{ type: "stored" }, { to: "b" }] },
  ]);
  t.throws(() => store(message), { message: /write 2 completed/ });
  store(entries);
  t.deepEqual(state(), [false, 3, false]);
  store(message);
  applier.done(2);
  t.deepEqual(state(), [true, undefined, false]);
  applier.done(3);
  t.deepEqual(state(), [true, 3, false]);
  applier.done(6);
  outbox.isDirty = true;
  t.deepEqual(state(), [false, undefined, true]);
});

test("a member that is behind gets whole blocks that are on disk, a message at a time, and the same ones only after a second", (t) => {
  const chain = newChain();
  const sizes = [[1], [200_000, 200_000, 1], [1], [1]];
  for (const [i, lengths] of sizes.entries()) append(chain, { batches: [batch("a", i + 1, ...lengths)] });
  const sent = [];
  const outbox = { stable: chain.log.lastIndex - 1, send: (_, { value }) => sent.push(...value.decisions) };
  const catchUp = new CatchUp(chain, outbox, () => {});
  const help = (height, now, to = "b") => {
    catchUp.help(to, height, now);
    return sent
      .splice(0)
      .map(({ block }) => `${block.height}:${block.batches[0].commands.length}`)
      .join();
  };
  t.deepEqual(
    [help(0, 0), help(1, 999), help(1, 999, "c"), help(1, 1_000)],
    ["1:1,2:3", "", "1:1,2:3", "1:1,2:3"],
  );
  t.deepEqual([help(3, 1_000), help(4, 1_000), help(9, 1_000)], ["3:1", "", ""]);
});

test("a signer stores the votes of its last two rounds, and a restarted member continues at its last step", (t) => {
  const signer = new Signer(new FakeSignatures("b"), "network", []);
  const sign = (height, round, kind) => signer.sign({ height, round, kind, block: "", validator: "b" });
  for (const step of [
    [1, 2, PREVOTE],
    [2, 0, PREVOTE],
    [2, 1, PREVOTE],
    [2, 2, PREVOTE],
  ])
    sign(...step);
  t.deepEqual(
    signer.signed.map(({ height, round }) => [height, round]),
    [
      [2, 1],
      [2, 2],
    ],
  );
  const b = new SingleMember("b");
  b.core.resume(signer.signed, undefined, 0);
  t.deepEqual(
    [b.core.round, b.propose("X").newVotes, b.prevote("", "ac").newVotes],
    [2, [], ["precommit nil@2"]],
  );
});

test("waking a member again does not postpone its timeout, and a proposal cannot rely on its own round", (t) => {
  const c = new SingleMember("c");
  c.core.wake(50);
  t.deepEqual([c.core.deadline, c.core.wokenAt], [100, 0]);
  c.propose("X", 1, 1);
  t.is(c.core.at(1).proposals.size, 0);
});

test("a new validator proposes last, and a former high power does not count for long", (t) => {
  const rounds = (set, count) => Array.from({ length: count }, (_, round) => set.proposer(round)).join("");
  const grown = ValidatorSet.first(validators({ b: 4, c: 4 })).withMembers(validators({ a: 8, b: 4, c: 4 }));
  t.deepEqual(grown.priorities, [-18, 0, 0]);
  t.is(rounds(grown, 3), "bca");
  t.is(rounds(new ValidatorSet(validators({ a: 1, b: 1 }), [1_000, -1_000]), 6), "aaabab");
});

test("a member keeps eight messages of each sender for the next height, and none for later heights", (t) => {
  const kept = (...heights) => {
    const network = new Network();
    const a = new ByzantineMember(network, "a");
    network.run(10);
    for (const [round, height] of heights.entries()) a.vote("b", PRECOMMIT, round, "", { height });
    const atTwo = [];
    for (const text of ["1", "2"]) {
      network.propose("b", text);
      network.run(1_500);
      atTwo.push(network.core("b").votes.filter(({ validator }) => validator === "a").length);
    }
    return Math.max(...atTwo);
  };
  t.deepEqual([kept(...Array(9).fill(2)), kept(3, 3, 3, 2)], [8, 1]);
});

test("a restarted member refuses the batches that are in its chain, and its log time continues", (t) => {
  const chain = newChain();
  append(chain, { time: 500, batches: [batch("a", 5, 1)] });
  const found = { log: chain.log, state: chain.encode([], undefined) };
  const again = new Chain("network", four, found, 7_000);
  t.deepEqual([again.lastOf("a"), again.height, again.previous, again.time(7_100)], [5, 2, "hash 1", 600]);
  t.throws(() => new Chain("other", four, found, 0), { message: /other validators/ });
  t.throws(() => new Chain("network", four, { ...found, log: newChain().log }, 0), {
    message: /lacks entries/,
  });
});

test("a batch that was lost is sent again, one that is too large is ignored, and a cancelled command is not sent", (t) => {
  const network = new Network();
  const a = new ByzantineMember(network, "a");
  network.run(10);
  a.send("b", { $case: "batch", value: a.batch(1, [new Uint8Array(8_000)]) });
  const b = network.core("b");
  t.false(b.forgetProposal(b.propose(Uint8Array.of(48), network.now)));
  t.throws(() => b.propose(new Uint8Array(1_001), network.now), { name: "CommandTooLargeError" });
  network.run(3_000);
  t.is(b.inspection.votesReceived, 0);
  network.propose("d", "1");
  network.messages = [];
  network.run(500, ({ message }) => message.body.$case === "batch");
  t.true(b.inspection.votesReceived > 0);
  network.run(3_000);
  t.deepEqual(network.texts("b"), ["1"]);
});

test("a member that starts votes only after a quorum has answered this start, from no later height", (t) => {
  const votesAfter = (change) => {
    const network = new Network();
    for (const id of "cd") {
      const value = {
        height: 1,
        round: 0,
        previous: "network",
        seen: [],
        requestId: 0,
        replyTo: 1,
        ...change,
      };
      new ByzantineMember(network, id).send("a", { $case: "status", value });
    }
    network.propose("a", "1");
    return network.core("a").votes.length;
  };
  t.deepEqual([{}, { replyTo: 0 }, { replyTo: 2 }, { height: 2 }].map(votesAfter), [2, 0, 0, 0]);
});

test("an idle member asks three others once a second, and sooner if it hears of a later height", (t) => {
  const network = new Network({ a: 1, b: 1, c: 1, d: 1, e: 1 });
  network.run(200);
  network.propose("a", "1");
  network.run(0);
  let asked = 0;
  network.run(2_000, ({ from }) => {
    asked += from === "a";
    return true;
  });
  const a = network.core("a");
  t.deepEqual([asked, a.deadline - network.now], [6, 1_000]);
  network.deliver({
    from: "b",
    to: "a",
    message: { body: { $case: "status", value: { height: 9, seen: [] } } },
  });
  t.is(a.deadline - network.now, 100);
  t.is(new Network({ a: 1 }).core("a").deadline, Number.POSITIVE_INFINITY);
});

test("a forged vote of the last height accuses no validator, and incomplete messages are ignored", (t) => {
  const network = new Network();
  network.run(10);
  network.propose("a", "1");
  network.run(10);
  const d = new ByzantineMember(network, "d");
  d.vote("b", PREVOTE, 0, "other", { validator: "c" });
  d.send("b", {
    $case: "proposal",
    value: { vote: d.sign(0, 2, "X", { height: 2 }), proof: [], references: [] },
  });
  const decisions = [{ commit: [d.sign(PRECOMMIT, 0, "X")] }, { block: blockOn({ height: 2 }), commit: [] }];
  d.send("b", { $case: "decisions", value: { decisions, height: 0 } });
  t.deepEqual(network.evidence, []);
  d.vote("b", PREVOTE, 0, "other");
  t.like(network.evidence, [{ validator: "d" }]);
  t.false(network.core("b").validate().holds(), "no snapshot of another member is accepted");
});

test("a member skips to the round that more than a third have reached, and waits longer there", (t) => {
  const a = new SingleMember().prevote("", "b", 9).prevote("", "b", 1);
  t.is(a.core.round, 0);
  t.is(a.prevote("", "c", 5).core.round, 5);
  a.wait().prevote("X", "b").prevote("Y", "c");
  const { deadline } = a.core;
  t.is(deadline - a.now, 100);
  a.now += 10;
  t.is(a.prevote("Z", "d").core.deadline, deadline);
});
