import type { Suite } from "@coterie/simulation";
import { createDht, type Dht } from "../src/index.ts";
import { suite as fixed } from "./dht.suite.ts";
import { type Call, judge } from "./registers.ts";
import { tombstoneOptions, tombstoneSettings, withTombstones } from "./tombstones.ts";

const [beginMs, endMs] = [7_000, 17_000];
/** For this long after the members change, a read may return an older value. */
const changeMs = 1_000;

/** The members fall into two sides that consider each other dead: `npm run simulate -- dht-outages`. */
export const suite: Suite<Dht<number>, Call> = {
  ...fixed,
  name: "dht-outages",
  nodes: [6, 7, 9],
  settings: { side: [2, 3, 4], ...tombstoneSettings },
  faults: ["duplicate", "reorder"],
  async node(host, nodes, { side, ...settings }) {
    const startedAt = host.clock.now();
    const isFirst = (id: string): boolean => nodes.indexOf(id) < Number(side);
    const near = nodes.filter((id) => isFirst(id) === isFirst(host.id));
    const members = (): readonly string[] => {
      const ageMs = host.clock.now() - startedAt;
      return ageMs >= beginMs && ageMs < endMs ? near : nodes;
    };
    const options = { members, repairIntervalMs: 2_000, ...tombstoneOptions(settings) };
    return withTombstones(await createDht<number>(host, options), host, settings);
  },
  callTimeoutMs: 500,
  workload: {
    ...fixed.workload,
    draw: (random, about) => ({ ...fixed.workload.draw(random, about), key: `k${random.between(1, 12)}` }),
    judge: (history) =>
      judge(
        history.filter(
          ({ input, invokedAt, completedAt = invokedAt }) =>
            input.op !== "get" ||
            [beginMs, endMs].every((at) => completedAt < at || invokedAt > at + changeMs),
        ),
      ),
  },
};
