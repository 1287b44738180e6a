// What the calm worlds of tables on a Chord ring and of Kademlia tables share.
import { type Host, withHost, withTransport } from "@coterie/host";
import { growthOf, quantileOf } from "@coterie/test-support/calm/costs";
import { changesNear, type Ending, type Scene, type World } from "@coterie/test-support/calm/program";
import type { Dimensions, Use } from "@coterie/test-support/calm/use";
import { TooFewHoldersError } from "../../src/index.ts";
import { Addresses } from "../addresses.ts";
import type { TableOptions } from "../geometries.ts";
import { describe, isWrite, precedes } from "./reads.ts";
import { brieflyMs, type TableProgram } from "./table-suite.ts";
import { type Call, coldKeys, keysNamed, type TableNode, union } from "./workload.ts";

export interface Node extends TableNode {
  /** The bytes that the process has received, and those of them in messages with a large value. */
  readonly traffic: { bytes: number; largeBytes: number };
  close(): Promise<void>;
}

type Options = Omit<TableOptions, "merge"> & {
  readonly merge?: typeof union;
  readonly repairIntervalMs: number;
};
type At = Scene<Node, Call>;
type Judge = (ending: Ending<Node, Call>) => string | undefined;

/** Nodes that have called `leave()` together. */
export interface Departure {
  readonly leavers: readonly string[];
  /** The members before that, including the leavers. */
  readonly members: readonly string[];
  /** The time since the last leaver has stopped, or 0 while one of them runs. */
  readonly agoMs: number;
}

export interface Overlay {
  readonly name: string;
  /** How many nodes the table needs. They never leave. */
  readonly permanent: number;
  readonly dimensions: Dimensions;
  open(host: Host, options: Options, use: Use): Promise<Omit<Node, "traffic">>;
  /** How many nodes may keep a value, for each of its `copies`. */
  readonly holdersPerCopy: number;
  /** What an idle node may receive in a second. */
  idleBytesMax(options: Options, members: number): number;
  /** After how many rounds a table with writes sends its values again. Default: never. */
  readonly resendsAfter?: number;
  /** Whether the manual lets a call time out now, because of these nodes that have left. */
  mayWaitFor(departure: Departure, reads: boolean): boolean;
}

/** These nodes keep their addresses, so that the others can always join. */
export const seedIds: readonly string[] = ["n1", "n2"];

const largeBytes = 30_000;
const largeKeys = coldKeys.slice(0, 6);
/** A lookup, a read and two writes. */
const callMsMax = 100;

/** Each `undefined` makes a choice rarer, so that it does not hide the others. */
const dimensions: Dimensions = {
  callers: [
    { nodes: "one", perSecond: 100, forMs: 1_000 },
    { nodes: "all", perSecond: 100, forMs: 1_000 },
  ],
  overlap: [2, 5],
  keys: [10, 50],
  age: [120_000],
  habits: ["timeouts", "aborts", "retries"],
  options: { merge: [union, undefined], siblings: [true, undefined] },
  traits: { moves: [true], leaversWait: [true], fills: [true, undefined], keepsLargeValues: [true] },
};

/** An old world outlives its tombstones several times. */
function optionsOf({ age, options: { merge, siblings }, traits }: Use): Options {
  return {
    keepDeletedMs: age ? age / 4 : Number.POSITIVE_INFINITY,
    repairIntervalMs: age ? age / 120 : 10_000,
    ...(traits?.fills === true && { bytesMax: 600_000 }),
    ...(merge ? { merge: union } : { siblings: siblings === true }),
  };
}

/** The nodes of one table, and what the operator has done to them. */
class Operator {
  readonly #overlay: Overlay;
  readonly #addresses = new Addresses();
  #use: Use = { options: {} };
  #isFull = false;
  readonly #departures: (() => Departure)[] = [];
  /** A time in which large values were stored, and no call or change concerned them. */
  steady: { readonly fromMs: number; readonly untilMs: number } | undefined;

  constructor(overlay: Overlay) {
    this.#overlay = overlay;
  }

