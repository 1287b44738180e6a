import { type CoordinatorOptions, createCoordinator, keyValueSession, openKeyValues } from "@coterie/commit";
import type { Host } from "@coterie/host";
import type { Fixture } from "../fixture.ts";
import type { Call } from "../measure.ts";
import { type Row, row, three, two } from "../row.ts";

export const rows: Readonly<Record<string, Row>> = {
  "commit.local": row(12_000, (fixture) => transactions(fixture, ["a"], {})),
  "commit.twoPhase": row(6_000, (fixture) => transactions(fixture, two, {})),
  "commit.threePhase": row(4_800, (fixture) => transactions(fixture, three, { termination: "quorum" })),
  "commit.paxos": row(4_800, (fixture) =>
    transactions(fixture, three, { termination: "paxos", acceptors: three }),
  ),
};

/** Each transaction has an idempotency key, and writes and deletes a new key on each node. */
async function transactions(
  fixture: Fixture,
  ids: readonly string[],
  options: Omit<CoordinatorOptions, "participants">,
): Promise<Call> {
  const start = async (host: Host) => {
    const participants = [await openKeyValues(host, { name: "store" })];
    return createCoordinator(host, { participants, keysMax: 1_000, ...options });
  };
  const [coordinator] = await Promise.all((await fixture.hosts(ids)).map(start));
  return async (at) => {
    const outcome = await coordinator!.transaction(
      async (tx) => {
        for (const node of ids) {
          const store = tx.on({ node, name: "store", session: keyValueSession });
          await store.put(`key ${at}`, at);
          await store.delete(`key ${at}`);
        }
      },
      { key: `order ${at}` },
    );
    if (outcome.status !== "committed")
      throw Object.assign(new Error(outcome.status), { code: outcome.status });
  };
}
