import type { ProcessId } from "../history/operation.ts";
import type { Model, PartKey } from "./model.ts";
import type { Judgement } from "./search.ts";
import { type Call, States } from "./states.ts";
import type { Span } from "./timeline.ts";

/** A write and the reads that returned its value. */
interface Cluster {
  /** Undefined for the initial state, and for a value that was never written. */
  readonly write: ValueAccess | undefined;
  readonly reads: readonly ValueAccess[];
  /** The earliest completion time among the cluster's operations. The value must be present at this time or earlier. */
  readonly firstEnd: number;
  /** The latest call time among the cluster's operations. The value must be present at this time or later. */
  readonly lastCall: number;
}

interface ValueAccess extends Span {
  readonly type: "read" | "write";
  /** Number of the state that the operation found or produced. */
  readonly state: number;
}

const INITIAL = 0;

/**
 * Judges reads and writes of distinct values in O(n log n) by the theorem of Gibbons and Korach (1997). Each read identifies
 * its write, so a write and its reads form a cluster. If a cluster's `firstEnd` is before its `lastCall`, the value must be
 * present for the whole time between them. This period is the cluster's zone. Otherwise the cluster fits at any point between
 * the two times. The history is linearizable exactly if no two zones overlap and no other cluster lies completely inside a
 * zone.
 *
 * An illegal result does not name an operation; `locateViolation` does. Returns undefined if a search is needed. The theorem
 * does not apply to other operations, values written twice, and operations of one process whose times touch.
 */
export function judgeByZones<State, Input, Output>(
  model: Model<State, Input, Output>,
  part: PartKey | undefined,
  calls: readonly Call<Input, Output>[],
): Judgement | undefined {
  const placed = readAccesses(model, part, calls);
  if (placed === undefined) return undefined;
  const order = linearize(placed);
  const verdict = order ? "linearizable" : "illegal";
  if (order && !(respectsTime(order) && respectsProcessOrder(order, placed))) return undefined;
  const indexes = (order ?? []).map((operation) => operation.index);
  return { part, verdict, order: indexes, blocked: undefined, steps: calls.length };
}

function readAccesses<State, Input, Output>(
  model: Model<State, Input, Output>,
  part: PartKey | undefined,
  calls: readonly Call<Input, Output>[],
): ValueAccess[] | undefined {
  if (model.access === undefined) return undefined;
  const states = new States(model, part);
  const written = new Set([INITIAL]);
  const placed: ValueAccess[] = [];
  for (const { input, output, ...call } of calls) {
    const access = model.access(input, output);
    if (access === undefined) return undefined;
    // A read without a result says nothing about the state.
    if (call.completedAt === Number.POSITIVE_INFINITY && !("leaves" in access)) continue;
    if ("finds" in access === "leaves" in access) return undefined;
    const type = "finds" in access ? "read" : "write";
    const state = states.number(("finds" in access ? access.finds : access.leaves)!);
    if (type === "write" && written.size === written.add(state).size) return undefined;
    placed.push({ ...call, type, state });
  }
  return placed;
}

/** Returns a linearization of all completed operations; undefined if there is none. */
function linearize(placed: readonly ValueAccess[]): ValueAccess[] | undefined {
  const zones: Cluster[] = [];
  const points: Cluster[] = [];
  for (const cluster of clustersOf(placed)) {
    const { write, reads, firstEnd, lastCall } = cluster;
    if (write === undefined && reads.length > 0 && reads[0]!.state !== INITIAL) return undefined;
    if (write && reads.some((read) => read.completedAt < write.invokedAt)) return undefined;
    if (firstEnd < lastCall) zones.push(cluster);
    else if (reads.length > 0 || write!.completedAt !== Number.POSITIVE_INFINITY) points.push(cluster);
  }
  zones.sort((a, b) => a.firstEnd - b.firstEnd);
  if (zones.some((zone, i) => i > 0 && zone.firstEnd < zones[i - 1]!.lastCall)) return undefined;

  const steps = zones.map((cluster) => ({ cluster, at: cluster.firstEnd, zone: true }));
  for (const cluster of points) {
    const at = pointOutside(zones, cluster);
    if (at === undefined) return undefined;
    steps.push({ cluster, at, zone: false });
  }
  // A cluster at the start of a zone comes before the zone.
  steps.sort((a, b) => (a.at === b.at ? Number(a.zone) - Number(b.zone) : a.at - b.at));
  return steps.flatMap(({ cluster: { write, reads } }) => (write ? [write, ...reads] : reads));
}

/** Returns the first point of a cluster that is inside no zone. */
function pointOutside(zones: readonly Cluster[], { firstEnd, lastCall }: Cluster): number | undefined {
  let low = 0;
  let high = zones.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (zones[middle]!.lastCall > lastCall) high = middle;
    else low = middle + 1;
  }
  const zone = zones[low];
  if (zone === undefined || lastCall <= zone.firstEnd) return lastCall;
  return firstEnd < zone.lastCall ? undefined : zone.lastCall;
}

function clustersOf(placed: readonly ValueAccess[]): Cluster[] {
  const clusters: Cluster[] = [];
  for (const [state, operations] of Map.groupBy(placed, (operation) => operation.state)) {
    const write = operations.find((operation) => operation.type === "write");
    const reads = operations.filter((operation) => operation.type === "read").sort(byCall);
    // The initial value was present before all operations.
    const beginning = state === INITIAL ? -Infinity : Infinity;
    const firstEnd = operations.reduce((min, { completedAt }) => Math.min(min, completedAt), beginning);
    const lastCall = operations.reduce((max, { invokedAt }) => Math.max(max, invokedAt), -Infinity);
    clusters.push({ write, reads, firstEnd, lastCall });
  }
  return clusters;
}

/** Whether the order respects real time: if one operation ended before another was called, it comes first. */
function respectsTime(order: readonly ValueAccess[]): boolean {
  let lastCall = Number.NEGATIVE_INFINITY;
  return order.every(({ invokedAt, completedAt }) => {
    lastCall = Math.max(lastCall, invokedAt);
    return completedAt >= lastCall;
  });
}

/** Whether operations of one process whose times touch keep their original order. */
function respectsProcessOrder(order: readonly ValueAccess[], placed: readonly ValueAccess[]): boolean {
  const position = new Map(order.map((operation, at) => [operation, at]));
  const latest = new Map<ProcessId, ValueAccess>();
  for (const operation of [...placed].sort((a, b) => a.index - b.index)) {
    const before = latest.get(operation.process);
    if (operation.freeAt < Number.POSITIVE_INFINITY) latest.set(operation.process, operation);
    const at = position.get(operation);
    if (at === undefined || before?.freeAt !== operation.invokedAt) continue;
    if ((position.get(before) ?? Number.POSITIVE_INFINITY) > at) return false;
  }
  return true;
}

function byCall(a: ValueAccess, b: ValueAccess): number {
  return a.invokedAt - b.invokedAt || a.index - b.index;
}
