// count-collections.ts FOLDER with|without: prints the number of full garbage collections during 2,000 commands of 64 KiB.
import { constants } from "node:perf_hooks";
import { createHost, withHost } from "@coterie/host";
import { bytes, stateMachine } from "@coterie/state-machine";
import { createRaft } from "../../src/index.ts";

const [directory, credit] = process.argv.slice(2);
await using host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory });
await using raft = await createRaft(
  credit === "with" ? host : withHost(host, { noteLargeBuffers: undefined }),
  {
    group: "g",
    voters: ["a"],
    stateMachine: stateMachine({ initial: { count: 0 }, commands: bytes, apply: (state) => ++state.count }),
    timeoutMs: 120_000,
  },
);

async function write(count: number): Promise<void> {
  for (let i = 0; i < count; i += 4)
    await Promise.all(Array.from({ length: 4 }, () => raft.propose(new Uint8Array(65_536))));
}

// V8 starts with a generous limit, which its first collections lower.
await write(1_000);
let collections = 0;
new PerformanceObserver((list) => {
  for (const { detail } of list.getEntries())
    if (detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR) collections++;
}).observe({ type: "gc" });
await write(2_000);
console.log(collections);
