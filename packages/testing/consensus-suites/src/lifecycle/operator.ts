import type { NodeId } from "@coterie/ports";
import { pick, type Settings, type Stage } from "@coterie/simulation";
import type { RegistersHandle } from "../calls.ts";

export const founder = "n1";
const roundMs = 250;
const addTimeoutMs = 3_000;

/** Grows a group, and replaces disks. It waits only for readiness, and gives no node its vote back. */
export class Operator {
  /** The nodes that get a new disk. Each waits until the group is whole, since two lost disks may stop it. */
  readonly newDisks: NodeId[] = [];
  /** The last error of `addVoter`. */
  lastError: unknown;
  readonly #stage: Stage<RegistersHandle>;
  /** The nodes that have become voters. */
  readonly #added: Set<NodeId>;
  readonly #addsUntil = new Map<NodeId, number>();
  readonly #founders: readonly NodeId[];

  constructor(stage: Stage<RegistersHandle>, { founders, growsAtMs }: Settings) {
    const { world } = stage;
    this.#stage = stage;
    this.#founders = founders === "all" ? world.ids : [founder];
    this.#added = new Set(this.#founders);
    const random = world.random.fork("operator");
    const round = (): void => {
      if (this.newDisks.length > 0 && this.isWhole) this.#replaceDisk(this.newDisks.shift()!);
      for (const id of world.ids) this.#admit(id, pick(random, world.ids));
      world.at(world.now + roundMs, round);
    };
    world.at(Number(growsAtMs), round);
  }

  /** The option `voters` of a node. */
  votersOf(id: NodeId): readonly NodeId[] {
    return this.#founders.includes(id) ? this.#founders : [];
  }

  /** Whether all nodes run, and agree that they all vote. */
  get isWhole(): boolean {
    const { world } = this.#stage;
    if (!world.ids.every((id) => this.#isVoter(id, id))) return false;
    const all = world.ids.map((id) => world.node(id)!.status());
    const latest = Math.max(1, ...all.map(({ membersIndex }) => membersIndex));
    return all.every(({ appliedIndex, lostDiskSeenBy }) => appliedIndex >= latest && !lostDiskSeenBy);
  }

  #isVoter(id: NodeId, seenBy: NodeId): boolean {
    return this.#stage.world.node(seenBy)?.status().voters.includes(id) === true;
  }

  #replaceDisk(id: NodeId): void {
    const { world } = this.#stage;
    this.#stage.count("wipe");
    // All nodes vote, even if the answer to a call was lost.
    for (const each of world.ids) this.#added.add(each);
    world.crash(id);
    world.wipe(id);
    world.start(id);
  }

  #admit(id: NodeId, through: NodeId): void {
    const { world } = this.#stage;
    if (this.#added.has(id) || !world.node(id) || !this.#isVoter(through, through)) return;
    if (world.now < (this.#addsUntil.get(id) ?? 0)) return;
    this.#addsUntil.set(id, world.now + addTimeoutMs);
    world.trace?.add({ what: "note", node: through, text: `${through} calls addVoter("${id}")` });
    world.on(through, (member) => {
      member.addVoter(id, undefined, { timeoutMs: addTimeoutMs }).then(
        () => this.#added.add(id),
        (error: unknown) => {
          this.lastError = error;
        },
      );
    });
  }
}
