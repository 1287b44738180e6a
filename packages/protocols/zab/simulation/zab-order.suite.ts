import type { Host, NodeId } from "@coterie/host";
import type { Invariant, Suite } from "@coterie/simulation";
import { createZab, type Zab } from "../src/index.ts";
import { type Numbered, Tape } from "./tape.ts";

/** Proposes several commands at once, and waits for the last one. */
interface Burst {
  readonly op: "burst";
  readonly count: number;
}

const foreverMs = 1e9;

/** A member that numbers its commands, and proposes them without waiting for the previous one. */
export class Author implements AsyncDisposable {
  readonly zab: Zab<Numbered, number, never, never>;
  readonly tape: Tape;
  readonly #life: string;
  #line = 1;
  #number = 0;

  constructor(zab: Author["zab"], tape: Tape, life: string) {
    this.zab = zab;
    this.tape = tape;
    this.#life = life;
  }

  async propose(count: number): Promise<number> {
    const line = this.#line;
    const command = (): Numbered => ({ line: `${this.#life}/${line}`, number: ++this.#number });
    const answers = Array.from({ length: count }, () =>
      this.zab.propose(command(), { timeoutMs: foreverMs }),
    );
    try {
      return (await Promise.all(answers)).at(-1)!;
    } catch (error) {
      // A command was lost, and so were those after it. The next ones begin another line.
      if (this.#line === line) [this.#line, this.#number] = [line + 1, 0];
      throw error;
    }
  }

  [Symbol.asyncDispose](): PromiseLike<void> {
    return this.zab[Symbol.asyncDispose]();
  }
}

/** Commands of a member are applied in order, under any leaders. If one is lost, so are those after it. */
const fifoClientOrder: Invariant<Author> = {
  name: "FIFO client order",
  check: ({ tape }) => tape.fault,
};

/** A leader delivers the transactions of earlier epochs before it broadcasts its own. */
function primaryIntegrity(): Invariant<Author> {
  const checked = new WeakMap<Author, number>();
  return {
    name: "primary integrity",
    check(author, id) {
      const { role, term, log } = author.zab.inspect();
      if (role !== "leader" || checked.get(author) === term || log.last.term !== term) return undefined;
      // The epoch's first transaction is in a snapshot, so it was delivered.
      if (log.base.term === term) return undefined;
      let begins = log.lastIndex;
      while (log.term(begins - 1) === term && begins - 1 > log.base.index) begins--;
      if (log.lastIndex === begins) return undefined;
      checked.set(author, term);
      return author.zab.status().appliedIndex >= begins
        ? undefined
        : `${id} broadcasts in epoch ${term} before it has delivered earlier transactions`;
    },
  };
}

async function open(host: Host, voters: readonly NodeId[], settings: object): Promise<Author> {
  const tape = new Tape();
  const zab = await createZab<Numbered, number, never, never>(host, {
    group: "tape",
    voters,
    stateMachine: tape,
    electionTimeoutMs: 100,
    heartbeatIntervalMs: 20,
    journalSegmentBytes: 32_768,
    commandBytesMax: 1_024,
    ...settings,
  });
  return new Author(zab, tape, `${host.id}/${host.epoch}`);
}

/** The guarantees that only Zab gives, with constant changes of the leader. */
export const suite: Suite<Author, Burst> = {
  name: "zab-order",
  nodes: [3, 5],
  hints: true,
  settings: { messageBytesMax: [65_536, 1], snapshotEntries: [10_000, 16], trailingEntries: [2, 0] },
  node: open,
  isChief: ({ zab }) => zab.status().role === "leader",
  faults: ["coup", "crash", "delay", "loss", "reorder", "duplicate", "disk-slow", "partition"],
  intensity: 4,
  callTimeoutMs: 2_000,
  invariants: () => [fifoClientOrder, primaryIntegrity()],
  workload: {
    draw: (random) => ({ op: "burst", count: random.between(1, 8) }),
    perform: (author, { count }) => author.propose(count),
    probe: { op: "burst", count: 1 },
  },
  converged: (authors) => new Set(authors.map(({ zab }) => zab.status().appliedIndex)).size === 1,
};
