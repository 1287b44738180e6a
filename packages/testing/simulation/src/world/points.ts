import type { NodeId } from "@coterie/ports";

interface Trap {
  readonly node: NodeId;
  readonly point: string | undefined;
  left: number;
  readonly spring: () => void;
}

/** The named points that nodes have reached, and the crashes that are planned there. */
export class CrashPoints {
  readonly #counts = new Map<string, number>();
  #traps: Trap[] = [];

  /** All points that were reached so far, and how often. A test can use them to crash a node at each point. */
  get counts(): ReadonlyMap<string, number> {
    return this.#counts;
  }

  trap(node: NodeId, point: string | undefined, nth: number, spring: () => void): void {
    this.#traps.push({ node, point, left: nth, spring });
  }

  disarm(): void {
    this.#traps = [];
  }

  reached(node: NodeId, point: string): void {
    this.#counts.set(point, (this.#counts.get(point) ?? 0) + 1);
    if (this.#traps.length === 0) return;
    const sprung = this.#traps.find(
      (trap) => trap.node === node && (trap.point ?? point) === point && --trap.left === 0,
    );
    if (sprung === undefined) return;
    this.#traps = this.#traps.filter((trap) => trap !== sprung);
    sprung.spring();
  }
}
