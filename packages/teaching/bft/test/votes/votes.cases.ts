// What a member accepts, keeps and passes on of the votes of others.
import test from "ava";
import { FakeSignatures } from "../../simulation/fake-signatures.ts";
import { missing, statusOf } from "../../src/core/catch-up/status.ts";
import { textOfVote } from "../../src/core/signatures.ts";
import { ValidatorSet } from "../../src/core/validators.ts";
import { drawHeight } from "../../src/core/votes/draw-height.ts";
import { contradict } from "../../src/core/votes/evidence.ts";
import { VoteLog } from "../../src/core/votes/vote-log.ts";
import { VoteKind } from "../../src/gen/bft.ts";
import { Network, validators } from "../support/network.ts";
import { SingleMember } from "../support/single-member.ts";

const { PROPOSAL, PREVOTE, PRECOMMIT } = VoteKind;
const at = { height: 1, validators: ValidatorSet.first(validators({ a: 1, b: 1, c: 1, d: 1 })) };
const newLog = () => new VoteLog(new FakeSignatures("a"), "chain");

function signed(validator, more = {}) {
  const vote = { kind: PREVOTE, height: 1, round: 0, block: "X", since: undefined, validator, ...more };
  return { ...vote, signature: new FakeSignatures(validator).sign(textOfVote("chain", vote)) };
}

const changes = [{ kind: PRECOMMIT }, { round: 1 }, { height: 2 }, { block: "Y" }, { since: 0 }];

test("the signature of a known vote is not valid for a vote that differs in any field", (t) => {
  const log = newLog();
  const vote = signed("b");
  t.true(log.isValid(vote, at));
  log.add(vote);
  const damaged = vote.signature.map((byte, i) => (i === 1 ? byte ^ 1 : byte));
  const longer = Uint8Array.of(...vote.signature, 0);
  for (const change of [...changes, { signature: damaged }, { signature: longer }])
    t.false(log.isValid({ ...vote, ...change }, { ...at, height: change.height ?? 1 }));
  for (const invalid of [signed("b", { kind: 7 }), signed("b", { height: 2 }), signed("e")])
    t.false(log.isValid(invalid, at));
});

test("a quorum consists of different validators in the same step", (t) => {
  const isQuorum = (...more) => newLog().isQuorum([signed("a"), signed("b"), ...more], signed("a"), at);
  t.deepEqual([isQuorum(signed("c")), isQuorum(), isQuorum(signed("b"))], [true, false, false]);
  for (const change of changes.slice(0, 4)) t.false(isQuorum(signed("c", change)));
});

test("a member keeps each vote once for two heights, and one proof per validator and height", (t) => {
  const log = newLog();
  const add = (validator, block, more) =>
    log
      .add(signed(validator, { block, ...more }))
      ?.votes.map((vote) => vote.block)
      .join();
  const proofs = [add("b", "X"), add("b", "X"), add("c", "Y"), add("b", "Y"), add("b", "Z"), add("c", "Z")];
  t.deepEqual([proofs.filter(Boolean), log.votes.length, log.received], [["X,Y", "Y,Z"], 4, 4]);
  log.next();
  t.deepEqual([add("b", "X", { height: 2 }), add("b", "Y", { height: 2 })], [undefined, "X,Y"]);
  log.add(signed("d"), true);
  t.deepEqual([log.before.length, log.votes.length], [5, 7]);
  log.next();
  t.is(log.votes.length, 2);
});

test("a validator is absent if it has not voted at two heights, although several others have", (t) => {
  const absent = (before, now) => {
    const log = newLog();
    for (const id of before) log.add(signed(id));
    log.next();
    for (const id of now) log.add(signed(id, { height: 2 }));
    return [..."abcd"].filter((id) => log.isAbsent(id)).join("");
  };
  t.deepEqual([absent("a", ""), absent("ab", ""), absent("ab", "c")], ["", "cd", "d"]);
});

test("a prevote breaks a lock only if it is later, for another block, and names no quorum since the lock", (t) => {
  const lock = signed("a", { kind: PRECOMMIT, round: 2 });
  const breaks = (change) => contradict(lock, signed("a", { round: 4, block: "Y", ...change }));
  t.deepEqual([breaks(), breaks({ since: 1 })], [true, true]);
  const allowed = [
    { since: 2 },
    { round: 2 },
    { block: "X" },
    { block: "" },
    { kind: PRECOMMIT },
    { height: 2 },
    { validator: "b" },
  ];
  t.deepEqual(allowed.filter(breaks), []);
  t.false(contradict({ ...lock, block: "" }, signed("a", { round: 4 })));
});

