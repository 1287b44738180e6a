import {
  hasLeftShard,
  noteLeftShard,
  type ServedReplicas,
  type ServiceLog,
} from "@coterie/log-engine/internal";
import type { Host } from "@coterie/node-kit";
import type { Plan } from "./plan.ts";
import type { Logs } from "./shared-logs.ts";
import { type Report, showsRemoval } from "./survey.ts";

export interface LocalReplicasParts {
  readonly host: Host;
  readonly plan: Plan;
  readonly logs: Logs;
  readonly served: ServedReplicas;
  /** Whether this folder is in the service's list of founders. */
  readonly isFounder: boolean;
  readonly opened: (shard: number, log: ServiceLog) => void;
}

/** Opens and deletes the replicas of this node. */
export class LocalReplicas implements AsyncDisposable {
  readonly open: Map<number, ServiceLog> = new Map();
  readonly #parts: LocalReplicasParts;
  /** The latest opening or deletion of each shard. Never rejects. */
  readonly #latest: Map<number, Promise<unknown>> = new Map();
  #isClosed = false;

  constructor(parts: LocalReplicasParts) {
    this.#parts = parts;
  }

  /** Opens the stored replicas, and those whose shards may need this folder to begin. */
  async start(): Promise<void> {
    const { plan, logs } = this.#parts;
    const stored = new Set(logs.stored);
    const open = async (name: string, shard: number): Promise<void> => {
      if (stored.has(name) || (await this.#founds(shard))) await this.add(shard);
    };
    await Promise.all(plan.logs.map(open));
  }

  #isFirstVoter(shard: number): boolean {
    const { host, plan, isFounder } = this.#parts;
    return isFounder && plan.firstVoters[shard]!.includes(host.id);
  }

  async #founds(shard: number): Promise<boolean> {
    return (
      this.#isFirstVoter(shard) && !(await hasLeftShard(this.#parts.host, this.#parts.plan.logs[shard]!))
    );
  }

  #inTurn(shard: number, work: () => Promise<void>): Promise<void> {
    const done = (this.#latest.get(shard) ?? Promise.resolve()).then(() =>
      this.#isClosed ? undefined : work(),
    );
    this.#latest.set(
      shard,
      done.catch(() => {}),
    );
    return done;
  }

  /** Opens a replica, unless it is open. A new one waits until a leader adds it. */
  add(shard: number): Promise<void> {
    const { plan, logs, served, opened } = this.#parts;
    return this.#inTurn(shard, async () => {
      if (this.open.has(shard)) return;
      const name = plan.logs[shard]!;
      const voters = (await this.#founds(shard)) ? plan.firstVoters[shard]! : [];
      const log = await served.open(name, (stateMachine) => logs.open(name, { voters, stateMachine }));
      // A node may lose its folder and get its votes back without an operator.
      log.on("lost-disk", () => {});
      this.open.set(shard, log);
      opened(shard, log);
    });
  }

  /** Deletes a replica if the report shows that its removal is committed. Without a report, the whole node must have been removed. */
  delete(shard: number, report?: Report): Promise<void> {
    const { host, plan, served } = this.#parts;
    return this.#inTurn(shard, async () => {
      const [name, log] = [plan.logs[shard]!, this.open.get(shard)];
      if (log === undefined || (report && !showsRemoval(report, log))) return;
      this.open.delete(shard);
      served.forget(name);
      // From now on, it acknowledges nothing that a leader could rely on.
      await log.close();
      if (this.#isFirstVoter(shard)) await noteLeftShard(host, name);
      // The shard may have added this node again in the meantime.
      await log.destroy({ rejoins: true });
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#latest.values());
    await Promise.all(Array.from(this.open.values(), (log) => log.close()));
  }
}
