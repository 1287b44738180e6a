// The checker of the suite `deployed`, with invented outages. Each case has a neighbor that the same rule must judge otherwise.
import { TimeoutError } from "@coterie/log-engine";
import test from "ava";
import { Causes } from "../../simulation/deployed/causes.ts";
import { Ledger } from "../../simulation/deployed/ledger.ts";

/** n1 leads. */
const outage = (kind, machines, from, to) => ({
  ...{ kind, machines, from, to, noMajorityAt: Number.NEGATIVE_INFINITY },
  leaders: new Map(machines.includes("n1") ? [["n1", to]] : []),
});

const causesOf = (all) =>
  new Causes(
    { all, since: (time) => all.filter(({ to }) => to >= time), roles: { relaysOf: () => [] } },
    true,
  );

/** Judges a call of n2 that has begun at 10 s. */
const excuseOf = (outages, error, tookMs, what = "put") =>
  causesOf(outages).excuse({ caller: "n2", partners: [], what, error, from: 10_000, to: 10_000 + tookMs });

/** Judges a job that has run on n2 from 10 s to 10.1 s, and runs again on n3 at 90 s. */
function repeatExcuseOf(outages, leavingAt?) {
  const processes = { n2: { host: { id: "n2" }, leavingAt }, n3: { host: { id: "n3" } } };
  const names: string[] = [];
  const world = { now: 90_000, node: (id) => processes[id] };
  const ledger = new Ledger({ world, except: (name) => names.push(name) }, causesOf(outages));
  ledger.record({ name: "app-note 1", key: "k", process: processes.n2, from: 10_000, to: 10_100 });
  ledger.record({ name: "app-note 1", key: "k", process: processes.n3, from: 90_000 });
  return names[0];
}

const timeout = new TimeoutError("A proposal", 5_000, "n1", true);

test("excuses: only a link that loses messages lets a write to a shard end early", (t) => {
  const link = (kind) => [outage(kind, ["n1", "n2"], 9_000, 20_000)];
  t.is(excuseOf(link("lossy link"), timeout, 700), "failure-by-lost-forward");
  t.is(excuseOf(link("slow link"), timeout, 700), undefined);
  t.is(excuseOf(link("lossy link"), timeout, 700, "job"), undefined);
  const ofClient = Object.assign(new Error("It may still take effect."), { name: "TimeoutError" });
  t.is(excuseOf([outage("down", ["n2"], 9_500, 9_600)], ofClient, 5_000), "failure-by-lost-forward");
});

test("excuses: a short outage does not explain a call that hangs", (t) => {
  const outages = [outage("down", ["n1"], 10_000, 11_100)];
  t.is(excuseOf(outages, timeout, 5_000), "failure-by-leader-outage");
  t.is(excuseOf(outages, timeout, 60_000), undefined);
});

test("excuses: a call may be shed only after earlier calls had a cause to time out", (t) => {
  const message = "Calls are running out of time behind earlier ones.";
  const shed = Object.assign(new Error(message), { name: "BusyError" });
  t.is(excuseOf([outage("slow disk", ["n1"], 4_000, 9_000)], shed, 1), "failure-by-shedding");
  t.is(excuseOf([outage("paused", ["n1"], 7_000, 7_200)], shed, 1), undefined);
});

test("excuses: the cause of a repeat begins before the first outcome is stored", (t) => {
  t.is(repeatExcuseOf([outage("down", ["n1"], 10_200, 10_300)]), "repeat-by-leader-outage");
  t.is(repeatExcuseOf([outage("down", ["n1"], 88_000, 88_100)]), undefined);
  t.is(repeatExcuseOf([outage("paused", ["n3"], 5_000, 89_000)]), "repeat-by-own-outage");
  t.is(repeatExcuseOf([], 10_050), "repeat-by-removal");
  t.is(repeatExcuseOf([], 80_000), undefined);
});

test("excuses: the cause of a repeat can cost a lease", (t) => {
  t.is(repeatExcuseOf([outage("paused", ["n2"], 7_200, 9_200)]), "repeat-by-own-outage");
  t.is(repeatExcuseOf([outage("paused", ["n2"], 9_000, 9_200)]), undefined);
  t.is(repeatExcuseOf([outage("full disk", ["n1"], 0, 90_000)]), "repeat-by-leader-outage");
  t.is(repeatExcuseOf([outage("almost full disk", ["n1"], 0, 90_000)]), undefined);
});
