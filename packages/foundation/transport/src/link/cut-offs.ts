/** A node that stops can cut off one handshake, but not this many in a row. */
const cutOffsMax = 3;

export const cutOffReason =
  "it is reachable, but the handshake fails. Check that both nodes have the same secret, or the right keys";

/** Counts the handshakes in a row that a peer has cut off. A node with another secret or key cannot give a reason. */
export class CutOffs {
  #count = 0;
  #isCurrent = false;

  get areMany(): boolean {
    return this.#count >= cutOffsMax;
  }

  /** The current attempt was cut off. */
  note(): void {
    this.#isCurrent = true;
  }

  /** Call this whenever an attempt ends. `isExplained`: the peer has given a reason. */
  ended(isExplained = false): void {
    this.#count = this.#isCurrent && !isExplained ? this.#count + 1 : 0;
    this.#isCurrent = false;
  }
}
