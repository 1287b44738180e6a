// Mutated updates and files of documents in each form. `crdt:fuzz` runs more.
import { depth } from "@coterie/test-support";
import test from "ava";
import { formats } from "./support/hostile/formats.ts";
import { attack } from "./support/hostile/target.ts";

const runs = depth(20);

for (const target of formats)
  test(`${target.name}: mutated bytes are rejected completely or are valid [slow]`, async (t) => {
    const { refused, equal, other } = await attack(target, runs, 1);
    t.is(refused + equal + other, runs);
  });
