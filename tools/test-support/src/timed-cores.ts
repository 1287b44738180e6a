interface TimedCore {
  readonly deadline: number;
  advance(now: number): void;
}

/** Runs cores without hosts in virtual time. A subclass starts the cores, and carries out their effects. */
export abstract class TimedCores<Core extends TimedCore> {
  now: number = 0;
  /** The cores of the running nodes. */
  readonly cores: Map<string, Core> = new Map();
  readonly #events: { readonly at: number; readonly act: () => void }[] = [];

  /** Carries out the effects of a node's core. */
  protected abstract drain(id: string): void;

  /** When the next node wakes up; infinite if all nodes are idle. */
  get deadline(): number {
    let next = Number.POSITIVE_INFINITY;
    for (const { deadline } of this.cores.values()) next = Math.min(next, deadline);
    return next;
  }

  /** Does something after some time. */
  later(ms: number, act: () => void): void {
    const at = this.now + ms;
    const place = this.#events.findIndex((event) => event.at > at);
    this.#events.splice(place < 0 ? this.#events.length : place, 0, { at, act });
  }

  /** Runs until the condition is true or the time is over. Returns whether the condition is true. */
  run(ms: number, isDone: () => boolean = () => false): boolean {
    const end = this.now + ms;
    for (let steps = 0; !isDone(); steps++) {
      if (steps > 50_000) throw new Error("the nodes do not stop working");
      const eventAt = this.#events[0]?.at ?? Number.POSITIVE_INFINITY;
      const next = Math.min(this.deadline, eventAt);
      if (next > end) {
        this.now = end;
        return isDone();
      }
      this.now = Math.max(this.now, next);
      if (eventAt <= this.now) this.#events.shift()!.act();
      else this.#wake();
    }
    return true;
  }

  #wake(): void {
    for (const [id, core] of this.cores) {
      if (core.deadline > this.now) continue;
      core.advance(this.now);
      this.drain(id);
      if (core.deadline <= this.now) throw new Error(`${id} wants to be woken again at once`);
    }
  }
}
