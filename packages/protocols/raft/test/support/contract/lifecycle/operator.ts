import type { NodeId } from "@coterie/host";
import { pick, type Settings, type Stage } from "@coterie/simulation";
import type { RegistersHandle } from "../calls.ts";

export const founder = "n1";
const roundMs = 250;
const addTimeoutMs = 3_000;

/** Grows a group, replaces disks, and readmits their nodes, as the manual says. */
export class Operator {
  /** The nodes that get a new disk. Each waits until the group is whole, since two lost disks may lose data. */
  readonly newDisks: NodeId[] = [];
  /** The last error of `addVoter`. */
  lastError: unknown;
  readonly #stage: Stage<RegistersHandle>;
  readonly #addsUntil = new Map<NodeId, number>();
  #founders: readonly NodeId[];
  /** Set while a sole founder runs with its old options on a new disk. It cannot know that its group exists. */
  #secondGroup: { hasWritten: boolean } | undefined;

  constructor(stage: Stage<RegistersHandle>, { founders, growsAtMs }: Settings) {
    const { world } = stage;
    this.#stage = stage;
    this.#founders = founders === "all" ? world.ids : [founder];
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

  isInSecondGroup(id: NodeId): boolean {
    return id === founder && this.#secondGroup !== undefined;
  }

  /** Whether all nodes run, and agree that they all vote. */
  get isWhole(): boolean {
    const { world } = this.#stage;
    if (!world.ids.every((id) => this.#votes(id))) return false;
    const members = world.ids.map((id) => world.node(id)!);
    const latest = Math.max(1, ...members.map((member) => member.status().membersIndex));
    return members.every(
      (member) => member.status().appliedIndex >= latest && !member.inspect().isUnconfirmed,
    );
  }

  onWritten(id: NodeId): void {
    if (this.isInSecondGroup(id)) this.#secondGroup!.hasWritten = true;
  }

  /** A founder with a new disk may join its old group only while it has no history of its own. */
  checkFounder(): void {
    const status = this.#secondGroup && this.#stage.world.node(founder)?.status();
    if (status === undefined || status.voters.every((id) => id === founder)) return;
    if (this.#secondGroup!.hasWritten)
      this.#stage.violate(
        "merged histories",
        `${founder} has acknowledged a write alone, and then joined its old group`,
      );
    this.#secondGroup = undefined;
  }

  /** Follows the advice of `FirstMembersError`. */
  onRefused(id: NodeId, error: unknown): void {
    if (!this.isInSecondGroup(id))
      return this.#stage.violate("node failed", `${id} of the real group: ${error}`);
    this.#founders = [];
    this.#secondGroup = undefined;
    this.#replaceDisk(id);
  }

  #votes(id: NodeId): boolean {
    const status = this.#stage.world.node(id)?.status();
    return !this.isInSecondGroup(id) && status?.voters.includes(id) === true && !status.lostDiskSeenBy;
  }

  #replaceDisk(id: NodeId): void {
    const { world } = this.#stage;
    this.#stage.count("wipe");
    world.crash(id);
    world.wipe(id);
    if (this.votersOf(id).length === 1) this.#secondGroup = { hasWritten: false };
    world.start(id);
  }

  #admit(id: NodeId, through: NodeId): void {
    const { world } = this.#stage;
    if (!world.node(id) || this.#votes(id) || this.isInSecondGroup(id) || !this.#votes(through)) return;
    if (world.now < (this.#addsUntil.get(id) ?? 0)) return;
    this.#addsUntil.set(id, world.now + addTimeoutMs);
    world.trace?.add({ what: "note", node: through, text: `${through} calls addVoter("${id}")` });
    world.on(through, (member) => {
      member.addVoter(id, undefined, { timeoutMs: addTimeoutMs }).catch((error: unknown) => {
        this.lastError = error;
      });
    });
  }
}
