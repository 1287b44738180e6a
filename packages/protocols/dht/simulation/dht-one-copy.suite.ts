import type { NodeId } from "@coterie/host";
import type { Operation, Stage, Suite } from "@coterie/simulation";
import { createDht, type Dht, type Found, TooFewHoldersError } from "../src/index.ts";
import { tombstoneOptions, tombstoneSettings } from "./tombstones.ts";

type Items = readonly number[];

/** Adds an item to a key, or deletes the key. `pick` selects the node, and the earlier read on which the write builds. */
interface Call {
  readonly op: "add" | "delete";
  readonly key: string;
  readonly pick: number;
}

const keys = Array.from({ length: 8 }, (_, i) => `k${i}`);
const union = (...all: Items[]): Items => [...new Set(all.flat())].sort((a, b) => a - b);
const keepDeletedMs = 8_000;
const phases = 5;

/**
 * A table with one copy loses a node twice, and gets it back: `npm run simulate -- dht-one-copy`. Only keys of the lost node
 * may be unavailable, and each addition must be readable. In the end, each key must have exactly the items that were not deleted.
 */
export const suite: Suite<Dht<Items>, Call> = {
  name: "dht-one-copy",
  nodes: [2, 3, 4],
  settings: {
    kind: ["siblings", "merge"],
    outageMs: [0, 1.5 * keepDeletedMs],
    restartsWriter: [false, true],
    ...tombstoneSettings,
  },
  faults: ["duplicate", "reorder"],
  calls: 100,
  node: (host, members) => createDht(host, { members }),
  workload: {
    draw: (random) => ({
      op: random.between(0, 5) === 0 ? "delete" : "add",
      key: keys[random.between(0, keys.length - 1)]!,
      pick: random.between(0, 999),
    }),
    perform: () => undefined,
  },
  script({ settings = {}, steps }) {
    const siblings = settings.kind === "siblings";
    const calls = steps.flatMap((step) => ("call" in step ? [step.call as Call] : []));
    const history: Operation<Call>[] = [];
    const expected = new Map<string, Items>(keys.map((key) => [key, []]));
    const reads = new Map<string, Found<Items>[]>(keys.map((key) => [key, []]));
    const owners = new Map<string, NodeId>();
    let lost: NodeId | undefined;

    /** Returns whether the call was made. */
    async function perform(table: Dht<Items>, { op, key, pick }: Call, item: number): Promise<boolean> {
      const earlier = reads.get(key)!;
      if (lost && owners.get(key) === lost) {
        // A failed deletion may take effect later, but a put fails before it has written anything.
        const error = await table.put(key, [item], { timeoutMs: 500 }).catch((thrown: unknown) => thrown);
        if (error instanceof TooFewHoldersError && !error.mayCommit) return false;
        throw new Error(`A put of ${key} was not refused, although its holder is lost.`);
      }
      if (op === "delete") {
        await table.delete(key);
        expected.set(key, []);
        reads.set(key, []);
        return true;
      }
      const { values = [], seen = "" } = earlier.at(-1 - (pick % 3)) ?? {};
      await (siblings ? table.put(key, union(...values, [item]), { seen }) : table.put(key, [item]));
      expected.set(key, [...expected.get(key)!, item]);
      earlier.push(await table.get(key));
      return true;
    }

    async function makeCall({ world, violate }: Stage<Dht<Items>>, input: Call): Promise<void> {
      const [item, invokedAt] = [history.length, world.now];
      const process = input.pick < 700 ? world.ids[0]! : world.ids.findLast((id) => id !== lost)!;
      const isDone = await world.call(process, (table) => perform(table, input, item));
      if (isDone) history.push({ process, input, invokedAt, completedAt: world.now, outcome: "ok" });
      if (isDone && input.op === "add" && !reads.get(input.key)!.at(-1)!.values.flat().includes(item))
        violate("history", `${item} cannot be read from ${input.key}`);
    }

    async function audit({ world, violate }: Stage<Dht<Items>>): Promise<void> {
      for (const [key, items] of expected) {
        const found = union(...(await world.call(world.ids[0]!, (table) => table.get(key))).values);
        if (found.join() !== items.join()) violate("history", `${key} has [${found}] instead of [${items}]`);
      }
    }

    async function runPhase(stage: Stage<Dht<Items>>, phase: number): Promise<void> {
      const { world } = stage;
      if (lost) world.start(lost);
      lost = phase % 2 === 1 ? world.ids.at(-1) : undefined;
      if (lost) {
        world.crash(lost);
        stage.count("crash");
      }
      if (settings.restartsWriter && phase === 3) {
        world.crash(world.ids[0]!);
        world.start(world.ids[0]!);
      }
      await world.runFor(5_000);
      if (phase === 0)
        for (const key of keys)
          owners.set(key, (await world.call(world.ids[0]!, (table) => table.owners(key)))[0]!);
      if (!lost) await audit(stage);
      for (const call of calls.filter((_, i) => i % phases === phase)) await makeCall(stage, call);
      await (lost ? world.runFor(Number(settings.outageMs)) : audit(stage));
    }

    return {
      machines: [],
      history,
      world: {
        start: (host, nodes) =>
          createDht<Items>(host, {
            members: () => nodes.filter((id) => id !== lost),
            copies: 1,
            keepDeletedMs,
            ...tombstoneOptions(settings, siblings ? 4_096 : 2_000),
            repairIntervalMs: 2_000,
            ...(siblings ? { siblings } : { merge: union }),
          }),
      },
      async run(stage) {
        try {
          for (let phase = 0; phase < phases && !stage.stop(); phase++) await runPhase(stage, phase);
        } catch (error) {
          if (!(error instanceof TooFewHoldersError)) throw error;
          stage.violate("liveness", error.message);
        }
      },
    };
  },
};