  async open(host: Host, use: Use): Promise<Node> {
    this.#use = use;
    const traffic = { bytes: 0, largeBytes: 0 };
    const placed = this.#addresses.hostOf(host, use.traits?.moves === true && !seedIds.includes(host.id));
    return { ...(await this.#overlay.open(withTraffic(placed, traffic), optionsOf(use), use)), traffic };
  }

  /** All nodes call `leave()` at once. Each stops when its call has resolved, or they stop in turn after the last call. */
  async removeAll(world: World<Node>, ids: readonly string[]): Promise<void> {
    const waits = this.#use.traits?.leaversWait;
    const members = world.ids.filter((id) => world.node(id));
    let untilMs = Number.POSITIVE_INFINITY;
    this.#departures.push(() => ({ leavers: ids, members, agoMs: Math.max(0, world.now - untilMs) }));
    const errors = new Map<string, unknown>();
    for (const id of ids)
      world.on(id, async ({ table, close }) => {
        errors.set(id, await table.leave({ timeoutMs: 60_000 }).catch((error) => error));
        if (!waits) await close();
      });
    await world.until(() => errors.size === ids.length, 120_000);
    for (const id of ids)
      if (!errors.has(id) || errors.get(id)) throw new Error(`leave() failed on ${id}: ${errors.get(id)}`);
    for (const id of waits ? ids : []) {
      await world.call(id, (node) => node.close());
      await world.until(() => false, 2_000);
    }
    untilMs = world.now;
  }

  causeOf(error: Error, { op }: Call): string | undefined {
    if (error.name === "TableFullError" && op === "put" && this.#isFull) return "full";
    const { merge, siblings } = this.#use.options;
    const reads = Boolean(op === "get" || merge || siblings);
    const waits = this.#departures.some((departure) => this.#overlay.mayWaitFor(departure(), reads));
    return error instanceof TooFewHoldersError && waits ? "owners-left" : undefined;
  }

  /** Writers fill the table. It stays full for long, and then their keys are read and deleted. */
  async fill(scene: At): Promise<void> {
    await scene.wait(2 * brieflyMs);
    this.#isFull = true;
    const keys: string[] = [];
    for (let refused = 0; refused < 20 && keys.length < 1_000;) {
      const batch = keysNamed(`filler${keys.length}.`, 5);
      keys.push(...batch);
      const puts = await callAll(scene, "put", batch, scene.random.between(8_000, 24_000));
      refused += puts.filter(({ outcome }) => outcome !== "ok").length;
    }
    await scene.wait(scene.use.age ? scene.use.age / 2 : 20_000);
    await callAll(scene, "get", keys);
    await callAll(scene, "delete", keys);
    await scene.wait(20_000);
    this.#isFull = false;
  }

  /** The table holds large values, while the clients write only small ones. */
  async keepLargeValues(scene: At): Promise<void> {
    await scene.wait(2 * brieflyMs);
    await callAll(scene, "put", largeKeys, largeBytes);
    await scene.wait(30_000);
    const fromMs = scene.world.now;
    await scene.wait(60_000);
    this.steady = { fromMs, untilMs: scene.world.now };
  }
}

function callAll(scene: At, op: Call["op"], keys: readonly string[], bytes = 0): ReturnType<At["call"]> {
  const members = scene.members();
  const id = members[scene.random.between(0, members.length - 1)]!;
  return scene.call(id, (first) => keys.map((key, i) => ({ op, key, index: first + i, bytes })));
}

/** The operator restarts all nodes, one at a time. */
async function restartAll(scene: At): Promise<void> {
  for (const id of scene.members()) {
    await scene.wait(4_000);
    await scene.change("restart", [id]);
  }
}

function withTraffic(host: Host, traffic: Node["traffic"]): Host {
  const open: Host["transport"]["open"] = (name, codec, options) => {
    const decode: typeof codec.decode = (bytes, length = bytes.length) => {
      traffic.bytes += length;
      if (length >= largeBytes) traffic.largeBytes += length;
      return codec.decode(bytes, length);
    };
    return host.transport.open(
      name,
      { encode: (message, writer) => codec.encode(message, writer), decode },
      options,
    );
  };
  return withHost(host, { transport: withTransport(host.transport, { open }) });
}

/** An acknowledged write has two holders, and in the end all nodes name the same owners. */
const judgeOwners: Judge = ({ history, running }) => {
  const lone = history.find(
    (call) => isWrite(call) && call.outcome === "ok" && (call.output as string[]).length < 2,
  );
  if (lone) return `${describe(lone)} was acknowledged only by [${lone.output}]`;
  const lookups = history.filter(({ input }) => input.op === "owners");
  for (const [key, calls] of Map.groupBy(lookups, ({ input }) => input.key)) {
    const views = new Set(calls.map(({ output }) => String(output)));
    if (views.size > 1) return `the nodes disagree on the owners of ${key}: ${[...views].join(" or ")}`;
    const owners = calls[0]!.output as string[];
    if (running.filter(({ id }) => owners.includes(id)).length !== Math.min(3, running.length))
      return `${key} has the owners ${owners}`;
  }
  return undefined;
};

/** Each node has settled, few nodes store a key, and tombstones end. */
function judgeEntries(
  { use, history, running, idle }: Ending<Node, Call>,
  overlay: Overlay,
): string | undefined {
  // A later sample may show the final calls.
  const gauges = running.map(({ id, samples }) => ({
    id,
    values: samples.findLast(({ atMs }) => atMs <= idle.untilMs)!.values,
  }));
  const busy = gauges.find(({ values }) => values.complete === 0 || values.calls !== 0);
  if (busy) return `${busy.id} has not settled: ${JSON.stringify(busy.values)}`;
  // Kademlia keeps its tombstones while there is room.
  const dropsTombstones = use.age && !overlay.resendsAfter;
  const kept = [...Map.groupBy(history.filter(isWrite), ({ input }) => input.key).values()].filter(
    (writes) => {
      const deletions = writes.filter(({ input, outcome }) => input.op === "delete" && outcome === "ok");
      return (
        !dropsTombstones ||
        writes.some((put) => put.input.op === "put" && !deletions.some((one) => precedes(put, one)))
      );
    },
  );
  const entries = gauges.reduce((sum, { values }) => sum + values.entries!, 0);
  const entriesMax = kept.length * Math.min(3 * overlay.holdersPerCopy, running.length);
  return entries > entriesMax
    ? `${running.length} idle nodes store ${entries} entries, instead of at most ${entriesMax}`
    : undefined;
}

/** A call takes a few round trips, an idle node only runs its rounds, and values move only when the members change. */
function judgeCosts(ending: Ending<Node, Call>, overlay: Overlay, { steady }: Operator): string | undefined {
  const { use, history, changes, processes, running, idle, except } = ending;
  const options = optionsOf(use);
  const quiet = history.filter(
    (call) => call.outcome === "ok" && changesNear(changes, call, brieflyMs).length === 0,
  );
  const callMs = quantileOf(
    quiet.map(({ invokedAt, completedAt }) => completedAt! - invokedAt),
    0.5,
  );
  if (callMs > callMsMax) return `the median call took ${Math.round(callMs)} ms`;
  const bytes = Math.round(
    growthOf(running, "received", idle) / running.length / ((idle.untilMs - idle.fromMs) / 1_000),
  );
  const bytesMax = Math.round(overlay.idleBytesMax(options, running.length));
  if (bytes > bytesMax)
    return `an idle node received ${bytes} bytes a second, instead of at most ${bytesMax}`;
  const resent = steady ? growthOf(processes, "largeBytes", steady) : 0;
  if (!steady || resent === 0) return undefined;
  const rounds = (steady.untilMs - steady.fromMs) / options.repairIntervalMs;
  const times = Math.ceil(rounds / (overlay.resendsAfter ?? Number.POSITIVE_INFINITY));
  // Each owner sends to the two other owners. The headers and the small values add less than the large ones.
  if (resent <= times * 6 * 2 * largeKeys.length * largeBytes) return void except("resent");
  return `the nodes sent ${resent} bytes with stored values again, although no member changed`;
}

/** A table grows, shrinks by several nodes at once, restarts at new addresses, fills up and grows old. */
export function overlayProgram(overlay: Overlay): TableProgram<Node> {
  const operator = new Operator(overlay);
  return {
    name: overlay.name,
    permanent: overlay.permanent,
    dimensions: {
      ...dimensions,
      ...overlay.dimensions,
      traits: { ...dimensions.traits, ...overlay.dimensions.traits },
    },
    episodes: ({ traits = {} }) => [
      ...(traits.moves ? [restartAll] : []),
      ...(traits.keepsLargeValues ? [(scene: At) => operator.keepLargeValues(scene)] : []),
      ...(traits.fills ? [(scene: At) => operator.fill(scene)] : []),
    ],
    open: (host, _change, _members, use) => operator.open(host, use),
    removeAll: (world, ids) => operator.removeAll(world, ids),
    close: (node) => node.close(),
    // The other nodes drop a node that restarts, and it joins again.
    movesKeys: () => true,
    measure: ({ table, traffic }) => ({
      ...table.metrics(),
      received: traffic.bytes,
      largeBytes: traffic.largeBytes,
    }),
    causeOf: (error, _, call) => operator.causeOf(error, call),
    judgeEnding: (ending) =>
      judgeOwners(ending) ?? judgeEntries(ending, overlay) ?? judgeCosts(ending, overlay, operator),
    exceptions: {
      full: "A put was refused while writers had filled `bytesMax`.",
      "owners-left": "A call timed out just after several owners had left.",
      ...(overlay.resendsAfter && { resent: "A table with writes sends all values again every 100 rounds." }),
    },
  };
}
