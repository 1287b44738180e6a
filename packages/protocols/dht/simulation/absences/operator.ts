import type { NodeId } from "@coterie/host";
import { Callers } from "./callers.ts";
import { Cluster, reader, type Settings, Violation } from "./cluster.ts";
import { allKeys } from "./keys.ts";

/** A scene returns false if it does not suit the table. */
export type Scene = (operator: Operator) => Promise<boolean>;

/** The steps that scenes share. Each scene begins and ends with a table whose replicas agree. */
export class Operator {
  readonly cluster: Cluster;
  readonly callers: Callers;
  /** The nodes that have left, the latest first. They keep their folders. */
  #former: readonly NodeId[] = [];

  constructor(settings: Settings) {
    this.cluster = new Cluster(settings);
    this.callers = new Callers(this.cluster);
  }

  /** The machines that are neither members nor absent. */
  spares(absent: readonly NodeId[] = []): readonly NodeId[] {
    const { world, listed } = this.cluster;
    const all = new Set([...this.#former, ...world.ids]);
    return [...all].filter((id) => ![...listed, ...absent, reader].includes(id));
  }

  some(ids: readonly NodeId[], count: number): readonly NodeId[] {
    const left = [...ids];
    return Array.from({ length: count }, () => left.splice(left.indexOf(this.callers.pick(left)), 1)).flat();
  }

  /** Crashes nodes. If `omits`, the others remove them from their members. */
  async lose(ids: readonly NodeId[], omits: boolean): Promise<void> {
    const { cluster } = this;
    cluster.crash(ids);
    if (!omits) return;
    await this.callers.standIns.begin(ids);
    const count = cluster.listed.length;
    await cluster.list(cluster.listed.filter((id) => !ids.includes(id)));
    cluster.isDegraded = ids.length >= cluster.majority || 2 * ids.length >= count;
    await (cluster.isDegraded ? cluster.rounds(1) : cluster.settle());
  }

  /** Starts nodes as members, and makes calls before their first round has ended. */
  async bringBack(ids: readonly NodeId[], isLate = false): Promise<void> {
    const { cluster, callers } = this;
    const wasOmitted = ids.some((id) => !cluster.listed.includes(id));
    if (wasOmitted) await cluster.list([...new Set([...cluster.listed, ...ids])]);
    await cluster.start(ids);
    // Before its first round, a slow node may keep a write that the others find too old, and merge later ones into it.
    const mayStop =
      isLate || (ids.includes("n1") && cluster.isClockSlow && cluster.settings.kind === "merge");
    cluster.isDegraded ||= mayStop;
    await callers.call(["get", "get", "get", "put", "delete"], callers.happens() ? { at: ids } : {});
    await this.recover(mayStop ? ids : []);
  }

  async join(absent: readonly NodeId[] = []): Promise<void> {
    const { cluster } = this;
    const id = this.spares(absent)[0]!;
    await cluster.list([...cluster.listed, id]);
    await cluster.start([id]);
    await cluster.settle();
  }

  async leave(id: NodeId): Promise<void> {
    const { cluster } = this;
    cluster.note(`${id} leaves`);
    await cluster.world.call(id, ({ table }) => table?.leave({ timeoutMs: 20_000 }));
    cluster.crash([id]);
    this.#former = [id, ...this.#former];
    await cluster.list(cluster.listed.filter((one) => one !== id));
    await cluster.settle();
  }

  /**
   * Restarts the stopped nodes with `discard`, and reads all keys. Only `suspects` may have stopped. Unless the table discards by
   * itself, each acknowledged value must still be in a folder before that.
   */
  async recover(suspects: readonly NodeId[] = []): Promise<void> {
    const { cluster, callers } = this;
    callers.standIns.end();
    const stops = cluster.settings.whenAwayTooLong === "stop";
    for (let isFirst = true; ; isFirst = false) {
      await cluster.settle();
      if (suspects.length > 0) await cluster.rounds(1);
      const stopped = await cluster.stopped();
      for (const [id, key] of stopped)
        if (!stops || !suspects.includes(id)) throw callers.violation("stop", key, `has stopped ${id}.`);
      if (stops && isFirst && suspects.length > 0) await this.#checkFolders();
      if (stopped.size === 0) break;
      await callers.read();
      for (const id of stopped.keys()) await this.#discard(id);
    }
    callers.ledger.writeOff(callers.next);
    cluster.isDegraded = false;
    await callers.read({ keys: allKeys.filter((key) => callers.ledger.of(key).length > 0) });
  }

  async #checkFolders(): Promise<void> {
    const { cluster, callers } = this;
    const items: number[] = [];
    for (const id of cluster.listed) items.push(...(await cluster.itemsOf(id)));
    const erased = callers.ledger.kept(cluster.nowMs).find(({ number }) => !items.includes(number));
    if (erased) throw callers.violation("erased", erased.key, `has ${erased.number} in no folder.`);
  }

  async #discard(id: NodeId): Promise<void> {
    const { cluster } = this;
    cluster.stage.except("stopped");
    cluster.note(`${id} has stopped`);
    cluster.crash([id]);
    await cluster.start([id]);
    if (cluster.world.node(id)!.table) throw new Violation("stop", `${id} opens its folder after a stop.`);
    cluster.crash([id]);
    cluster.discarding.add(id);
    await cluster.start([id]);
    if (!cluster.world.node(id)!.table) throw new Violation("stop", `${id} cannot start with "discard".`);
  }
}
