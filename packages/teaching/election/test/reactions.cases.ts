import test from "ava";
import { BullyCore } from "../src/core/bully-core.ts";
import { RingCore } from "../src/core/ring-core.ts";

const times = { answerTimeoutMs: 100, heartbeatIntervalMs: 200, silenceMs: 1_000 };

/** Node b of a, b and c. It must not change the list that it gets. */
const create = (Core) => new Core({ ...times, id: "b", nodes: () => Object.freeze(["c", "b", "a"]) });

/** The messages that a core sends, such as `c answer 5`. */
const sentBy = (core) =>
  core.drain().flatMap(({ type, to, message }) => (type === "send" ? [`${to} ${show(message.kind)}`] : []));

const show = ({ $case, value }) =>
  $case === "taken"
    ? $case
    : $case === "lap"
      ? `${value.elected ? "leader" : "candidate"} ${value.candidate} ${value.term}`
      : `${$case} ${value.term}`;

/** Brings a Bully node into a role, at time 0 and in term 5. */
const bullyRoles = {
  follower: (core) => core.receive("c", { kind: { $case: "coordinator", value: { term: 5 } } }, 0),
  candidate(core) {
    core.receive("c", { kind: { $case: "answer", value: { term: 5 } } }, 0);
    core.advance(0);
  },
  waiting(core) {
    bullyRoles.candidate(core);
    core.receive("c", { kind: { $case: "answer", value: { term: 5 } } }, 0);
  },
  leader(core) {
    core.receive("c", { kind: { $case: "answer", value: { term: 4 } } }, -100);
    core.advance(-100);
    core.advance(0);
  },
};

const bullyReactions = [
  // role, sender, message, term, what the node sends, the leader that it follows, its term
  ["follower", "a", "election", 5, ["a answer 5", "c election 5"], null, 5],
  ["candidate", "a", "election", 5, ["a answer 5"], null, 0],
  ["waiting", "a", "election", 5, ["a answer 5"], null, 0],
  ["leader", "a", "election", 9, ["a coordinator 5"], "b", 5],
  ["leader", "c", "election", 9, [], "b", 5],
  ["leader", "c", "answer", 5, [], "b", 5],
  ["leader", "a", "answer", 6, ["c coordinator 7", "a coordinator 7"], "b", 7],
  ["follower", "a", "answer", 9, [], "c", 5],
  ["follower", "a", "coordinator", 9, ["c election 9"], null, 5],
  ["candidate", "a", "coordinator", 9, [], null, 0],
  ["leader", "a", "coordinator", 5, [], "b", 5],
  ["leader", "a", "coordinator", 6, ["c coordinator 7", "a coordinator 7"], "b", 7],
  ["leader", "c", "coordinator", 5, [], "c", 5],
  ["leader", "c", "coordinator", 4, ["c answer 5"], "b", 5],
  ["follower", "b", "coordinator", 9, [], "c", 5],
  ["follower", "c", "coordinator", 6, [], "c", 6],
];

for (const [role, from, $case, term, sent, leader, itsTerm] of bullyReactions)
  test(`bully, as ${role}: ${$case} with term ${term} from ${from}`, (t) => {
    const core = create(BullyCore);
    bullyRoles[role](core);
    core.drain();
    core.receive(from, { kind: { $case, value: { term } } }, 10);
    t.deepEqual(sentBy(core), sent);
    t.deepEqual([core.state.leader, core.state.term], [leader, itsTerm]);
  });

test("bully: a candidate leads if no higher node answers in time, and otherwise waits for its announcement", (t) => {
  const alone = create(BullyCore);
  bullyRoles.candidate(alone);
  alone.receive("a", { kind: { $case: "answer", value: { term: 5 } } }, 50);
  alone.advance(99);
  t.is(alone.state.leader, null);
  alone.advance(100);
  t.is(alone.state.leader, "b");
  const waiting = create(BullyCore);
  bullyRoles.waiting(waiting);
  waiting.drain();
  waiting.advance(999);
  t.deepEqual(sentBy(waiting), []);
  waiting.advance(1_000);
  t.deepEqual(sentBy(waiting), ["c election 5"]);
});

