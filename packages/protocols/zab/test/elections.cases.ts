import test from "ava";
import { Cores } from "./support/cores.ts";

const ids = ["a", "b", "c"];
const kind = ({ message }) => message.body.$case;

/** Gives a member one message, and returns what it sends. */
function tell(cores, from, to, term, $case, value = {}) {
  cores.drop();
  cores.receive({ from, to, message: { term, body: { $case, value } } });
  return cores.network.map(({ to, message }) => ({
    to,
    term: message.term,
    kind: message.body.$case,
    ...message.body.value,
  }));
}

/** Lets a member begin an election, and delivers messages until it is a candidate. */
function candidate(cores, id) {
  cores.now += 10_000;
  cores.timeout(id);
  while (cores.get(id).is.role !== "candidate")
    if (!cores.deliver()) throw new Error(`${id} is no candidate`);
  cores.drop();
  return cores.get(id);
}

test("a member with other first members is refused in both rounds, and stops once it cannot win", (t) => {
  const [here, there] = ["a, b, c", "a, b, d"];
  for (const [round, role, answer] of [
    ["look", "pre-candidate", { free: false }],
    ["newEpoch", "candidate", { granted: false }],
  ]) {
    const cores = new Cores(ids, { firstMembers: here });
    const others = new Cores(ids, { firstMembers: there });
    const a = cores.get("a");
    cores.timeout("a");
    while (a.is.role !== role) cores.deliver();
    const { term } = a.is;
    const roles = cores.network
      .splice(0)
      .filter((envelope) => kind(envelope) === round)
      .map((request) => {
        others.receive(request);
        const [refusal] = others.network.splice(0);
        t.like(refusal.message.body.value, { ...answer, firstMembers: there });
        t.like(others.get(request.to).own.at(-1), { type: "disagreement", with: "a", stops: false });
        t.is(others.get(request.to).is.term, 0);
        cores.receive(refusal);
        return [a.is.role, a.own.findLast(({ type }) => type === "disagreement").stops];
      });
    t.deepEqual(roles, [
      [role, false],
      ["follower", true],
    ]);
    t.is(a.is.term, term);
    t.deepEqual(
      tell(others, "a", "b", 1, "heartbeat", { leaderCommit: 0, round: 1, firstMembers: here }),
      [],
    );
    t.like(others.get("b").own.at(-1), { type: "disagreement", stops: true });
  }
});

test("a question with a later term deposes no leader, and is answered in any term", (t) => {
  const cores = new Cores(ids);
  const { term } = cores.elect("a").is;
  for (const asked of [0, term, term + 1_000_000])
    for (const to of ["a", "b"])
      t.like(tell(cores, "c", to, asked, "look"), [{ kind: "notification", term, free: false }]);
  t.like(cores.get("a").is, { role: "leader", term });
});

test("a promise is repeated to its candidate, refused to all others, and postpones the member's own election", (t) => {
  const cores = new Cores(ids);
  const { core } = cores.get("b");
  const ask = (from, term) =>
    tell(cores, from, "b", term, "newEpoch", { transfer: false, lastIndex: 0, lastTerm: 0 });
  t.like(ask("a", 70_000), [{ to: "a", kind: "ackEpoch", granted: true }]);
  cores.now += 900;
  const { deadline } = core;
  t.like(ask("c", 70_000), [{ to: "c", kind: "ackEpoch", granted: false }]);
  t.like(ask("c", 60_000), [{ to: "c", kind: "ackEpoch", granted: false, term: 70_000 }]);
  t.is(core.deadline, deadline);
  t.like(ask("a", 70_000), [{ granted: true }]);
  t.true(core.deadline >= 1_900);
  tell(cores, "a", "b", 70_000, "heartbeat", { leaderCommit: 0, round: 1 });
  t.like(ask("a", 70_000), [{ granted: true }]);
  t.like(ask("c", 60_000), [{ granted: false }]);
  for (const [from, term] of [
    ["c", 70_000],
    ["c", 80_000],
    ["a", 80_000],
  ])
    t.deepEqual(ask(from, term), []);
  cores.now += 1_000;
  // The member has promised nothing in the term of this leader.
  tell(cores, "a", "b", 90_000, "heartbeat", { leaderCommit: 0, round: 1 });
  cores.now += 1_000;
  t.like(ask("c", 90_000), [{ granted: false }]);
  t.like(ask("c", 100_000), [{ granted: true }]);
});

