import { simulate } from "@coterie/simulation";
import { isShort } from "@coterie/test-support";
import test from "ava";
import { suite } from "../simulation/store.suite.ts";
import { suite as clients } from "../simulation/store-clients.suite.ts";
import { suite as clientsGroups } from "../simulation/store-clients-groups.suite.ts";
import { suite as clientsGroupsRegisters } from "../simulation/store-clients-groups-registers.suite.ts";
import { suite as clientsRegisters } from "../simulation/store-clients-registers.suite.ts";
import { suite as groups } from "../simulation/store-groups.suite.ts";
import { suite as groupsRegisters } from "../simulation/store-groups-registers.suite.ts";
import { suite as registers } from "../simulation/store-registers.suite.ts";

/** Shorter worlds than those of `npm run simulate`. */
const short = isShort ? { durationMs: 3_000, calls: 30 } : { durationMs: 10_000, calls: 100 };

test("transactions, watches and leases are correct under all faults", async (t) => {
  const report = await simulate({ ...suite, ...short, seed: 1, twice: true });
  t.true(report.ok, report.story);
});

test("each key is linearizable", async (t) => {
  const report = await simulate({ ...registers, ...short, seed: 1 });
  t.true(report.ok, report.story);
});

test("the same is true while keys migrate between groups", async (t) => {
  const lists = await simulate({ ...groups, ...short, seed: 1 });
  t.true(lists.ok, lists.story);
  const alone = await simulate({ ...groupsRegisters, ...short, seed: 1 });
  t.true(alone.ok, alone.story);
});

test("the same is true for clients whose gateways fail and whose connections are cut", async (t) => {
  for (const one of [clients, clientsRegisters, clientsGroups, clientsGroupsRegisters]) {
    const report = await simulate({ ...one, ...short, seed: 1 });
    t.true(report.ok, report.story);
  }
});
