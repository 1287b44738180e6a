// How a node with an empty disk decides, with other nodes whose answers the test sets.
import { TimeoutError } from "@coterie/host";
import test from "ava";
import { firstStep } from "../../../src/core/founding.ts";
import { introduction, meetOthers } from "../../../src/node/founding/first-start.ts";
import { outcomeOf, silent, surroundings } from "../../support/fakes.ts";

const fresh = (disk, list = "abc", more = {}) => ({ disk, founders: [...list], isMember: false, ...more });
const charter = { a: "1", b: "2", c: "3" };
const answers = (more = {}) =>
  new Map(Object.entries({ a: fresh("1"), b: fresh("2"), c: fresh("3"), ...more }));

test("founders begin after two rounds with the same empty disks", (t) => {
  t.deepEqual(firstStep("a", answers(), undefined), { type: "confirm", charter });
  t.deepEqual(firstStep("a", answers(), charter), { type: "found", charter });
  t.is(firstStep("a", answers({ c: fresh("4") }), charter).type, "confirm");
});

test("a founder adopts a charter that names its disk, and otherwise joins", (t) => {
  const b = { disk: "2", founders: [], charter, isMember: true };
  t.deepEqual(firstStep("a", answers({ b, c: undefined }), undefined), { type: "found", charter });
  t.deepEqual(firstStep("a", answers({ a: fresh("9"), b }), undefined), { type: "join" });
  t.deepEqual(firstStep("a", answers({ d: { ...fresh("4", []), isMember: true } }), charter), {
    type: "join",
  });
});

test("a node waits while a node is silent or the lists of founders differ, and says why", (t) => {
  const reason = (more) => firstStep("a", answers(more), charter).reason;
  t.regex(reason({ c: undefined }), /no answer from c/);
  t.regex(reason({ d: undefined }), /no answer from d/);
  t.regex(reason({ b: fresh("2", []) }), /those of b are not set/);
  t.regex(reason({ d: fresh("4", ["d"]) }), /those of d are d/);
  t.regex(reason({ a: fresh("1", []) }), /not a founder/);
  t.is(reason({ b: fresh("2", ["c", "b", "a"]), d: fresh("4", []) }), undefined);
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
        order.map((id) => [id, fresh(id, areAlone ? id : order, kinds[given[ids.indexOf(id)]])]),
      );
      const chosen = ids.map((id) =>
        Object.keys(firstStep(id, all, undefined).charter ?? {})
          .sort()
          .join(""),
      );
      t.deepEqual(
        chosen,
        ids.map((id) => (wanted.includes(id) ? wanted : "")),
        given,
      );
    }
  }
});

test("founding: a founder does not begin next to a node that has a charter, or a longer or shorter list", (t) => {
  const typeOf = (more) => firstStep("a", answers(more), charter).type;
  t.is(typeOf({ d: fresh("4", "", { charter: { d: "4" } }) }), "join");
  for (const list of ["ab", "abcd", "abd"]) t.is(typeOf({ b: fresh("2", list) }), "wait");
  t.is(firstStep("a", new Map([...answers()].slice(0, 2)), charter).type, "wait");
  t.is(typeOf({ d: fresh("4", "d", { restores: true }) }), "wait");
});

function meeting(founders, up, more = {}) {
  const scene = surroundings(up);
  scene.membership.ready = async () => {};
  scene.membership.on = () => () => {};
  for (const id of "bc") scene.answers[id] = () => fresh(id, founders);
  const [intent, stop] = [
    { founders: [...founders], restores: false, inMemory: false },
    new AbortController(),
  ];
  const parts = { ...scene, origin: { disk: "a", isDecided: false }, intent, signal: stop.signal, ...more };
  return { ...scene, stop, meet: () => outcomeOf(meetOthers(parts, () => {})) };
}

test("founding: the two equal rounds must follow each other", async (t) => {
  const { answers: others, clock, meet } = meeting("abc", "abc");
  const disks = ["1", undefined, "1", "2", "2", "3"];
  others.c = () => {
    const disk = disks.shift();
    return disk ? fresh(disk) : silent();
  };
  const outcome = meet();
  await clock.pass(1_000);
  t.deepEqual(
    [outcome.value, disks],
    [{ type: "found", charter: { a: "a", b: "b", c: "2" }, version: 0 }, ["3"]],
  );
  const again = meeting("abc", "abc");
  let rounds = 0;
  again.answers.c = () => (++rounds === 2 ? silent() : fresh("c"));
  again.meet();
  await again.clock.pass(1_000);
  t.is(rounds, 4);
});

test("founding: founders wait for a common identity, unless one of them has begun", async (t) => {
  for (const end of ["identity", "charter", "abort"]) {
    const { host, answers: others, clock, meet, warnings, stop } = meeting("abc", "abc");
    host.foundCluster = () => false;
    const outcome = meet();
    await clock.pass(10_200);
    t.is(outcome.is, "pending");
    t.regex(warnings.join(), /^[^N]*Node a is still waiting[^N]*may have met another cluster\.$/);
    if (end === "identity") host.foundCluster = () => true;
    if (end === "charter") others.b = () => fresh("b", "", { charter: { a: "a", b: "b", c: "c" } });
    if (end === "abort") {
      host.foundCluster = () => true;
      others.b = () => stop.abort() ?? fresh("b", "", { isMember: true });
    }
    await clock.pass(200);
    t.is(outcome.value?.type ?? outcome.is, end === "abort" ? "AbortError" : "found");
  }
});

test("founding: a node that joins knows whether a cluster began from a backup", async (t) => {
  const member = { isMember: true };
  for (const [b, c, restores] of [
    [member, { restores: true }, false],
    [{ ...member, restores: true }, {}, true],
    [{ charter: { b: "b" }, restores: true }, {}, true],
  ]) {
    const { answers: others, clock, meet } = meeting("abc", "abc");
    Object.assign(others, { b: () => fresh("b", "", b), c: () => fresh("c", "abc", c) });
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
    others.b = () => fresh("b", "", { isMember: true });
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
  const said = (origin) => introduction({}, { isDecided: false, isFromBackup: true, ...origin }, intent);
  const interrupted = {
    founders: ["a"],
    isMember: false,
    restores: false,
    isRestoring: true,
    inMemory: true,
  };
  t.like(said({ restored: [] }), interrupted);
  t.like(said({ isDecided: true, charter }), {
    charter,
    isMember: false,
    restores: true,
    isRestoring: false,
  });
  t.deepEqual([said({ isDecided: true }).founders, said({ earlierServices: [] }).isMember], [[], true]);
});