test("a candidate counts its own promise once it is stored, and each other answer once", (t) => {
  const cores = new Cores(ids);
  cores.timeout("a");
  cores.instantDisk = false;
  const a = cores.get("a");
  while (a.is.role !== "candidate") cores.deliver();
  const answer = (from, granted) =>
    tell(cores, from, "a", a.is.term, "ackEpoch", { granted, history: { epoch: 0, index: 0 } });
  answer("c", false);
  answer("c", true);
  answer("b", true);
  t.is(a.is.role, "candidate");
  cores.write("a");
  t.is(a.is.role, "leader");
  const { lastIndex } = a.is.log;
  for (const from of ["b", "c"]) answer(from, true);
  t.deepEqual([a.is.role, a.is.log.lastIndex], ["leader", lastIndex], "late promises change nothing");
});

test("a candidate that a majority refuses becomes a follower, and wins the next election", (t) => {
  const cores = new Cores(ids);
  const a = candidate(cores, "a");
  for (const from of ["b", "c"])
    tell(cores, from, "a", a.is.term, "ackEpoch", { granted: false, history: { epoch: 0, index: 0 } });
  t.is(a.is.role, "follower");
  t.is(cores.elect("a").is.role, "leader");
});

test("the only member leads without messages, and a learner never asks", (t) => {
  const cores = new Cores(["a"]);
  cores.timeout("a");
  t.is(cores.get("a").is.role, "leader");
  cores.join("b");
  const [a, b] = ["a", "b"].map((id) => ({ id, address: "" }));
  cores.get("a").core.changeMembers({ voters: [a], learners: [b] }, cores.now);
  cores.drain("a");
  cores.settle();
  cores.timeout("b");
  t.deepEqual([cores.get("b").is.role, cores.network], ["follower", []]);
  t.like(tell(cores, "a", "b", cores.get("a").is.term, "timeoutNow"), [{ kind: "transferRefused" }]);
});

test("only a member that is free and could lead is nominated, and of these the one with the latest history", (t) => {
  const decided = (...answers) => {
    const cores = new Cores(["a", "b", "c", "d", "e"]);
    cores.timeout("a");
    const sent = answers.flatMap(([from, index, more]) =>
      tell(cores, from, "a", 0, "notification", {
        free: true,
        eligible: true,
        history: { epoch: 1, index },
        ...more,
      }),
    );
    return sent.length === 0 ? cores.get("a").is.role : `${sent[0].kind} ${sent[0].to}`;
  };
  const [busy, witness] = [{ free: false }, { eligible: false }];
  t.is(decided(["b", 5], ["c", 7]), "nominate c");
  t.is(decided(["b", 7], ["c", 5]), "nominate b");
  t.is(decided(["b", 5], ["d", 9, busy], ["c", 7, witness]), "nominate b");
  t.is(decided(["b", 5, witness], ["c", 7, witness]), "newEpoch b");
  t.is(decided(["b", 5, busy], ["b", 5], ["c", 5]), "pre-candidate");
  t.is(decided(["b", 5, busy], ["c", 5, busy], ["d", 5, busy]), "follower");
});

test("a candidate that loses in discovery nominates the latest history that is no witness's", (t) => {
  for (const [indexes, wanted] of [
    [[3, 5, 9], "c"],
    [[5, 3, 9], "b"],
    [[0, 0, 9], undefined],
  ]) {
    const cores = new Cores(["a", "b", "c", "d", "e"], { witness: "d" });
    const a = candidate(cores, "a");
    const sent = ["b", "c", "d"].flatMap((from, i) => {
      const history = { epoch: Math.sign(indexes[i]), index: indexes[i] };
      return tell(cores, from, "a", a.is.term, "ackEpoch", { granted: indexes[i] > 0, history });
    });
    t.deepEqual([a.is.role, sent[0]?.to], ["follower", wanted]);
  }
});

