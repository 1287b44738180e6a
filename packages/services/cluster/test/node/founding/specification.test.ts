// A small part of the checks in ../../../../../protocols/raft/spec/README.md.

import { needs } from "@coterie/test-support";
import { replay } from "@coterie/test-support/specification";
import { hasSpin, Verifier } from "@coterie/test-support/spin";
import test from "ava";
import { specification } from "../../../spec/checks.ts";
import * as runs from "../../../spec/runs.ts";

const withSpin = needs("spin", hasSpin, test);

withSpin("the specification allows every step of real first starts [slow]", async (t) => {
  using verifier = new Verifier(specification.file, { REPLAY: 1 });
  const { rejections, missed } = await replay(verifier, runs, 8);
  t.deepEqual({ rejections, missed }, { rejections: [], missed: [] });
});
