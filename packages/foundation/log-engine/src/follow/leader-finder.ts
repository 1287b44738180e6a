import type { NodeId } from "@coterie/ports";

/** The number of commands through another member before the leader is tried. Doubles with each try, up to the maximum. */
const commandsMin = 16;
const commandsMax = 4_096;

/**
 * Decides when a node that writes moves to the leader, which saves each of its commands two network hops. A node that only reads
 * stays with its member, so that all members share this work.
 */
export class LeaderFinder {
  readonly #canServe: (leader: NodeId) => Promise<boolean>;
  #commands = 0;
  #commandsWanted = commandsMin;
  #isTrying = false;
  #found: NodeId | undefined;

  /** `canServe`: whether this node reaches the leader, and can go on there without a new copy of the state. Never rejects. */
  constructor(canServe: (leader: NodeId) => Promise<boolean>) {
    this.#canServe = canServe;
  }

  /** Called when `member` has answered a command, with the leader that it knows, or an empty string. */
  answered(member: NodeId, leader: string): void {
    if (leader === member) {
      this.#commands = 0;
      this.#commandsWanted = commandsMin;
    } else if (leader !== "" && !this.#isTrying && ++this.#commands >= this.#commandsWanted)
      void this.#try(leader);
  }

  async #try(leader: NodeId): Promise<void> {
    this.#commands = 0;
    this.#commandsWanted = Math.min(2 * this.#commandsWanted, commandsMax);
    this.#isTrying = true;
    if (await this.#canServe(leader)) this.#found = leader;
    this.#isTrying = false;
  }

  /** Returns the leader to move to, once. */
  take(): NodeId | undefined {
    const found = this.#found;
    this.#found = undefined;
    return found;
  }
}
