import test from "ava";
import { Admission } from "../src/admission.ts";

test("a starting member warns only if it still keeps its clients waiting", async (t) => {
  for (const how of ["waits", "catches up", "stops"]) {
    const [timers, warnings] = [new Set(), []];
    const wake = (_, act) => {
      timers.add(act);
      return () => timers.delete(act);
    };
    const failed = new AbortController().signal;
    const host = { clock: { now: () => 0, wake }, failed, warn: (text) => warnings.push(text) };
    const catchUp = () => new Promise((resolve) => how === "catches up" && resolve());
    const admission = new Admission({ host, catchUp });
    if (how === "catches up") await admission.waitOf("KV/Range");
    if (how === "stops") admission[Symbol.dispose]();
    for (const act of timers) act();
    t.is(warnings.length, how === "waits" ? 1 : 0, how);
  }
});
