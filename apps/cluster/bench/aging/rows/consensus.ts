import type { Host } from "@coterie/host";
import { createPaxos, createSynod } from "@coterie/paxos";
import { createRaft } from "@coterie/raft";
import { stateMachine } from "@coterie/state-machine";
import type { Fixture } from "../fixture.ts";
import { type Row, row, three } from "../row.ts";

export const rows: Readonly<Record<string, Row>> = {
  ...logRows("raft", createRaft),
  ...logRows("paxos", createPaxos),
  "paxos.synod": row(2_400, async (fixture) => {
    const [host] = await fixture.hosts(["a"]);
    return async (at) => {
      await using synod = await createSynod(host, { name: `choice-${at}`, acceptors: ["a"] });
      await synod.propose(at);
    };
  }),
};

/** The calls alternate between three members, so that followers forward two thirds of them. */
function logRows(name: string, create: typeof createRaft | typeof createPaxos): Record<string, Row> {
  const members = async (fixture: Fixture) => {
    const counting = () =>
      stateMachine({
        initial: { total: 0 },
        apply: (state, add: number) => (state.total += add),
        query: (state, _: null) => state.total,
      });
    // With the default limits, a row would take ten times as long to pass them.
    // The heap is sampled over whole periods between snapshots, or the samples would show the log's growth.
    const options = { group: "aging", voters: three, snapshotEntries: 7_000, trailingEntries: 1_000 };
    const start = (host: Host) => create(host, { ...options, stateMachine: counting() });
    return Promise.all((await fixture.hosts(three)).map(start));
  };
  return {
    [`${name}.propose`]: row(42_000, async (fixture) => {
      const all = await members(fixture);
      return (at) => all[at % 3]!.propose(1);
    }),
    [`${name}.read`]: row(36_000, async (fixture) => {
      const all = await members(fixture);
      return (at) => all[at % 3]!.read(null);
    }),
    [`${name}.session.propose`]: row(42_000, async (fixture) => {
      const sessions = await Promise.all((await members(fixture)).map((member) => member.openSession()));
      return (at) => sessions[at % 3]!.propose(1);
    }),
    [`${name}.openSession`]: {
      calls: 11_000,
      limit: 4_000,
      async start(fixture) {
        const all = await members(fixture);
        return async (at) => (await all[at % 3]!.openSession()).close();
      },
    },
  };
}
