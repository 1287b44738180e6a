import test from "ava";
import { groups, tryRoles } from "../../raft/test/support/roles.ts";
import { Cores } from "./cores.ts";

for (const group of groups)
  test(`a group with ${group.name} loses no command when members fall behind and campaign`, (t) => {
    t.deepEqual(tryRoles(Cores, group), []);
  });
