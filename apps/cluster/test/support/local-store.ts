import { Machine } from "@coterie/store/internal/face";
import type { Command, Entry, Outcome } from "../../src/gen/store.ts";
import {
  type Consistency,
  type NodeStatus,
  ReplicatedStore,
  type ReplicatedStoreParts,
} from "../../src/node/replicated-store.ts";
import { StoreMigration } from "../../src/store/migration.ts";

/** The state machine of a single node, without a log. */
function localParts(): ReplicatedStoreParts {
  const machine = new Machine();
  const migration = new StoreMigration(machine, machine);
  let index = 0;
  const keys = {
    migration,
    log: {
      propose: async (command: Command) => migration.apply(command, { index: ++index, time: index }),
    },
    store: {
      propose: async (command: Command) => migration.apply(command, { index: ++index, time: index }),
      read: async (query: Parameters<StoreMigration["query"]>[0]) => migration.query(query),
      metrics: () => ({}),
    },
    groups: [
      {
        name: "kv",
        get machine() {
          return migration.machine;
        },
      },
    ],
  };
  const metrics = () => ({ raft_elections_total: 2, transport_dropped_outbox_full: 3 });
  return { host: { metrics }, consensus: "raft", keys, mismatch: {} } as unknown as ReplicatedStoreParts;
}

/** A store in memory for tests of the HTTP API, which can simulate failures. */
export class LocalStore extends ReplicatedStore {
  readonly #parts: ReplicatedStoreParts;
  failure: Error | undefined;
  leader: string | undefined = "n1";
  isMember = true;
  caughtUp = true;
  /** The consistency of every read so far. */
  readonly reads: Consistency[] = [];

  constructor(parts: ReplicatedStoreParts = localParts()) {
    super(parts);
    this.#parts = parts;
  }

  override execute(command: Command): Promise<Outcome> {
    return this.failure ? Promise.reject(this.failure) : super.execute(command, {});
  }

  override read(key: string, consistency: Consistency): Promise<Entry | undefined> {
    this.reads.push(consistency);
    return this.failure ? Promise.reject(this.failure) : super.read(key, consistency, {});
  }

  override status(): NodeStatus {
    const indexes = { commitIndex: 5, appliedIndex: 5, lastIndex: 6 };
    const { leader, isMember } = this;
    const { isRestoring } = this.#parts.keys.migration;
    return { id: "n1", role: "leader", term: 3, leader, isMember, isRestoring, ...indexes };
  }

  override async whyNotReady() {
    return this.caughtUp ? undefined : "This node is still catching up.";
  }
}
