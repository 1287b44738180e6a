import { ManualClock, outcomeOf } from "@coterie/test-support";
import test from "ava";
import * as errors from "../../../src/errors.ts";
import { Agreement } from "../../../src/node/repair/agreement.ts";
import { limitVersion, presumeVersion } from "../../../src/node/repair/known-versions.ts";

function scene(others, stateMachine = {}) {
  const [clock, asked] = [new ManualClock(1_000_000), []];
  const replica = { version: 2, level: 0 };
  const agreement = new Agreement({
    ...{ clock, errors, replica, stateMachine, others: () => [...others] },
    send: (to, { asks }) => asks && asked.push(to),
  });
  const report = (from, fields) => agreement.reported(from, { version: 2, ...fields });
  return { clock, replica, agreement, asked, report };
}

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
