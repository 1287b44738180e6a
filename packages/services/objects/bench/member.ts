// One process of the bench: a member of the store, which runs its share of the objects and has callers of its own.
import { load, serve } from "@coterie/bench";
import { createHost } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { createStore } from "@coterie/store";
import { createObjects, defineObject } from "../src/index.ts";
import { defineWorkflow, runsOf } from "../src/workflows/index.ts";

export interface Start {
  readonly id: string;
  readonly directory: string;
  readonly peers: Readonly<Record<string, string>>;
}

export type Work = "many objects" | "one object" | "workflow";

export type Order =
  | { readonly do: "load"; readonly work: Work; readonly callers: number; readonly durationMs: number }
  /** Changes `count` new objects once, or as many as the time allows. */
  | { readonly do: "fill"; readonly count: number; readonly durationMs: number }
  | { readonly do: "status" | "memory" };

export interface Status {
  readonly isLeader: boolean;
  readonly awake: number;
  readonly processorMs: number;
}

const counter = defineObject({
  initial: { count: 0 },
  methods: { add: (object, by: number) => (object.state.count += by) },
});

const threeSteps = defineWorkflow({
  async run(run, input: number) {
    const first = await run.step("first", () => input + 1);
    const second = await run.step("second", () => first + 1);
    return run.step("third", () => second + 1);
  },
});

const { id, directory, peers }: Start = JSON.parse(process.argv[2]!);
const host = await createHost({ id, listen: peers[id]!, directory, peers });
const store = await createStore(host, { log: createRaft, voters: Object.keys(peers) });
const objects = await createObjects(host, store, { counter, threeSteps }, { idleMs: 3_000 });

const wait = { timeoutMs: 60_000 };
const add = (name: string) => objects.get("counter", name, wait).add(1);
let calls = 0;
const works: Readonly<Record<Work, () => Promise<unknown>>> = {
  "many objects": () => add(`${id}-${calls++ % 333}`),
  "one object": () => add("hot"),
  async workflow() {
    const name = `${id}-${host.epoch}-${calls++}`;
    await objects.get("threeSteps", name, wait).start(0);
    const result = await runsOf(objects).result("threeSteps", name, wait);
    if (result !== 3) throw new Error(`a run ended with ${result}`);
  },
};

async function fill(count: number, durationMs: number): Promise<number> {
  const end = performance.now() + durationMs;
  let filled = 0;
  const caller = async (): Promise<void> => {
    while (filled < count && performance.now() < end) await add(`sleeper-${id}-${filled++}`);
  };
  await Promise.all(Array.from({ length: 128 }, caller));
  return filled;
}

function status(): Status {
  const { user, system } = process.cpuUsage();
  const isLeader = store.status().leader === id;
  return { isLeader, awake: objects.metrics().objects_awake!, processorMs: (user + system) / 1_000 };
}

serve<Order>(async (order) => {
  if (order.do === "load") return load(order.callers, order.durationMs, works[order.work]);
  if (order.do === "fill") return fill(order.count, order.durationMs);
  if (order.do === "status") return status();
  globalThis.gc!();
  return process.memoryUsage();
});
process.send!("ready");
