import type { NodeId, Random } from "@coterie/host";
import type { Members } from "@coterie/log-engine";
import { pick, shuffle, type World } from "@coterie/simulation";

export type DiskCopy = ReturnType<World<unknown>["backUp"]>;

/** A cold backup of one member's folder. */
export interface FolderCopy {
  readonly id: NodeId;
  readonly disk: DiskCopy;
  /** The last configuration in the folder. */
  readonly members: Members;
  readonly takenAt: number;
}

/** The backups of single folders, of any age. Each holds a prefix of the current history. */
export class FolderCopies {
  #copies: FolderCopy[] = [];

  add(copy: FolderCopy): void {
    this.#copies.push(copy);
  }

  discard(isObsolete: (copy: FolderCopy) => boolean): void {
    this.#copies = this.#copies.filter((copy) => !isObsolete(copy));
  }

  /** Draws one copy each for fewer than half of the voters, and for some learners. */
  drawMinority(random: Random, members: Members): FolderCopy[] {
    const draw = (ids: readonly NodeId[], max: number): FolderCopy[] => {
      // A voter that was removed since its backup must stay stopped, even if it is a learner now.
      const usable = this.#copies.filter(
        ({ id, members: then }) => ids.includes(id) && (members.isVoter(id) || !then.isVoter(id)),
      );
      const copies = shuffle(random, usable);
      // The copies with the fewest voters are the most likely to continue without the others.
      const size = ({ id, members: then }: FolderCopy): number =>
        then.isVoter(id) ? then.voters.length : members.voters.length;
      if (random.float() < 0.5) copies.sort((one, other) => size(one) - size(other));
      return copies.filter(({ id }, i) => copies.findIndex((first) => first.id === id) === i).slice(0, max);
    };
    const minority = (members.voters.length - 1) >> 1;
    return [
      ...draw(members.voters, pick(random, [Math.min(1, minority), minority, minority])),
      ...draw(members.learners, pick(random, [0, 0, 0, 1])),
    ];
  }
}
