// How a node with an empty disk decides, with other nodes whose answers the test sets.
import { TimeoutError } from "@coterie/host";
import test from "ava";
import { firstStep } from "../../../src/core/founding.ts";
import { introduction, meetOthers } from "../../../src/node/founding/first-start.ts";
import { outcomeOf, silent, surroundings } from "../../support/fakes.ts";

const fresh = (list = "abc", more = {}) => ({ founders: [...list], isMember: false, ...more });
const voters = [..."abc"];
const answers = (more = {}) => new Map(Object.entries({ a: fresh(), b: fresh(), c: fresh(), ...more }));

test("a founder follows another one's decision once all first voters have answered, and joins any member", (t) => {
  const b = fresh("", { voters });
  t.deepEqual(firstStep("a", answers()), { type: "found", voters });
  t.deepEqual(firstStep("a", answers({ b, d: undefined })), { type: "found", voters });
  t.regex(firstStep("a", answers({ b, c: undefined })).reason, /no answer from c/);
  for (const id of "cd")
    t.deepEqual(firstStep("a", answers({ b, [id]: fresh("", { isMember: true }) })), { type: "join" });
});

test("a node waits while a node is silent or the lists of founders differ, and says why", (t) => {
  const reason = (more) => firstStep("a", answers(more)).reason;
  t.regex(reason({ c: undefined }), /no answer from c/);
  t.regex(reason({ d: undefined }), /no answer from d/);
  t.regex(reason({ b: fresh([]) }), /those of b are not set/);
  t.regex(reason({ d: fresh(["d"]) }), /those of d are d/);
  t.regex(reason({ a: fresh([]) }), /not a founder/);
  t.is(reason({ b: fresh(["c", "b", "a"]), d: fresh([]) }), undefined);
});

test("founding: all founders choose the same first voters, whatever their disks and backups", (t) => {
  const kinds = {
    d: {},
    m: { inMemory: true },
    r: { restores: true },
    v: { restores: true, inMemory: true },
    i: { restores: true, isRestoring: true },
  };
  for (const [given, wanted, areAlone] of [
    ["ddd", "abc"],
    ["dd", "ab"],
    ["mmm", "abc"],
    ["mdd", "b"],
    ["ddmdd", "abd"],
    ["drr", "b"],
    ["vdr", "c"],
    ["dvv", "b"],
    ["rri", "c"],
    ["rrr", "a", true],
    ["vrr", "b", true],
    ["rir", "b", true],
  ]) {
    const ids = [..."abcde"].slice(0, given.length);
    for (const order of [ids, ids.toReversed()]) {
      const all = new Map(
        order.map((id) => [id, fresh(areAlone ? id : order, kinds[given[ids.indexOf(id)]])]),
      );
      const chosen = ids.map((id) => (firstStep(id, all).voters ?? []).toSorted().join(""));
      t.deepEqual(
        chosen,
        ids.map((id) => (wanted.includes(id) ? wanted : "")),
        given,
      );
    }
  }
});

test("founding: a founder does not begin next to a node that has begun without it, or a longer or shorter list", (t) => {
  const typeOf = (more) => firstStep("a", answers(more)).type;
  t.is(typeOf({ d: fresh("", { voters: ["d"] }) }), "join");
  for (const list of ["ab", "abcd", "abd"]) t.is(typeOf({ b: fresh(list) }), "wait");
  t.is(firstStep("a", new Map([...answers()].slice(0, 2))).type, "wait");
  t.is(typeOf({ d: fresh("d", { restores: true }) }), "wait");
});

function meeting(founders, up, more = {}) {
  const scene = surroundings(up);
  scene.membership.ready = async () => {};
  scene.membership.on = () => () => {};
  for (const id of "bc") scene.answers[id] = () => fresh(founders);
  const [intent, stop] = [
    { founders: [...founders], restores: false, inMemory: false },
    new AbortController(),
  ];
  const parts = {
    ...scene,
    origin: { firstVoters: [], isDecided: false },
    intent,
    signal: stop.signal,
    ...more,
  };
  return { ...scene, stop, meet: () => outcomeOf(meetOthers(parts, () => {})) };
}

test("founding: the two equal rounds must follow each other", async (t) => {
  const scene = meeting("abc", "abc");
  let rounds = 0;
  scene.answers.c = () => (++rounds === 2 ? silent() : fresh());
  scene.meet();
  await scene.clock.pass(1_000);
  t.is(rounds, 4);
});

test("founding: a node that joins knows whether a cluster began from a backup", async (t) => {
  const member = { isMember: true };
  for (const [b, c, restores] of [
    [member, { restores: true }, false],
    [{ ...member, restores: true }, {}, true],
    [{ voters: ["b"], restores: true }, {}, true],
  ]) {
    const { answers: others, clock, meet } = meeting("abc", "abc");
    Object.assign(others, { b: () => fresh("", b), c: () => fresh("abc", c) });
    const outcome = meet();
    await clock.pass(0);
    t.deepEqual(outcome.value, { type: "join", restores });
  }
});

test("founding: a single founder first looks for a cluster, and with a fixed address waits to be called", async (t) => {
  for (const [hasFixedAddress, searchMs, calledAt, endsAt] of [
    [false, 0, undefined, 0],
    [false, 5_000, undefined, 5_000],
    [true, 0, undefined, 5_000],
    [true, 5_000, undefined, 5_000],
    [true, 0, 1_000, 1_000],
  ]) {
    const { membership, answers: others, clock, meet } = meeting("a", "a", { hasFixedAddress });
    const timedOut = () => Promise.reject(new TimeoutError("No seed has answered."));
    if (searchMs > 0) membership.ready = ({ timeoutMs }) => clock.sleep(timeoutMs).then(timedOut);
    others.b = () => fresh("", { isMember: true });
    if (calledAt) clock.wake(clock.now() + calledAt - 1, () => membership.set("b"));
    const outcome = meet();
    if (endsAt > 0) await clock.pass(endsAt - 1);
    t.is(outcome.is, "pending");
    await clock.pass(1);
    t.is(outcome.value.type, calledAt ? "join" : "found");
  }
});

test("founding: a node that has decided names no founders, and is a member only once it has joined", (t) => {
  const intent = { founders: ["a"], restores: false, inMemory: true };
  const said = (origin) =>
    introduction(
      {},
      { firstVoters: [], isMember: false, isDecided: false, isFromBackup: true, ...origin },
      intent,
    );
  const interrupted = {
    founders: ["a"],
    isMember: false,
    restores: false,
    isRestoring: true,
    inMemory: true,
  };
  t.like(said({ restored: [] }), interrupted);
  t.like(said({ isDecided: true, firstVoters: voters }), {
    voters,
    isMember: false,
    restores: true,
    isRestoring: false,
  });
  t.deepEqual([said({ isDecided: true }).founders, said({ isMember: true }).isMember], [[], true]);
});
