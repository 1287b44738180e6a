// A small part of the checks in spec/README.md.
import test from "ava";
import { hunt, replay, search } from "../../../tools/ci/specification.ts";
import { hasSpin, Verifier } from "../../../tools/ci/spin.ts";
import { specification } from "../spec/checks.ts";
import * as runs from "../spec/runs.ts";

const { file, searches, bugs } = specification;
const withSpin = hasSpin ? test.serial : test.serial.skip;

withSpin("the specification keeps its promises in every state with one restored disk", (t) => {
  const { isAsExpected, text } = search(file, searches.find(({ name }) => name === "one restored")!);
  t.true(isAsExpected, text);
});

withSpin(
  "the specification allows every step of the real members, but not those of a planted bug",
  async (t) => {
    using verifier = new Verifier(file, { REPLAY: 1 });
    const { rejections, missed } = await replay(verifier, runs, 12);
    t.deepEqual({ rejections, missed }, { rejections: [], missed: [] });
    const bug = bugs.find(({ name }) => name === "does-not-wait-for-all")!;
    t.regex((await hunt(verifier, specification, runs, bug)) ?? "", /stepIsAllowed is false .* confirm/);
  },
);
