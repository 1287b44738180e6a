import test from "ava";
import { Comparison } from "../../../src/node/digests/comparison.ts";

const digest = (state, index = 7) => ({
  index,
  scheme: "s",
  parts: [{ path: 0, isField: true, hashes: [state.charCodeAt(0)] }],
});

test("a member learns whether it has the state of most voters, for all states and missing reports", (t) => {
  const wrong = [];
  for (const others of ["b", "bc", "bcd", "bcde"])
    for (let drawn = 0; drawn < 4 ** others.length; drawn++) {
      const states = [...others].map((_, i) => "xyz-"[Math.floor(drawn / 4 ** i) % 4]);
      const comparison = new Comparison("a");
      for (const [i, id] of [...others].entries())
        if (states[i] !== "-") comparison.add(id, digest(states[i]));
      comparison.add("learner", digest("y"));
      const holders = (state) => [...others].filter((_, i) => states[i] === state);
      const most = [..."xyz"].find(
        (one) => 2 * (holders(one).length + Number(one === "x")) > others.length + 1,
      );
      const open = states.includes("-") ? "open" : "split";
      const { type, differing, majority } = comparison.judge(digest("x"), ["a", ...others]);
      const isRight =
        type === (most === "x" ? "right" : most ? "wrong" : open) &&
        `${majority ?? ""}` === `${type === "wrong" ? holders(most) : ""}` &&
        `${differing.toSorted()}` === `${[...holders("y"), ...holders("z"), "learner"].sort()}`;
      if (!isRight) wrong.push(`${states}: ${type}`);
    }
  t.deepEqual(wrong, []);
});

test("each member's digests of the latest eight indexes are kept, in whatever order they arrive", (t) => {
  const comparison = new Comparison("a");
  for (const index of [9, 2, 3, 4, 5, 6, 7, 8, 1]) comparison.add("b", digest("y", index));
  const types = [1, 2, 9].map((index) => comparison.judge(digest("x", index), ["a", "b"]).type);
  t.deepEqual(types, ["open", "split", "split"]);
});
