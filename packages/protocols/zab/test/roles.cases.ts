import { groups, tryRoles } from "@coterie/consensus-suites/test/roles";
import test from "ava";
import { Cores } from "./support/cores.ts";

for (const group of groups)
  test(`a group with ${group.name} loses no command when members fall behind and campaign`, (t) => {
    t.deepEqual(tryRoles(Cores, group), []);
  });
