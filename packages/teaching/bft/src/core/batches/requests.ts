import type { Batch, Command } from "../../gen/bft.ts";

/** The requests that were received in one event loop turn. */
interface PendingRequests {
  readonly commands: Command[];
  /** Reads that are answered once the block with this batch is decided. */
  readonly reads: number[];
}

/** Encoding overhead of a command in a batch. */
const overheadBytes = 24;
/** Size of a batch without its commands. */
const batchBytes = 192;

/** Returns an upper limit for the size of a batch on disk and in messages. */
export function bytesOf({ commands }: Pick<Batch, "commands">): number {
  return commands.reduce((sum, { data }) => sum + data.length + overheadBytes, batchBytes);
}

/** Maximum number of batches in flight. At this limit, new requests wait and are combined in the next batch. */
const inFlightMax = 8;

/** This member's commands and reads that are not in the chain yet. */
export class Requests {
  /** Id of the next command or read. The first id is random, because the chain may contain ids that the disk has lost. */
  #id: number;
  /** Sequence number of the next batch. It is greater than the numbers of this member's batches in the chain. */
  #sequence: number;
  readonly #batchBytesMax: number;
  #new: PendingRequests = { commands: [], reads: [] };
  readonly #inFlight: Map<number, PendingRequests> = new Map();

  /** `ids`: a random first id. `batchBytesMax`: limit for batches with more than one command. */
  constructor({ ids, after }: { readonly ids: number; readonly after: number }, batchBytesMax: number) {
    this.#batchBytesMax = batchBytesMax;
    this.#id = ids;
    this.#sequence = after + 1;
  }

  command(data: Uint8Array): number {
    const id = this.#id++;
    this.#new.commands.push({ id, data });
    return id;
  }

  read(): number {
    const ticket = this.#id++;
    this.#new.reads.push(ticket);
    return ticket;
  }

  /** Called when the caller of a command or read stops waiting. Returns whether the command may still take effect. */
  cancel(id: number): boolean {
    const { commands, reads } = this.#new;
    const at = commands.findIndex((command) => command.id === id);
    if (at >= 0) commands.splice(at, 1);
    const read = reads.indexOf(id);
    if (read >= 0) reads.splice(read, 1);
    return at < 0;
  }

  /** Returns the next batch to send. `last`: the sequence number of this member's last batch in the chain. */
  take(last: number): { readonly sequence: number; readonly commands: Command[] } | undefined {
    const { commands, reads } = this.#new;
    if (this.#inFlight.size >= inFlightMax || commands.length + reads.length === 0) return undefined;
    let count = 0;
    for (let bytes = batchBytes; count < commands.length; count++) {
      bytes += commands[count]!.data.length + overheadBytes;
      if (count > 0 && bytes > this.#batchBytesMax) break;
    }
    const asked: PendingRequests = { commands: commands.splice(0, count), reads: reads.splice(0) };
    const sequence = Math.max(this.#sequence, last + 1);
    this.#sequence = sequence + 1;
    this.#inFlight.set(sequence, asked);
    return { sequence, commands: asked.commands };
  }

  /** Sequence numbers of the batches in flight. */
  get sequences(): Iterable<number> {
    return this.#inFlight.keys();
  }

  /**
   * Called when this member's batch with this number is in the chain. Returns the reads that can now be answered. Earlier
   * batches that are not in the chain can no longer be added, so their requests are sent again.
   */
  decided(sequence: number): readonly number[] {
    const held = this.#inFlight.get(sequence);
    this.#inFlight.delete(sequence);
    const overtaken = [...this.#inFlight].filter(([earlier]) => earlier < sequence);
    for (const [earlier] of overtaken) this.#inFlight.delete(earlier);
    this.#new = {
      commands: [...overtaken.flatMap(([, { commands }]) => commands), ...this.#new.commands],
      reads: [...overtaken.flatMap(([, { reads }]) => reads), ...this.#new.reads],
    };
    return held?.reads ?? [];
  }
}