const lap = (candidate, term, elected = false) => ({
  $case: "lap",
  value: { number: 1, candidate, term, elected, hops: 1 },
});

/** Lets the next node confirm everything that was sent. */
function confirm(core, now) {
  for (const { message } of core.drain())
    if (message?.kind.$case === "lap")
      core.receive("c", { kind: { $case: "taken", value: message.kind.value.number } }, now);
}

const ringRoles = {
  newcomer: () => {},
  follower(core) {
    core.advance(0);
    core.receive("a", { kind: lap("c", 5, true) }, 0);
  },
  leader(core) {
    core.receive("a", { kind: lap("b", 4) }, 0);
  },
  candidate(core) {
    core.receive("a", { kind: lap("a", 5) }, 0);
  },
};

const ringReactions = [
  ["newcomer", lap("a", 5), ["a taken", "c candidate b 5"], null, 0],
  ["newcomer", lap("c", 5), ["a taken", "c candidate c 5"], null, 0],
  ["candidate", lap("a", 5), ["a taken"], null, 0],
  ["candidate", lap("b", 5), ["a taken", "c leader b 6"], "b", 6],
  ["candidate", lap("c", 5, true), ["a taken", "c leader c 5"], "c", 5],
  ["follower", lap("a", 5), ["a taken", "c candidate b 5"], null, 5],
  ["follower", lap("b", 5), ["a taken"], "c", 5],
  ["follower", lap("a", 4, true), ["a taken"], "c", 5],
  ["leader", lap("a", 9), ["a taken", "c leader b 5"], "b", 5],
  ["leader", lap("b", 5), ["a taken"], "b", 5],
  ["leader", lap("b", 5, true), ["a taken"], "b", 5],
  ["leader", lap("a", 5, true), ["a taken"], "b", 5],
  ["leader", { $case: "answer", value: { term: 5 } }, [], "b", 5],
  ["leader", { $case: "answer", value: { term: 6 } }, ["c leader b 7"], "b", 7],
  ["follower", { $case: "answer", value: { term: 9 } }, [], "c", 5],
];

for (const [role, kind, sent, leader, term] of ringReactions)
  test(`ring, as ${role}: ${show(kind)}`, (t) => {
    const core = create(RingCore);
    ringRoles[role](core);
    confirm(core, 0);
    core.receive("a", { kind }, 10);
    t.deepEqual(sentBy(core), sent);
    t.deepEqual([core.state.leader, core.state.term], [leader, term]);
  });

test("ring: a node without a leader tells an outdated leader of the later term", (t) => {
  const core = create(RingCore);
  ringRoles.follower(core);
  core.receive("a", { kind: lap("a", 5) }, 0);
  core.drain();
  core.receive("a", { kind: lap("a", 4, true) }, 10);
  t.deepEqual(sentBy(core), ["a taken", "a answer 5"]);
});

test("ring: after an announcement, a node stops repeating its own id", (t) => {
  const core = create(RingCore);
  ringRoles.candidate(core);
  core.drain();
  core.receive("a", { kind: lap("c", 5, true) }, 10);
  confirm(core, 10);
  t.is(core.deadline, 10 + times.silenceMs);
});

test("ring: a node asks the next one if a neighbour does not confirm, until the id comes back", (t) => {
  const core = create(RingCore);
  ringRoles.candidate(core);
  t.deepEqual(sentBy(core), ["a taken", "c candidate b 5"]);
  core.advance(99);
  t.deepEqual(sentBy(core), []);
  core.advance(100);
  t.deepEqual(sentBy(core), ["a candidate b 5"]);
  core.advance(200);
  t.is(core.state.leader, "b");
});

test("ring: a leader that passes on a higher id still announces itself in time", (t) => {
  const core = create(RingCore);
  ringRoles.leader(core);
  core.receive("a", { kind: lap("c", 5) }, 100);
  confirm(core, 100);
  t.is(core.deadline, times.heartbeatIntervalMs);
});

for (const [name, Core] of Object.entries({ bully: BullyCore, ring: RingCore }))
  test(`${name}: messages of an unknown kind are ignored`, (t) => {
    const core = create(Core);
    core.receive("a", {}, 0);
    t.deepEqual(core.drain(), []);
  });
