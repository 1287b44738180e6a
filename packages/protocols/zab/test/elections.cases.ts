import { candidate, ids, tell, testPromises } from "@coterie/consensus-suites/test/promises";
import test from "ava";
import { Cores } from "./support/cores.ts";

testPromises(Cores, {
  poll: "look",
  polled: "notification",
  prepare: "newEpoch",
  promise: "ackEpoch",
  emptyLog: { history: { epoch: 0, index: 0 } },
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
