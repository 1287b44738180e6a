import { ManualClock, outcomeOf } from "@coterie/test-support";
import test from "ava";
import * as errors from "../../../src/errors.ts";
import { Agreement } from "../../../src/node/repair/agreement.ts";
import { limitVersion, presumeVersion } from "../../../src/node/repair/known-versions.ts";

function scene(others, stateMachine = {}) {
  const [clock, asked, said] = [new ManualClock(1_000_000), [], []];
  const replica = { version: 2, level: 0, digest: () => "x" };
  const agreement = new Agreement({
    ...{ clock, errors, replica, stateMachine, others: () => [...others] },
    send: (to, { asks }) => asks && asked.push(to),
    differs: (index, members, isHere) => said.push(`${index} ${members.sort()}${isHere ? " here" : ""}`),
    split: (index) => said.push(`${index} split`),
  });
  const report = (from, fields) => agreement.reported(from, { version: 2, index: 0, digest: "", ...fields });
  return { clock, replica, agreement, asked, said, report };
}

const orders = (items) =>
  items.length === 0
    ? [[]]
    : items.flatMap((item, i) => orders(items.toSpliced(i, 1)).map((rest) => [item, ...rest]));

test("a member learns whether it is in the minority, for all digests and in whatever order they arrive", (t) => {
  const wrong = [];
  for (const others of ["b", "bc", "bcd", "bcde"])
    for (let drawn = 0; drawn < 3 ** others.length; drawn++) {
      const digests = [...others].map((_, i) => "xyz"[Math.floor(drawn / 3 ** i) % 3]);
      const count = (one) => ["x", ...digests].filter((digest) => digest === one).length;
      const majority = [..."xyz"].find((one) => 2 * count(one) > others.length + 1);
      for (const order of orders(["own", ...others.slice(0, 2)])) {
        const { agreement, said, report } = scene(others);
        for (const id of [...others.slice(2), ...order])
          if (id === "own") agreement.applied(7);
          else report(id, { index: 7, digest: digests[others.indexOf(id)] });
        const text = said.join(";");
        const named = [...others].filter((id) =>
          said.some((one) => one.split(" ")[1].split(",").includes(id)),
        );
        const isRight =
          text.includes("here") === (majority === "y" || majority === "z") &&
          text.includes("split") === (majority === undefined) &&
          `${named}` === `${[...others].filter((_, i) => digests[i] !== "x")}`;
        if (!isRight) wrong.push(`${digests} in the order ${order}: ${text}`);
      }
    }
  t.deepEqual(wrong, []);
});

test("digests are compared for the latest eight indexes, and not with a state that was replaced", (t) => {
  const { agreement, said, report } = scene("bc");
  for (let index = 1; index <= 9; index++) agreement.applied(index);
  for (const index of [1, 2, 9]) report("b", { index, digest: "y" });
  agreement.forgetOwn();
  report("c", { index: 9, digest: "y" });
  t.deepEqual(said, ["2 b", "9 b"]);
});

test("a presumed version counts only for a member that stays silent", async (t) => {
  for (const [presumed, answer, expected] of [
    [2, undefined, "done"],
    [1, undefined, "MembersBehindError"],
    [2, 1, "MembersBehindError"],
  ] as const) {
    const stateMachine = {};
    presumeVersion(stateMachine, () => presumed);
    presumeVersion(stateMachine, () => 0);
    const { clock, agreement, report } = scene("b", stateMachine);
    const outcome = outcomeOf(agreement.allCan(2, {}, 4_000));
    await clock.pass(500);
    if (answer) report("b", { version: answer });
    await clock.pass(3_500);
    t.is(outcome.is, expected);
  }
});

test("neither a silent member nor a limit holds back a floor, but both hold back later versions", async (t) => {
  for (const isLimited of [false, true]) {
    const stateMachine = {};
    presumeVersion(stateMachine, 1);
    presumeVersion(stateMachine, () => 0);
    if (isLimited) limitVersion(stateMachine, () => Promise.reject(new RangeError("held")));
    const { clock, agreement } = scene("b", stateMachine);
    t.is(await agreement.allCan(1, {}, 4_000), 4_000);
    const later = outcomeOf(agreement.allCan(2, {}, 4_000));
    await clock.pass(4_000);
    t.is(later.is, isLimited ? "RangeError" : "MembersBehindError");
  }
});

test("a command of a new version waits for all members, and old reports are renewed", async (t) => {
  const { clock, replica, agreement, asked, report } = scene("bc");
  const allCan = async (ms, version = 2) => {
    const outcome = outcomeOf(agreement.allCan(version, {}, 4_000));
    await clock.pass(ms);
    return outcome;
  };
  t.is((await allCan(0, 3)).is, "MembersBehindError");
  report("b");
  report("c", { version: 1 });
  agreement.askEarly();
  t.deepEqual(asked.splice(0), ["c"]);
  const calls = [await allCan(0), await allCan(250)];
  t.deepEqual(asked.splice(0), ["c", "c", "c"], "two callers share the requests");
  report("c");
  await clock.pass(50);
  for (const call of calls) t.like(call, { is: "done", value: 3_700 });

  await clock.pass(10_000);
  t.like(await allCan(1_000), { is: "done", value: 3_000 }, "the old report of a silent member counts");
  const renewed = await allCan(50);
  report("b");
  report("c", { version: 1 });
  await clock.pass(3_950);
  t.is(renewed.is, "MembersBehindError", "a member was rolled back");

  replica.level = 2;
  asked.length = 0;
  agreement.askEarly();
  t.deepEqual([(await allCan(0)).value, asked], [4_000, []]);
});
