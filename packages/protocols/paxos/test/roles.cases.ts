import test from "ava";
import { Cores } from "./cores.ts";
import { groups, tryRoles } from "./roles.ts";

for (const group of groups)
  test(`a group with ${group.name} loses no command when members fall behind and campaign`, (t) => {
    t.deepEqual(tryRoles(Cores, group), []);
  });