test("a member sends exactly the votes and proposals that another one lacks", (t) => {
  const chain = { height: 1, previous: "", validators: at.validators };
  const lacks = (member, other) =>
    missing(chain, member.core, statusOf(chain, other.core, {})).flatMap(({ $case, value }) =>
      $case === "votes"
        ? value.votes.map(
            ({ kind, round, validator }) => `${kind === PREVOTE ? "" : "!"}${validator}${round}`,
          )
        : [value.vote.block],
    );
  const ahead = new SingleMember("c").propose("X").prevote("X", "a").precommit("", "b").prevote("", "d", 1);
  const behind = new SingleMember("d");
  t.deepEqual(lacks(ahead, behind), ["X", "c0", "a0", "!b0", "d1"]);
  t.deepEqual(lacks(ahead, behind.propose("X").prevote("X", "a").precommit("", "b").prevote("", "d", 1)), [
    "c0",
  ]);
  t.deepEqual(lacks(ahead, ahead), []);
  const far = new SingleMember("c").fail().fail().fail().fail();
  t.deepEqual([...new Set(lacks(far, new SingleMember("d")).map((name) => name.at(-1)))], ["0", "1", "3"]);
  t.deepEqual(lacks(ahead, far), ["c0", "a0", "!b0"]);
});

test("a member keeps proposals only up to the next round, two per round, and with a proof from before it", (t) => {
  const c = new SingleMember("c")
    .propose("X", 3)
    .propose("Y", 1)
    .propose("Y", 1)
    .propose("Z", 1)
    .propose("W", 1)
    .propose("V", 0, 0);
  t.deepEqual(
    [0, 1, 3].map((round) => [...c.core.at(round).proposals.keys()].join("")),
    ["", "YZ", ""],
  );
});

test("a member that gets the next height first decides it without asking again", (t) => {
  const network = new Network();
  network.run(10);
  const held = [];
  for (const text of ["1", "2"]) {
    network.propose("a", text);
    network.deliverAll((envelope) => envelope.to !== "d" || void held.push(envelope));
  }
  t.deepEqual(network.texts("a"), ["1", "2"]);
  const heightOf = ({ message: { body } }) => (body.value.vote ?? body.value.votes?.[0])?.height ?? 9;
  for (const envelope of held.sort((a, b) => heightOf(b) - heightOf(a))) network.deliver(envelope);
  t.deepEqual(network.texts("d"), ["1", "2"]);
});

test("a batch that arrives again after its block is not applied again, and starts no round", (t) => {
  const network = new Network();
  network.run(10);
  network.propose("b", "1");
  const batches = network.messages.filter(({ message }) => message.body.$case === "batch");
  network.run(2_000);
  const { height } = network.core("a").inspection;
  for (const envelope of batches) network.deliver(envelope);
  network.run(2_000);
  t.deepEqual([batches.length, network.texts("a")], [3, ["1"]]);
  t.like(network.core("a").inspection, { height, round: 0 });
});

test("the drawing has a row for each validator and a column for each step, with the quorum below", (t) => {
  const votes = [1, 0].flatMap((round) => [
    signed("a", { kind: PROPOSAL, round }),
    ...[..."abc"].flatMap((id) => [
      signed(id, { round }),
      signed(id, { kind: PRECOMMIT, round, block: round ? "X" : "" }),
    ]),
  ]);
  const svg = drawHeight(
    validators({ a: 1, b: 1, c: 1, d: 1 }),
    votes.filter(({ kind, round, validator }) => kind !== PREVOTE || round > 0 || validator === "a"),
  );
  const texts = [...svg.matchAll(/<text x="(\d+)" y="(\d+)"[^>]*>([^<]*)/g)].map(([, x, y, text]) => ({
    x: +x,
    y: +y,
    text,
  }));
  const rows = Map.groupBy(
    texts.sort((a, b) => a.y - b.y),
    ({ y }) => Math.round((y + 6) / 26),
  );
  t.deepEqual(
    [...rows.values()].map((row) =>
      row
        .sort((a, b) => a.x - b.x)
        .map(({ text }) => text)
        .join(" "),
    ),
    [
      "round 0 round 1",
      "proposal prevote precommit proposal prevote precommit",
      "a X X nil X X X",
      "b nil X X",
      "c nil X X",
      "d",
      "quorum none nil X X",
    ],
  );
  const [width, height] = /viewBox="0 0 (\d+) (\d+)"/.exec(svg).slice(1).map(Number);
  t.true(texts.every(({ x, y }) => x + 70 <= width && y <= height));
  const cells = [...svg.matchAll(/<rect x="(\d+)" y="(\d+)" width="(\d+)" height="(\d+)"/g)].map((match) =>
    match.slice(1).map(Number),
  );
  const textsIn = ([left, top, w, h]) =>
    texts.filter(({ x, y }) => x > left && x < left + w && y > top && y < top + h).length;
  t.deepEqual(cells.map(textsIn), Array(12).fill(1));
});
