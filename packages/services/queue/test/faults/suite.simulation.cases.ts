import { simulate } from "@coterie/simulation";
import test from "ava";
import { suite } from "../../simulation/queue.suite.ts";
import { suite as clients } from "../../simulation/queue-clients.suite.ts";
import { suite as clusters } from "../../simulation/queue-clusters.suite.ts";
import { suite as jobs } from "../../simulation/queue-jobs.suite.ts";
import { suite as steady } from "../../simulation/queue-steady.suite.ts";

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

test("without suspended clocks, no consumer starts a message that others may have", async (t) => {
  const report = await simulate({ ...steady, ...short, seed: 1 });
  t.true(report.ok, report.story);
});

test("invariants hold for clients whose gateways fail", async (t) => {
  const report = await simulate({ ...clients, seed: 1, durationMs: 6_000, calls: 60 });
  t.true(report.ok, report.story);
});

test("messages pass three clusters in a row under all faults", async (t) => {
  const report = await simulate({ ...clusters, seed: 1, durationMs: 10_000, calls: 50 });
  t.true(report.ok, report.story);
});

test("slow handlers, large errors, shutdowns, flows and limits under all faults", async (t) => {
  const report = await simulate({ ...jobs, ...short, seed: 1 });
  t.true(report.ok, report.story);
});
