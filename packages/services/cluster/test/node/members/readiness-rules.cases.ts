// When a node that has caught up lets the next node be stopped.
import { Deadline } from "@coterie/node-kit";
import { statusOfAll } from "@coterie/service-kit/internal/node";
import test from "ava";
import { Readiness } from "../../../src/node/members/readiness.ts";
import { FakeGroup, outcomeOf, silent, surroundings } from "../../support/fakes.ts";

function caughtUp(up, voters, learners, votersMax = 3) {
  const groups = { cluster: new FakeGroup(voters, learners), store: new FakeGroup(voters, learners) };
  const scene = { ...surroundings(up, groups), ...groups, leaving: [] };
  const readiness = new Readiness({
    ...scene,
    voting: { voters: votersMax, steadyMs: 2_000 },
    isLeaving: (id) => scene.leaving.includes(id),
    demandOpen: () => scene.host.failed.throwIfAborted(),
  });
  /** Resolves with the reason to wait, or with "ready". */
  const obstacle = (allVoters = false) =>
    readiness.waitForVoters(new Deadline(scene.clock, {}, 0), allVoters).then(
      () => "ready",
      ({ message }) =>
        /too few voters|replaced the voter [a-z, ]+?(?=, which)|vote of .* does/.exec(message)[0],
    );
  return { ...scene, readiness, obstacle };
}

const noDisk = (ids) => (scene) => scene.membership.set(ids, "alive", { disk: "none" });

test("readiness: a spare waits for a vote only if it is about to get one", async (t) => {
  for (const [up, voters, learners, votersMax, prepare, wanted] of [
    ["abc", "b", "ac", 3, undefined, "too few voters"],
    ["abc", "b", "c", 3, undefined, "too few voters"],
    ["ab", "b", "a", 3, undefined, "ready"],
    ["ab", "b", "ac", 3, undefined, "ready"],
    ["abc", "b", "ac", 1, undefined, "ready"],
    ["abc", "a", "bc", 3, undefined, "ready"],
    ["abcde", "bcd", "ae", 3, undefined, "ready"],
    ["abcde", "bcd", "ae", 5, undefined, "too few voters"],
    ["abcd", "bcd", "a", 5, undefined, "ready"],
    ["abc", "abc", "", 3, ({ store }) => store.become("b", "ac"), "too few voters"],
    ["abc", "b", "ac", 3, ({ leaving }) => leaving.push("a"), "ready"],
    ["abc", "b", "ac", 3, ({ leaving }) => leaving.push("c"), "ready"],
    ["abc", "b", "ac", 3, noDisk("a"), "ready"],
    ["abc", "b", "ac", 3, noDisk("c"), "ready"],
    ["abc", "b", "ac", 3, noDisk("abc"), "too few voters"],
    ["abc", "bcd", "a", 3, undefined, "replaced the voter d"],
    ["abc", "bcd", "a", 3, noDisk("a"), "ready"],
    ["ab", "abc", "", 3, undefined, "ready"],
  ]) {
    const scene = caughtUp(up, voters, learners, votersMax);
    prepare?.(scene);
    t.is(await scene.obstacle(), wanted, `${[up, voters, learners, votersMax, prepare]}`);
  }
});

test("readiness: a spare stops waiting for a promotion, or for a voter that only it cannot reach", async (t) => {
  for (const [up, voters, learners, waitsMs, after] of [
    ["abc", "b", "ac", 17_000, "ready"],
    ["abcd", "bcd", "a", 60_000, "ready"],
    ["abc", "bcd", "a", 60_000, "replaced the voter d"],
  ]) {
    const { clock, answers, obstacle } = caughtUp(up, voters, learners);
    answers.d = silent;
    await clock.pass(100_000);
    const before = await obstacle();
    await clock.pass(waitsMs - 1);
    t.true(before !== "ready" && before === (await obstacle()));
    await clock.pass(1);
    t.is(await obstacle(), after);
  }
});

test("readiness: a voter counts only if it takes part in each of its groups, and a ready spare stays ready", async (t) => {
  const reporting =
    (...values) =>
    ({ answers, cluster }) => {
      const groups = new Map([["cluster", cluster]]);
      if (values.length > 0) groups.set("store", new FakeGroup(...values));
      answers.c = () => statusOfAll(groups);
    };
  const publishing = (metadata) => (scene) => scene.membership.set("c", "alive", metadata);
  for (const [change, counts = false] of [
    [reporting("bcd", "a"), true],
    [reporting()],
    [reporting("bcd", "a", { leader: null })],
    [reporting("bcd", "a", { membersIndex: 10 })],
    [reporting("bd", "ac")],
    [reporting("bcd", "a", { isUnconfirmed: true })],
    [publishing({ problem: "The disk hangs." })],
    [({ answers }) => (answers.c = silent)],
    [({ store }) => store.become("bde", "ac"), true],
  ]) {
    const [scene, fresh] = [caughtUp("abcde", "bcd", "a"), caughtUp("abcde", "bcd", "a")];
    t.is(await scene.obstacle(true), "ready");
    for (const one of [scene, fresh]) change(one);
    t.deepEqual(
      [await scene.obstacle(), await scene.obstacle(true), await fresh.obstacle()],
      counts ? ["ready", "ready", "ready"] : ["ready", "vote of c does", "replaced the voter c"],
    );
  }
});

test("readiness: the caller learns whether it had to wait, and a node that stops ends the wait", async (t) => {
  for (const stops of [false, true]) {
    const { readiness, clock, membership, host } = caughtUp("ab", "abc", "");
    t.false(await readiness.waitForVoters(new Deadline(clock, {}, 1_000), false));
    const waiting = outcomeOf(readiness.waitForVoters(new Deadline(clock, {}, 1_000), true));
    await clock.pass(150);
    membership.set("c");
    if (stops) host.fail(new RangeError("Stopped."));
    await clock.pass(100);
    t.is(waiting.value ?? waiting.is, stops ? "RangeError" : true);
  }
});

test("readiness: the metric follows the last read of all groups, the leaders, the vote and the host", async (t) => {
  const { readiness, clock, store } = caughtUp("abc", "abc", "");
  const scrapes = [];
  for (const [answer, ms] of [
    [silent, 9_999],
    [async () => {}, 1],
    [async () => {}, 0],
    [silent, 0],
  ]) {
    store.answer = answer;
    scrapes.push([readiness.isWorking(), store.calls.length]);
    await clock.pass(ms);
  }
  t.is(scrapes.join(" "), "true,1 false,1 false,2 true,2");
  for (const change of [
    (scene) => (scene.store.leader = null),
    (scene) => (scene.store.isUnconfirmed = true),
    ({ host }) => host.health.impair("The disk hangs."),
    ({ host }) => host.fail(new Error("The disk is broken.")),
  ]) {
    const scene = caughtUp("abc", "abc", "");
    change(scene);
    t.false(scene.readiness.isWorking(), String(change));
  }
});
