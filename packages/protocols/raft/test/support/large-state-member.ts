// A process of `large-state.trial.ts`: one member with default settings, which does what its parent asks.
import { monitorEventLoopDelay } from "node:perf_hooks";
import { createHost } from "@coterie/host";
import { stateMachine } from "@coterie/state-machine";
import { createRaft } from "../../src/index.ts";

const { voters, ...options } = JSON.parse(process.argv[2]);
const delays = monitorEventLoopDelay();
delays.enable();
const host = await createHost(options);
const raft = await createRaft(host, {
  group: "notes",
  voters,
  stateMachine: stateMachine({
    initial: { byId: new Map() },
    apply({ byId }, { from, to }) {
      // Each takes about 500 bytes in a snapshot.
      for (let id = from; id < to; id++)
        byId.set(id, { body: Buffer.alloc(460, `note ${id} `).toString(), tags: [`tag ${id % 100}`, id] });
    },
    query: ({ byId }, id) => [byId.size, byId.get(id)?.tags[1]],
  }),
});

const calls = {
  report() {
    const { term, leader } = raft.status();
    const peakMb = Math.round(process.resourceUsage().maxRSS / 1_024);
    const stallMs = Math.round(delays.max / 1e6);
    delays.reset();
    return { term, leader, peakMb, stallMs };
  },
};
process.on("disconnect", () => process.exit());
process.on("message", async ({ id, name, args }) => {
  try {
    process.send({ id, value: await (calls[name]?.() ?? raft[name](...args)) });
  } catch (error) {
    process.send({ id, error: error.stack });
  }
});
process.send({ id: 0 });
