import { simulate } from "@coterie/simulation";
import test from "ava";
import { suite as caches } from "../../simulation/caches.suite.ts";
import { suite } from "../../simulation/coordination.suite.ts";
import { suite as clients } from "../../simulation/coordination-clients.suite.ts";
import { suite as exclusion } from "../../simulation/exclusion.suite.ts";
import { suite as exclusionClients } from "../../simulation/exclusion-clients.suite.ts";
import { suite as failOver } from "../../simulation/fail-over.suite.ts";
import { suite as failOverClients } from "../../simulation/fail-over-clients.suite.ts";
import { suite as rights } from "../../simulation/rights.suite.ts";

/** Shorter worlds than those of `npm run simulate`. */
const short = { durationMs: 10_000, calls: 50 };

test("all calls succeed without faults", async (t) => {
  const report = await simulate({ ...suite, seed: 1, faults: "nothing", durationMs: 6_000, calls: 60 });
  t.true(report.ok, report.story);
});

test("invariants hold under all faults", async (t) => {
  const report = await simulate({ ...suite, ...short, seed: 1, twice: true });
  t.true(report.ok, report.story);
  t.true(report.overlap.calls > report.overlap.due / 4, report.story);
});

test("clients get nothing without rights while these are granted and withdrawn", async (t) => {
  const report = await simulate({ ...rights, ...short, seed: 1 });
  t.true(report.ok, report.story);
});

test("no cache is stale without suspended clocks", async (t) => {
  const report = await simulate({ ...caches, ...short, seed: 1 });
  t.true(report.ok, report.story);
});

test("a lock has one holder at a time without suspended processes", async (t) => {
  const report = await simulate({ ...exclusion, ...short, seed: 1 });
  t.true(report.ok, report.story);
});

test("repeated loss of leaders ends no session", async (t) => {
  const report = await simulate({ ...failOver, seed: 1 });
  t.true(report.ok, report.story);
});

for (const one of [clients, exclusionClients, failOverClients])
  test(`the invariants of ${one.name} hold`, async (t) => {
    const report = await simulate({ ...one, durationMs: 5_000, calls: 50, seed: 1 });
    t.true(report.ok, report.story);
  });
