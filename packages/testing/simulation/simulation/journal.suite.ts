// The journal and the snapshots of `@coterie/storage` on the faulty disk: one node, power failures, torn
// writes, full disks and failing syncs. It keeps a list of numbers. A snapshot contains the numbers up to a
// position of the journal, which may then be trimmed. Numbers whose append has resolved must be in the list,
// in order, after every restart.
import type { Host } from "@coterie/host";
import { type Journal, openJournal, openSnapshots, type SnapshotStore } from "@coterie/storage";
import type { Invariant, Suite } from "../src/index.ts";

interface Logger {
  /** The numbers that were there when this process started. */
  readonly replayed: readonly number[];
  /** The numbers that this process has appended durably, in order. */
  readonly acknowledged: readonly number[];
  append(number: number, bytes: number): Promise<void>;
  snapshot(): Promise<void>;
}

type Call = { readonly number: number; readonly bytes: number } | { readonly snapshot: true };

async function startLogger(host: Host): Promise<Logger> {
  const snapshots = await openSnapshots(host.disk, { folder: "snapshots", keep: 1 });
  const replayed: number[] = [];
  const covered = await restore(snapshots, replayed);
  const journal = await openJournal(host.disk, {
    folder: "log",
    identity: "logger",
    segmentBytes: 16_384,
    replay: (record, position) => {
      if (position >= covered) replayed.push(Buffer.from(record).readUInt32BE());
    },
  });
  // If the process crashed between the snapshot and the trim, this is still to be done.
  await journal.trim(covered);
  return new Recorder(host, journal, snapshots, replayed);
}

/** Reads the latest snapshot into `numbers`. Returns the journal's position that it covers. */
async function restore(snapshots: SnapshotStore, numbers: number[]): Promise<number> {
  const latest = await snapshots.latest();
  if (latest === undefined) return 0;
  const body: Uint8Array[] = [];
  for await (const piece of snapshots.read(latest)) body.push(piece);
  const bytes = Buffer.concat(body);
  for (let at = 0; at < bytes.length; at += 4) numbers.push(bytes.readUInt32BE(at));
  return Buffer.from(latest.metadata).readDoubleBE();
}

class Recorder implements Logger {
  readonly replayed: readonly number[];
  readonly acknowledged: number[] = [];
  readonly #host: Host;
  readonly #journal: Journal;
  readonly #snapshots: SnapshotStore;
  #writing = false;

  constructor(host: Host, journal: Journal, snapshots: SnapshotStore, replayed: readonly number[]) {
    this.#host = host;
    this.#journal = journal;
    this.#snapshots = snapshots;
    this.replayed = replayed;
  }

  async append(number: number, bytes: number): Promise<void> {
    const record = Buffer.alloc(4 + bytes, number & 0xff);
    record.writeUInt32BE(number);
    try {
      await this.#journal.append([record]);
      this.acknowledged.push(number);
      this.#host.reach("logger:acknowledged");
    } catch (error) {
      if ((error as { code?: string }).code === "JOURNAL_FAILED") this.#host.fail(error as Error);
      throw error;
    }
  }

  async snapshot(): Promise<void> {
    if (this.#writing) return;
    this.#writing = true;
    try {
      // An empty append resolves after all earlier ones, so everything acknowledged is before its position.
      const position = await this.#journal.append([]);
      const numbers = [...this.replayed, ...this.acknowledged];
      const body = Buffer.alloc(numbers.length * 4);
      for (const [i, number] of numbers.entries()) body.writeUInt32BE(number, i * 4);
      const metadata = Buffer.alloc(8);
      metadata.writeDoubleBE(position);
      await using writer = await this.#snapshots.begin(metadata);
      await writer.write(body);
      await writer.commit();
      this.#host.reach("logger:snapshot");
      await this.#journal.trim(position);
    } finally {
      this.#writing = false;
    }
  }
}

function nothingAcknowledgedIsLost(): readonly Invariant<Logger>[] {
  let promised: number[] = [];
  let life: Logger | undefined;
  let seen = 0;
  return [
    {
      name: "nothing acknowledged is lost",
      check(node) {
        if (node !== life) {
          life = node;
          seen = 0;
          let at = 0;
          for (const number of node.replayed) if (number === promised[at]) at++;
          if (at < promised.length)
            return `${promised[at]} was acknowledged, and is not replayed in its place`;
          if (new Set(node.replayed).size < node.replayed.length) return "a number is replayed twice";
          promised = [...node.replayed];
        }
        for (; seen < node.acknowledged.length; seen++) promised.push(node.acknowledged[seen]!);
        return undefined;
      },
    },
  ];
}

export const suite: Suite<Logger, Call> = {
  name: "journal",
  nodes: 1,
  node: startLogger,
  faults: ["crash", "pause", "disk-slow", "disk-full", "sync-fails"],
  invariants: nothingAcknowledgedIsLost,
  intensity: 2,
  calls: 400,
  durationMs: 10_000,
  workload: {
    draw: (random, { index }) =>
      random.float() < 0.05
        ? { snapshot: true }
        : { number: index, bytes: random.between(0, random.float() < 0.1 ? 3_000 : 200) },
    perform: (node, call) => ("snapshot" in call ? node.snapshot() : node.append(call.number, call.bytes)),
    probe: { number: 999_999, bytes: 10 },
  },
};
