// The last moment of each bound, and buffers that their owners write over once they have lent them.
import test from "ava";
import {
  type ByteCodec,
  encodeCommand,
  type LoggedCommand,
  type OnDiskStateMachine,
  Replica,
  type ReplicaChanges,
  type ReplicaRecords,
} from "../../src/index.ts";

const start = { index: 0, term: 0, time: 0 };
/** One buffer for every answer, as a codec may have that is made for speed. */
const shared = new Uint8Array(1);
const lent: ByteCodec<number> = {
  encode(value) {
    shared[0] = value;
    return shared;
  },
  decode: (bytes) => bytes[0]!,
};

/** Answers with the count of its commands; what it stored last is in `records`. */
class Counter implements OnDiskStateMachine<number, number, null, number> {
  readonly isOnDisk = true;
  readonly commands = lent;
  readonly results = lent;
  readonly records = new Map<string, Uint8Array>();
  count = 0;
  async open(): Promise<ReplicaRecords> {
    return this.records;
  }
  apply(): number {
    return ++this.count;
  }
  query(): number {
    return this.count;
  }
  async store(changes: ReplicaChanges): Promise<void> {
    for (const [key, bytes] of changes)
      if (bytes === null) this.records.delete(key);
      else this.records.set(key, bytes);
  }
  async sync(): Promise<void> {}
  async close(): Promise<void> {}
  snapshot(): Iterable<Uint8Array> {
    return [];
  }
  async restore(): Promise<void> {}
}

const once = (sequence: number, answered = 0): LoggedCommand => ({
  kind: "once",
  session: 1,
  sequence,
  answered,
  command: Uint8Array.of(7),
});

function opened(options = {}) {
  const machine = new Counter();
  const replica = new Replica(machine, options);
  let index = 0;
  const log = (command: LoggedCommand, time = 0) => {
    const entry = encodeCommand(command);
    const outcome = replica.apply(entry, { index: ++index, time });
    // The owner of the entry reuses its memory.
    entry.fill(0xff);
    return outcome;
  };
  log({ kind: "open" });
  return { machine, replica, log };
}

test("a session expires right after its time, not before", (t) => {
  for (const [time, type] of [
    [100, "result"],
    [101, "refused"],
  ] as const)
    t.is(opened({ sessionTimeoutMs: 100 }).log(once(1), time).type, type);
});

test("answers do not change when the buffers that they were decoded from are reused", async (t) => {
  const { replica, log, machine } = opened();
  for (const sequence of [1, 2, 3]) t.deepEqual(log(once(sequence)), { type: "result", result: sequence });
  for (const sequence of [1, 2, 3]) t.deepEqual(log(once(sequence)), { type: "result", result: sequence });

  const chunks: Uint8Array[] = [];
  for await (const chunk of replica.snapshot()) chunks.push(chunk);
  const after = opened();
  await after.replica.restore(
    (async function* () {
      for (const chunk of chunks) {
        yield chunk;
        chunk.fill(0xff);
      }
    })(),
    start,
  );
  for (const sequence of [1, 2, 3])
    t.deepEqual(after.log(once(sequence)), { type: "result", result: sequence });

  await replica.store(start);
  const again = new Replica(machine);
  await again.open();
  for (const bytes of machine.records.values()) bytes.fill(0xff);
  for (const sequence of [1, 2, 3])
    t.deepEqual(again.apply(encodeCommand(once(sequence)), { index: 99, time: 0 }), {
      type: "result",
      result: sequence,
    });
});

test("commands in one batch do not share bytes", (t) => {
  const plain = (value: number) => encodeCommand({ kind: "plain", command: new Uint8Array(50).fill(value) });
  const waiting = Array.from({ length: 400 }, (_, i) => plain(i % 251));
  t.true(
    waiting.every((bytes, i) =>
      Buffer.alloc(51, i % 251)
        .fill(0, 0, 1)
        .equals(bytes),
    ),
  );
});