test("a nominated member begins an epoch after the sender's, unless it hears a leader or is a candidate", (t) => {
  for (const isLooking of [false, true]) {
    const cores = new Cores(ids);
    if (isLooking) cores.timeout("a");
    t.like(tell(cores, "b", "a", 7, "nominate"), [{ kind: "newEpoch", term: 8 }]);
    t.deepEqual(tell(cores, "c", "a", 7, "nominate"), []);
  }
  const cores = new Cores(ids, { witness: "c" });
  t.deepEqual(tell(cores, "b", "c", 0, "nominate"), []);
  cores.elect("a");
  for (const to of ["a", "b"]) t.deepEqual(tell(cores, "c", to, 9, "nominate"), []);
});

test("a member waits for a whole election timeout if it has had a leader, or shares its host with many groups", (t) => {
  const many = new Cores(ids, { quiescence: { afterMs: 1_000, group: "g" } });
  t.true(many.get("a").core.deadline >= 1_000);
  const cores = new Cores(ids);
  cores.elect("a");
  cores.timeout("b");
  t.true(cores.get("b").core.deadline >= cores.now + 1_000);
});

test("a leader appends nothing while it transfers the leadership, not even for a follower", (t) => {
  const cores = new Cores(ids);
  const a = cores.elect("a");
  const { lastIndex } = a.is.log;
  a.core.transferLeadership("c", cores.now);
  for (const id of ["a", "b"]) cores.propose(id, id);
  cores.settle(({ to }) => to !== "c");
  t.is(a.is.log.lastIndex, lastIndex);
});

test("a member that has just lost its disk reports no history and promises nothing", (t) => {
  const cores = new Cores(ids, { marksFolder: true });
  const sent = [
    ...tell(cores, "a", "b", 0, "look"),
    ...tell(cores, "a", "b", 7, "newEpoch", { transfer: false, lastIndex: 9, lastTerm: 9 }),
  ];
  t.deepEqual([sent.filter(({ kind }) => kind !== "greeting"), cores.get("b").is.vote], [[], null]);
});

test("a witness reports its history, and that it cannot lead", (t) => {
  const cores = new Cores(ids, { witness: "c" });
  cores.remember("c", [1, 2]);
  cores.now += 10_000;
  t.like(tell(cores, "a", "c", 0, "look"), [
    { free: true, eligible: false, history: { epoch: 2, index: 2 } },
  ]);
});

test("what members reported in an earlier round decides nothing in the next one", (t) => {
  const [none, long] = [0, 1].map((epoch) => ({ epoch, index: 9 * epoch }));
  const answer = (cores, from, history, eligible = true) =>
    tell(cores, from, "a", 0, "notification", { free: true, eligible, history })[0]?.kind;
  for (const second of [
    [
      ["c", none],
      ["d", none],
    ],
    [
      ["b", long, false],
      ["c", none],
    ],
  ]) {
    const cores = new Cores([..."abcde"]);
    cores.timeout("a");
    answer(cores, "b", long);
    cores.timeout("a");
    t.deepEqual(
      second.map((one) => answer(cores, ...one)),
      [undefined, "newEpoch"],
    );
  }
  const cores = new Cores([..."abcde"]);
  cores.timeout("a");
  answer(cores, "b", long);
  tell(cores, "c", "a", 0, "nominate");
  const sent = [..."cde"].flatMap((from) =>
    tell(cores, from, "a", 1, "ackEpoch", { granted: false, history: none }),
  );
  t.deepEqual([cores.get("a").is.role, sent], ["follower", []]);
});

test("an epoch follows the latest one that any answer has named, also a late answer", (t) => {
  const cores = new Cores(ids);
  for (const term of [7, 3]) tell(cores, "b", "a", term, "notification", { free: false });
  t.is(candidate(cores, "a").is.term, 8);
});

test("a new leader sends each follower exactly what follows their common history", (t) => {
  const cores = new Cores([..."abcde"]);
  cores.remember("a", [1, 1, 3, 3]);
  const a = candidate(cores, "a");
  const sent = Object.entries({ b: [1, 1], c: [2, 4] }).flatMap(([from, [epoch, index]]) =>
    tell(cores, from, "a", a.is.term, "ackEpoch", { granted: true, history: { epoch, index } }),
  );
  t.deepEqual(
    sent
      .filter(({ kind }) => kind === "appendRequest")
      .map(({ to, prevLogIndex }) => `${to} ${prevLogIndex}`),
    ["b 1", "c 2", "d 4", "e 4"],
  );
});
