import type { Placement } from "@coterie/hashing";
import { guarded } from "@coterie/node-kit";
import { chooseOptions, type OptionTable, refuseAsync, syncResult } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import { OptionError } from "../../errors.ts";
import type { FollowOptions, Member } from "./membership.ts";

const followTable: OptionTable<FollowOptions> = {
  includeFailed: { default: false },
  nodeOf: { default: () => ({}), is: [(value) => typeof value === "function", "be a function"] },
};

/** Whether a member counts for `ready` and `follow`. */
export function counts({ state }: Member, includeFailed: boolean): boolean {
  return state !== "left" && (includeFailed || state !== "failed");
}

/** Keeps the nodes of a placement equal to the members. */
export class PlacementFollower {
  readonly #placement: Placement;
  readonly #options: Required<FollowOptions>;
  /** The weight and zone with which each member was added. A placement cannot change them in place. */
  readonly #added = new Map<NodeId, string>();

  constructor(placement: Placement, options: FollowOptions, members: readonly Member[]) {
    if (typeof placement?.owners !== "function")
      throw new OptionError("follow takes a placement of @coterie/hashing, such as new HashRing()");
    this.#placement = placement;
    this.#options = chooseOptions("follow", options, followTable, OptionError);
    refuseAsync("nodeOf", this.#options.nodeOf, OptionError);
    for (const { id } of placement.nodes().toReversed()) placement.remove(id);
    for (const member of members) this.update(member.id, member);
  }

  /** `member` is undefined if it was forgotten. */
  update(id: NodeId, member: Member | undefined): void {
    const { includeFailed, nodeOf } = this.#options;
    // Metadata comes from the network, so an invalid weight must not stop this node.
    guarded(`Placing the member "${id}"`, () => {
      const before = this.#added.get(id);
      this.#added.delete(id);
      try {
        if (member === undefined || !counts(member, includeFailed)) return;
        const node = syncResult("nodeOf", nodeOf(member), OptionError);
        if (typeof node === "number" || typeof node === "string")
          throw new OptionError(`nodeOf must return { weight, zone }, not a ${typeof node}.`);
        const { weight, zone } = node;
        const now = `${weight}/${zone}`;
        if (now !== before) this.#remove(id);
        if (!this.#placement.has(id)) this.#placement.add({ id, weight, zone });
        this.#added.set(id, now);
      } finally {
        if (!this.#added.has(id)) this.#remove(id);
      }
    });
  }

  #remove(id: NodeId): void {
    if (this.#placement.has(id)) this.#placement.remove(id);
  }
}
