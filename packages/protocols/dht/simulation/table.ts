import type { NodeId } from "@coterie/host";
import { World, type WorldOptions } from "@coterie/simulation";
import type { Dht } from "../src/index.ts";
import { geometries, type TableOptions } from "./geometries.ts";

export interface TableWorldOptions extends TableOptions {
  readonly geometry?: keyof typeof geometries;
  readonly seed: number;
  /** All nodes that will ever exist. */
  readonly nodes: number;
  /** Number of members at first. */
  readonly first: number;
  readonly network?: WorldOptions<Dht<unknown>>["network"];
  readonly disk?: WorldOptions<Dht<unknown>>["disk"];
}

/**
 * A table in a simulated world whose members change. If all members are known, each node learns of a change after a different
 * delay. Nodes that are not members run too.
 */
export class Table {
  readonly world: World<Dht<unknown>>;
  readonly members: NodeId[];
  readonly #views = new Map<NodeId, readonly NodeId[]>();

  constructor({ seed, nodes, first, network, disk, geometry = "members", ...options }: TableWorldOptions) {
    this.world = new World<Dht<unknown>>({
      seed,
      nodes,
      start: (host, ids) =>
        geometries[geometry](
          host,
          ids,
          { repairIntervalMs: 2_000, ...options },
          () => this.#views.get(host.id) ?? this.members,
        ),
      ...(network && { network }),
      ...(disk && { disk }),
    });
    this.members = this.world.ids.slice(0, first);
    if (geometry !== "members") for (const id of this.world.ids.slice(first)) this.world.crash(id);
  }

  join(id: NodeId, withinMs = 1_000): void {
    if (!this.world.node(id)) this.world.start(id);
    this.#change((members) => [...members, id], withinMs, id);
  }

  /** Other nodes detect its failure within that time. */
  fail(id: NodeId, withinMs = 1_000): void {
    this.world.crash(id);
    this.#change((members) => members.filter((one) => one !== id), withinMs);
  }

  /** It keeps running, but stores nothing. */
  remove(id: NodeId, withinMs = 1_000): void {
    this.#change((members) => members.filter((one) => one !== id), withinMs);
  }

  /** Partitions the members in two groups that consider each other dead. Returns a function that heals the partition. */
  part(one: readonly NodeId[], other: readonly NodeId[]): () => void {
    const heal = this.world.partition(one, other);
    for (const group of [one, other]) for (const id of group) this.#views.set(id, group);
    return () => {
      heal();
      this.#views.clear();
    };
  }

  /** Each node learns of the change after its own delay; a new member knows at once. */
  #change(change: (members: readonly NodeId[]) => readonly NodeId[], withinMs: number, knows?: NodeId): void {
    const { world } = this;
    world.ids.forEach((id, i) => {
      const before = this.#views.get(id) ?? [...this.members];
      this.#views.set(id, before);
      const tell = (): void => void this.#views.set(id, change(this.#views.get(id)!));
      if (id === knows) tell();
      else world.at(world.now + ((i * 7919) % 100) * (withinMs / 100), tell);
    });
    this.members.splice(0, this.members.length, ...change(this.members));
  }

  /** Calls a node and returns the result, or the code of an error. */
  async ask<Answer>(
    id: NodeId,
    call: (node: Dht<unknown>) => Promise<Answer>,
    withinMs = 20_000,
  ): Promise<Answer> {
    let outcome: { readonly answer: Answer } | { readonly error: unknown } | undefined;
    this.world.on(id, (node) => {
      call(node).then(
        (answer) => (outcome = { answer }),
        (error) => (outcome = { error }),
      );
    });
    await this.world.until(() => outcome !== undefined, withinMs);
    if (outcome === undefined) throw new Error(`${id} has not answered within ${withinMs} ms`);
    if ("error" in outcome) throw outcome.error;
    return outcome.answer;
  }
}
