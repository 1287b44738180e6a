// One node of an agreement in each of its roles, with the messages that it sends for each input.
import { seededRandom } from "@coterie/host";
import test from "ava";
import { compareBallots } from "../../src/core/ballot.ts";
import { quorumsOf } from "../../src/core/quorums.ts";
import { SynodCore } from "../../src/core/synod/synod-core.ts";
import { founded } from "../support/seats.ts";

const [blue, red] = [Uint8Array.of(1), Uint8Array.of(2)];
const ballot = (number, node = "x") => ({ number, priority: 0, node, life: 1 });
const toAll = (kind) => ["c", "a", "b"].map((to) => `${kind} ${to}`);

function node(id) {
  const roles = { acceptors: ["c", "a", "b"], learners: ["l"], quorums: quorumsOf(3) };
  const record = founded(id, roles.acceptors);
  const core = new SynodCore({ id, life: 1, lives: 1, retryMs: 100, ...roles }, seededRandom(id), {
    ...record,
    seat: { ...record.seat, isBound: true },
  });
  const self = {
    core,
    /** The content of the last message. */
    last: undefined,
    sent() {
      const effects = core.drain().flatMap((effect) => effect.whenDurable ?? [effect]);
      const messages = effects.filter(({ type }) => type === "send");
      self.last = messages.at(-1)?.message.body.value;
      return messages.map(({ to, message }) => `${message.body.$case} ${to}`);
    },
    hear(from, $case, value, quorums = "a,b,c/2/2") {
      core.receive(from, { body: { $case, value }, quorums, charter: "10,20,30" }, 0);
      return self.sent();
    },
    retry() {
      core.advance(core.deadline);
      return self.sent();
    },
  };
  return self;
}

test("a proposer keeps its first value, asks for acceptance once, and announces the chosen value", (t) => {
  const p = node("p");
  p.core.propose(blue, 0);
  p.core.propose(red, 0);
  t.deepEqual(p.sent(), toAll("prepare"));
  const own = p.last;
  const promise = (from) => p.hear(from, "promise", { ballot: own });
  t.deepEqual([promise("a"), promise("a"), promise("b")], [[], [], toAll("accept")]);
  const proposal = p.last;
  t.deepEqual([proposal.value, promise("c")], [blue, []]);
  for (const from of ["a", "a", "l"]) t.deepEqual(p.hear(from, "accepted", proposal), []);
  t.deepEqual(p.hear("b", "accepted", proposal), [...toAll("chosen"), "chosen l"]);
  t.is(p.core.deadline, Number.POSITIVE_INFINITY);
});

test("a proposer gives up its ballot only for a higher one, and outbids it after a growing wait", (t) => {
  const p = node("p");
  p.core.propose(blue, 0);
  p.sent();
  const { deadline } = p.core;
  const own = p.last;
  p.core.advance(deadline - 1);
  t.deepEqual([p.sent(), p.hear("a", "refused", own), p.core.deadline], [[], [], deadline]);
  p.hear("a", "refused", ballot(7));
  for (const from of ["b", "c"]) t.deepEqual(p.hear(from, "promise", { ballot: own }), []);
  t.deepEqual([p.retry(), p.last.number], [toAll("prepare"), 8]);
  const waits = Array.from({ length: 30 }, () => {
    const now = p.core.deadline;
    p.retry();
    return p.core.deadline - now;
  });
  t.true(Math.min(...waits) >= 100 && Math.max(...waits) > 900 && Math.max(...waits) <= 1_700);
});

test("a learner asks until a quorum reports the same ballot, and then only answers", (t) => {
  const l = node("l");
  l.core.learn(0);
  l.core.learn(0);
  t.deepEqual([l.sent(), l.retry()], [toAll("inquire"), toAll("inquire")]);
  for (const [from, number] of [
    ["a", 3],
    ["a", 2],
    ["b", 2],
  ])
    l.hear(from, "accepted", { ballot: ballot(number), value: blue });
  for (const from of ["b", "c"]) l.hear(from, "accepted", { value: red });
  t.is(l.core.chosen, undefined);
  t.deepEqual([l.hear("c", "accepted", { ballot: ballot(3), value: blue }), l.core.chosen], [[], blue]);
  l.core.propose(red, 0);
  t.deepEqual(l.sent(), []);
  for (const kind of ["prepare", "accept", "inquire", "suggest"])
    t.deepEqual(l.hear("x", kind), ["chosen x"]);
  t.deepEqual([l.hear("x", "chosen", red), l.core.chosen], [[], blue]);
});

test("an acceptor refuses lower ballots, tells learners, and later proposes above what it has seen", (t) => {
  const a = node("a");
  const proposal = { ballot: ballot(5), value: blue };
  t.deepEqual([a.hear("l", "inquire"), a.hear("x", "accept", { value: red })], [[], []]);
  t.deepEqual(a.hear("x", "prepare", ballot(9), "a,b,c/1/3"), [], "a node with other quorums");
  t.deepEqual(a.hear("x", "accept", proposal), ["accepted x", "accepted l"]);
  t.deepEqual([a.hear("l", "inquire"), a.last], [["accepted l"], proposal]);
  t.deepEqual([a.hear("y", "prepare", ballot(4)), a.last], [["refused y"], ballot(5)]);
  t.deepEqual(a.hear("y", "accept", { ballot: ballot(4), value: red }), ["refused y"]);
  t.deepEqual([a.hear("y", "suggest", red), a.last.number], [toAll("prepare"), 6]);
});

test("a node that is no acceptor neither promises nor accepts", (t) => {
  const l = node("l");
  t.deepEqual(
    [l.hear("x", "prepare", ballot(1)), l.hear("x", "accept", { ballot: ballot(1), value: red })],
    [[], []],
  );
  t.deepEqual([l.hear("a", "promise", { ballot: ballot(1) }), l.hear("a", "refused", ballot(1))], [[], []]);
});

test("ballots are ordered by number, priority, node and process", (t) => {
  const ordered = [1, 2].flatMap((number) =>
    [0, 1].flatMap((priority) =>
      ["a", "b"].flatMap((node) => [1, 2].map((life) => ({ number, priority, node, life }))),
    ),
  );
  t.true(
    ordered.every((a, i) => ordered.every((b, j) => Math.sign(compareBallots(a, b)) === Math.sign(i - j))),
  );
});
