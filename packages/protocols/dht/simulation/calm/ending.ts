// What a table with a member list promises beyond its reads, and what it may spend.
import { growthOf, quantileOf } from "@coterie/test-support/calm/costs";
import { changesNear, type Ending, type Operation } from "@coterie/test-support/calm/program";
import { type Deployment, type Node, type Span, sourceOf } from "./deployment.ts";
import { describe, isWrite, nodeOf, precedes } from "./reads.ts";
import { brieflyMs } from "./table-suite.ts";
import type { Call } from "./workload.ts";

type Judge = (ending: Ending<Node, Call>, deployment: Deployment) => string | undefined;

/** A write with a read before it and a second timestamp takes three round trips and two syncs. */
const callMsMax = 50;
/** A round that changes a node's state is followed by another one, and expiring tombstones may cause a third. */
const requestsPerPeerMax = 3;

const overlaps = (call: Operation<Call>, { fromMs, untilMs }: Span): boolean =>
  fromMs <= call.completedAt! && call.invokedAt <= untilMs;

/** An acknowledged write is on a majority of its key's owners. */
const judgeQuorums: Judge = ({ use, history, changes, except }, { options }) => {
  for (const write of history.filter((call) => isWrite(call) && call.outcome === "ok")) {
    const near = changesNear(changes, write, brieflyMs);
    const before = changes.findLast(({ fromMs }) => fromMs < (near[0]?.fromMs ?? write.invokedAt));
    const members = Math.min(...[...near, before ?? []].flat().map((change) => change.members.length));
    const needed = Math.floor(Math.min(options.copies, members) / 2) + 1;
    const holders = write.output as string[];
    if (holders.length >= needed) continue;
    const isNew = near.some(({ kind, nodes }) => kind !== "restart" && nodes.includes(nodeOf(write)));
    if (sourceOf(use) === "gossip" && isNew) except("second-table");
    else return `${describe(write)} was acknowledged by [${holders}], but needs ${needed} holders`;
  }
  return undefined;
};

/** All nodes name the same owners, in as many zones as possible. */
const judgeOwners: Judge = ({ history, running }, { options, zones }) => {
  const zonesOf = (ids: readonly string[]): number => new Set(ids.map((id) => zones.get(id))).size;
  const members = running.map(({ id }) => id);
  const lookups = history.filter(({ input }) => input.op === "owners");
  for (const [key, calls] of Map.groupBy(lookups, ({ input }) => input.key)) {
    const views = new Set(calls.map(({ output }) => String(output)));
    if (views.size > 1) return `the nodes disagree on the owners of ${key}: ${[...views].join(" or ")}`;
    const owners = calls[0]!.output as string[];
    if (
      owners.length !== Math.min(options.copies, members.length) ||
      zonesOf(owners) !== Math.min(options.copies, zonesOf(members))
    )
      return `${key} has the owners ${owners} in ${zonesOf(owners)} of ${zonesOf(members)} zones`;
  }
  return undefined;
};

/** Each node is complete, only owners store a key, and tombstones end. */
const judgeEntries: Judge = ({ use, history, changes, running, idle }, { options, wrongClock }) => {
  const gauges = running.map(({ id, samples }) => ({
    id,
    values: samples.findLast(({ atMs }) => atMs <= idle.untilMs)!.values,
  }));
  const busy = gauges.find(({ values }) => values.complete !== 1 || values.calls !== 0);
  if (busy) return `${busy.id} has not settled: ${JSON.stringify(busy.values)}`;
  // A deletion removes only the siblings that it has read, and a second table has none of the first one's.
  const mayBeInSecondTable = (call: Operation<Call>): boolean =>
    sourceOf(use) === "gossip" &&
    changesNear(changes, call, brieflyMs).some(
      ({ kind, nodes }) => kind === "grow" && nodes.includes(nodeOf(call)),
    );
  const removes = (call: Operation<Call>): boolean =>
    call.input.op === "delete" && call.outcome === "ok" && !(options.siblings && mayBeInSecondTable(call));
  const mayStay = (writes: readonly Operation<Call>[]): boolean =>
    !use.age ||
    // A wrong clock dates its node's writes, and those that its node refuses as too old.
    writes.some((write) => wrongClock && overlaps(write, wrongClock)) ||
    writes.some(
      (put) => put.input.op === "put" && !writes.findLast((one) => removes(one) && precedes(put, one)),
    );
  const byKey = Map.groupBy(history.filter(isWrite), ({ input }) => input.key);
  const keys = [...byKey.values()].filter(mayStay).length;
  const entries = gauges.reduce((sum, { values }) => sum + values.entries!, 0);
  // A value that is too large to merge cannot be handed over, so each node may keep one.
  const entriesMax = keys * Math.min(options.copies, running.length) + running.length;
  return entries > entriesMax
    ? `${running.length} idle nodes store ${entries} entries, instead of at most ${entriesMax}`
    : undefined;
};

/** A call takes a few round trips. An idle node sends each peer a few requests in each repair interval. */
const judgeCosts: Judge = ({ history, changes, running, idle }, { options }) => {
  const quiet = history.filter(
    (call) => call.outcome === "ok" && changesNear(changes, call, brieflyMs).length === 0,
  );
  const callMs = quantileOf(
    quiet.map(({ invokedAt, completedAt }) => completedAt! - invokedAt),
    0.5,
  );
  if (callMs > callMsMax) return `the median call took ${Math.round(callMs)} ms`;
  const intervals = Math.ceil((idle.untilMs - idle.fromMs) / options.repairIntervalMs);
  const requestsMax = (intervals + 1) * requestsPerPeerMax * (running.length - 1);
  for (const node of running) {
    const requests = growthOf([node], "requests", idle);
    if (requests > requestsMax)
      return `the idle ${node.id} sent ${requests} requests, instead of at most ${requestsMax}`;
  }
  return undefined;
};

export const judgeEnding: Judge = (ending, deployment) =>
  judgeQuorums(ending, deployment) ??
  judgeOwners(ending, deployment) ??
  judgeEntries(ending, deployment) ??
  judgeCosts(ending, deployment);
