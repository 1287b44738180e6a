import { type CoordinatorOptions, createCoordinator, keyValueSession, openKeyValues } from "@coterie/commit";
import type { Host } from "@coterie/host";
import type { Fixture } from "../fixture.ts";
import type { Call } from "../measure.ts";
import { type Row, three, two } from "../row.ts";

type Options = Omit<CoordinatorOptions, "participants">;

/** Nodes remember the outcomes of 16,384 transactions. */
const commitRow = (ids: readonly string[], options: Options = {}): Row => ({
  calls: 24_000,
  limit: 17_000,
  start: (fixture) => transactions(fixture, ids, options),
});

export const rows: Readonly<Record<string, Row>> = {
  "commit.local": commitRow(["a"]),
  "commit.twoPhase": commitRow(two),
  "commit.threePhase": commitRow(three, { termination: "quorum" }),
  "commit.paxos": commitRow(two, { termination: "paxos", acceptors: ["b"] }),
};

/** Each transaction has an idempotency key, and deletes a new key on each node. */
async function transactions(fixture: Fixture, ids: readonly string[], options: Options): Promise<Call> {
  const start = async (host: Host) => {
    const participants = [await openKeyValues(host, { name: "store" })];
    return createCoordinator(host, { participants, keysMax: 1_000, ...options });
  };
  const [coordinator] = await Promise.all((await fixture.hosts(ids)).map(start));
  return async (at) => {
    const outcome = await coordinator!.transaction(
      async (tx) => {
        for (const node of ids)
          await tx.on({ node, name: "store", session: keyValueSession }).delete(`key ${at}`);
      },
      // On a busy machine, a burst takes longer than the default timeout, and all of it would abort.
      { key: `order ${at}`, timeoutMs: 120_000 },
    );
    if (outcome.status !== "committed")
      throw Object.assign(new Error(outcome.status), { code: outcome.status });
  };
}
