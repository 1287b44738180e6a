import { deepStrictEqual } from "node:assert/strict";
import type { Random } from "@coterie/node-kit";
import type { LogPosition, StateMachine } from "@coterie/state-machine";

export type Checked<Command, Result> = Pick<
  StateMachine<Command, Result, never, unknown>,
  "apply" | "commands" | "digest" | "restore" | "restoresInPieces" | "results" | "snapshot"
>;

/** A member of the group: a state machine and what it has emitted. */
interface Member<Machine> {
  readonly machine: Machine;
  readonly emitted: unknown[];
}

interface Outcome<Result> {
  readonly result: Result;
  readonly emitted: readonly unknown[];
}

/** A state machine that is never restored, and copies that are restored from its snapshots and must agree with it. */
export class CheckedGroup<Machine extends Checked<Command, Result>, Command, Result> {
  readonly #create: () => Member<Machine>;
  readonly #observe: ((machine: Machine) => unknown) | undefined;
  readonly #original: Member<Machine>;
  /** The copies that were restored from the first snapshot and from the latest snapshot. */
  readonly #copies: Member<Machine>[] = [];
  /** A former copy, which has missed the commands since it was replaced. */
  #behind: Member<Machine> | undefined;
  #snapshot: Buffer | undefined;
  #sinceSnapshot: { command: Command; at: LogPosition; result: Result }[] = [];
  /** Reads a copy's version of `#snapshot` while the copy applies further commands. */
  #reader: Reader | undefined;

  constructor(create: (emit: (event: unknown) => void) => Machine, observe?: (machine: Machine) => unknown) {
    this.#create = () => {
      const emitted: unknown[] = [];
      return { emitted, machine: create((event) => emitted.push(structuredClone(event))) };
    };
    this.#observe = observe;
    this.#original = this.#create();
  }

  get machine(): Machine {
    return this.#original.machine;
  }

  async apply(command: Command, at: LogPosition): Promise<Outcome<Result>> {
    const outcome = await applyTo(this.#original, command, at);
    for (const copy of this.#copies)
      same("a restored copy gives another result", await applyTo(copy, command, at), outcome);
    this.#sinceSnapshot.push({ command, at, result: outcome.result });
    return outcome;
  }

  /** Reads another chunk of the slow snapshot, or gives up on it. */
  async readOn(random: Random): Promise<void> {
    const drawn = random.float();
    if (drawn < 0.2) await this.#reader?.next();
    else if (drawn < 0.21) {
      await this.#reader?.stop();
      this.#reader = undefined;
    }
  }

  /** Compares the copies with the original, and restores a copy. */
  async snapshot(random: Random): Promise<void> {
    if (this.#reader)
      same("later commands change a snapshot that is being read", await this.#reader.rest(), this.#snapshot);
    const snapshot = await stored(this.machine);
    for (const copy of this.#copies) await this.#compare(copy, snapshot);
    const [replaced] = this.#copies.splice(1, 1);
    const drawn = random.float();
    let copy: Member<Machine>;
    if (replaced && this.#snapshot && drawn < 0.25) {
      // A member that repairs itself goes back to an earlier snapshot.
      copy = replaced;
      await restore(copy.machine, this.#snapshot, random);
      // The copy need not emit its events a second time.
      for (const { command, at, result } of this.#sinceSnapshot)
        same(
          "a copy that went back to a snapshot gives another result",
          (await applyTo(copy, command, at)).result,
          result,
        );
    } else {
      copy = (drawn < 0.75 && this.#behind) || this.#create();
      this.#behind = replaced;
      await restore(copy.machine, snapshot, random);
    }
    await this.#compare(copy, snapshot);
    this.#copies.push(copy);
    this.#snapshot = snapshot;
    this.#sinceSnapshot = [];
    this.#reader = new Reader((random.float() < 0.5 ? copy : (this.#copies[0] ?? copy)).machine);
  }

  async #compare({ machine }: Member<Machine>, snapshot: Buffer): Promise<void> {
    same("a restored copy writes another snapshot", await stored(machine), snapshot);
    same("a restored copy has another digest", machine.digest?.(), this.machine.digest?.());
    same(
      "a restored copy shows another state",
      await this.#observe?.(machine),
      await this.#observe?.(this.machine),
    );
  }
}

async function applyTo<Command, Result>(
  { machine, emitted }: Member<Checked<Command, Result>>,
  command: Command,
  at: LogPosition,
): Promise<Outcome<Result>> {
  emitted.length = 0;
  const { commands, results } = machine;
  const applied = await machine.apply(commands.decode(commands.encode(command)), at);
  const result = results.decode(results.encode(applied));
  return { result, emitted: emitted.splice(0) };
}

type Snapshots = Pick<StateMachine<never, never>, "restore" | "restoresInPieces" | "snapshot">;

function restore(machine: Snapshots, snapshot: Buffer, random: Random): Promise<void> {
  const bytesMax = Math.ceil(snapshot.length / random.between(1, 20));
  return machine.restore(
    (async function* () {
      let from = 0;
      do {
        const to = from + (machine.restoresInPieces ? random.between(1, bytesMax || 1) : snapshot.length);
        yield Buffer.from(snapshot.subarray(from, to));
        from = to;
      } while (from < snapshot.length);
    })(),
  );
}

class Reader {
  readonly #chunks: Uint8Array[] = [];
  readonly #source: Iterator<Uint8Array> | AsyncIterator<Uint8Array>;

  constructor(machine: Snapshots) {
    const chunks = machine.snapshot();
    this.#source =
      Symbol.asyncIterator in chunks ? chunks[Symbol.asyncIterator]() : chunks[Symbol.iterator]();
  }

  /** Returns whether there was another chunk. */
  async next(): Promise<boolean> {
    const { done, value } = await this.#source.next();
    // Copy the chunk, because the state machine may reuse its buffer.
    if (!done) this.#chunks.push(new Uint8Array(value));
    return !done;
  }

  async rest(): Promise<Buffer> {
    while (await this.next());
    return Buffer.concat(this.#chunks);
  }

  async stop(): Promise<void> {
    await this.#source.return?.();
  }
}

export const stored = (machine: Snapshots): Promise<Buffer> => new Reader(machine).rest();

export function same(rule: string, actual: unknown, expected: unknown): void {
  try {
    deepStrictEqual(actual, expected);
  } catch (error) {
    throw new Error(`${rule}: ${(error as Error).message}`);
  }
}
