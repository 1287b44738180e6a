import type { MessageBody } from "@coterie/replication/internal";
import { Cores, type CoresOptions, type Envelope, type MakeCore } from "../../test/support/driven-cores.ts";

/** The core under test. */
export interface TriedCore<Body extends MessageBody> {
  readonly make: MakeCore<Body>;
  /** The term in which the first voter leads for the nth time. Default: n. */
  readonly termOf?: (n: number) => number;
}

/** Decides for each message whether it arrives, and counts the lost messages. */
export class Losses<Body extends MessageBody> {
  lost = 0;
  readonly #fates: WeakMap<Envelope<Body>, boolean> = new WeakMap();
  readonly #isLost: (envelope: Envelope<Body>) => boolean;

  constructor(isLost: (envelope: Envelope<Body>) => boolean) {
    this.#isLost = isLost;
  }

  readonly arrives = (envelope: Envelope<Body>): boolean => {
    const known = this.#fates.get(envelope);
    if (known !== undefined) return known;
    const arrives = !this.#isLost(envelope);
    if (!arrives) this.lost++;
    this.#fates.set(envelope, arrives);
    return arrives;
  };
}

/** Cores that share a clock, with snapshot transfers as a node would run them. */
export class Table<Body extends MessageBody> extends Cores<Body> {
  constructor({ make }: TriedCore<Body>, ids: readonly string[], options?: CoresOptions) {
    super(make, ids, options);
  }

  /** Lets time pass. Messages that `arrives` accepts are delivered at once; others are lost. */
  pass(ms: number, arrives: (envelope: Envelope<Body>) => boolean = () => true): void {
    for (const end = this.now + ms; this.now < end;) {
      this.now += 50;
      for (const id of this.members.keys()) {
        this.get(id).core.advance(this.now);
        this.drain(id);
      }
      this.settle(arrives);
      this.drop();
      this.#bringSnapshots(arrives);
    }
  }

  #bringSnapshots(arrives: (envelope: Envelope<Body>) => boolean): void {
    for (const { id, own } of this.members.values())
      for (const effect of own.filter(({ type }) => type === "transfer")) {
        own.splice(own.indexOf(effect), 1);
        const { to } = effect as Extract<typeof effect, { type: "transfer" }>;
        const isReached = arrives({ from: id, to, message: { term: 0, body: undefined } });
        if (isReached) this.installSnapshot(id, to);
        this.transferred(id, to, isReached);
      }
    this.settle(arrives);
    this.drop();
  }
}
