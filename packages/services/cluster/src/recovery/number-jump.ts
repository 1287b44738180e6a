import { errorText, type Host, StoppedError, sleep, withoutContext } from "@coterie/node-kit";
import type { Group } from "@coterie/service-kit/internal/node";
import { firstRevisionAt } from "../backup/ownership/policy.ts";
import type { RecordLog } from "../core/record.ts";
import { groupsOf } from "../core/shard-nodes.ts";
import type { ServiceDescription } from "../services/description.ts";

export interface JumpParts {
  readonly host: Host;
  readonly record: RecordLog;
  readonly groups: ReadonlyMap<string, Group>;
}

const retryMs = 50;
const patienceMs = 10_000;

/**
 * After a restore or a recovery, moves the job ids, revisions and fencing tokens beyond all lost ones. The cluster's record lists
 * the groups that have jumped. So a service that the backup lacks jumps too, whenever and wherever it is first opened.
 */
export class NumberJump implements Disposable {
  readonly #parts: JumpParts;
  readonly #closed: AbortController = new AbortController();
  readonly #jumps: Map<ServiceDescription, Promise<void>> = new Map();

  constructor(parts: JumpParts) {
    this.#parts = parts;
  }

  /** Resolves once an open service may hand out numbers. Throws `StoppedError`. */
  complete(service: ServiceDescription): Promise<void> {
    const jump = this.#jumps.get(service) ?? withoutContext(() => this.#jump(service));
    this.#jumps.set(service, jump);
    return jump;
  }

  async #jump({ name: service, replication }: ServiceDescription): Promise<void> {
    const commandOf = replication?.jump;
    if (commandOf === undefined) return;
    const { host, record, groups } = this.#parts;
    const { signal } = this.#closed;
    let warnAt = host.clock.now() + patienceMs;
    for (let problem = "The nodes that hold its shards have not answered."; ;) {
      const { jump, sharding } = await record.read(null, { consistency: "stale" });
      const left = jump ? groupsOf([service], sharding).filter((name) => !jump.done.includes(name)) : [];
      if (jump === undefined || left.length === 0) return;
      const held = left.filter((name) => groups.has(name));
      const jumpIn = async (group: string): Promise<void> => {
        await (groups.get(group) as RecordLog).propose(commandOf(jump.to) as never, { signal });
        await record.propose({ type: "jumped", group }, { signal });
      };
      try {
        await Promise.all(held.map(jumpIn));
        if (held.length === left.length) return;
      } catch (error) {
        problem = errorText(error);
      }
      await sleep(host.clock, retryMs, signal);
      if (host.clock.now() < warnAt) continue;
      warnAt = Number.POSITIVE_INFINITY;
      host.warn(
        `The service ${service} opens for the first time since a restore or a recovery, and waits for its members. ${problem}`,
      );
    }
  }

  [Symbol.dispose](): void {
    this.#closed.abort(new StoppedError("The node was closed."));
  }
}

/** Writes into the record that all folders are copies, which may lack writes. A member knows that once the group has a leader. */
export async function noteAdoption(host: Host, record: RecordLog, signal: AbortSignal): Promise<void> {
  const { continuesFromCopy, historyId } = record.inspect();
  if (!host.restoredAt || !continuesFromCopy) return;
  const { jump } = await record.read(null, { consistency: "stale" });
  const to = Math.max(firstRevisionAt(host.clock.wall()), jump?.to ?? 0);
  await record.propose({ type: "jump", to, history: String(historyId) }, { signal, timeoutMs: 2 ** 30 });
}
