import { simulate } from "@coterie/simulation";
import test from "ava";
import { suite } from "../simulation/crdt-open.suite.ts";

test("open documents converge in a world that reaches each fault", async (t) => {
  const { ok, story, plan, faults, exceptions } = await simulate({ ...suite, seed: 42 });
  t.true(ok, story);
  t.true(plan.network.loss > 0);
  for (const fault of ["power cut", "cut", "wipe", "restore", "copy"]) t.true(faults.has(fault), fault);
  for (const effect of ["full-disk", "only-copy-destroyed"]) t.true(exceptions.has(effect), effect);
});
