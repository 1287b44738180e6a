import test from "ava";
import * as fc from "fast-check";
import {
  AnswerForgottenError,
  CommandFormatError,
  decodeCommand,
  encodeCommand,
  json,
  type LoggedCommand,
  NoJsonError,
  Replica,
  SessionExpiredError,
  SnapshotFormatError,
  type StateMachine,
} from "../../src/index.ts";

/** Adds numbers up: a command applied twice shows. */
class Sum implements StateMachine<number, number, null, number> {
  readonly commands = json<number>();
  readonly results = json<number>();
  total = 0;
  apply(command: number): number {
    if (Number.isNaN(command)) throw new Error("not a number");
    this.total += command;
    return this.total;
  }
  query(): number {
    return this.total;
  }
  snapshot(): Iterable<Uint8Array> {
    return [this.results.encode(this.total)];
  }
  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const parts = [];
    for await (const chunk of chunks) parts.push(...chunk);
    this.total = this.results.decode(Uint8Array.from(parts));
  }
}

const codec = json<number>();

function replica(options = {}) {
  const sum = new Sum();
  const made = new Replica(sum, options);
  let index = 0;
  return {
    sum,
    replica: made,
    log: (command: LoggedCommand, time = 0) => made.apply(encodeCommand(command), { index: ++index, time }),
    once: (session: number, sequence: number, value: number, answered = 0, time = 0) =>
      made.apply(encodeCommand({ kind: "once", session, sequence, answered, command: codec.encode(value) }), {
        index: ++index,
        time,
      }),
  };
}

const open = { kind: "open" } as const;
const start = { index: 0, term: 0, time: 0 };

test("a command without a session is applied each time it is in the log", (t) => {
  const { sum, log } = replica();
  log({ kind: "plain", command: codec.encode(2) });
  t.deepEqual(log({ kind: "plain", command: codec.encode(2) }), { type: "result", result: 4 });
  t.is(sum.total, 4);
});

test("a command of a session is applied once, and every copy gets the same answer", (t) => {
  const { sum, log, once } = replica();
  t.deepEqual(log(open), { type: "session", session: 1 });
  t.deepEqual(once(1, 1, 5), { type: "result", result: 5 });
  t.deepEqual(once(1, 2, 5), { type: "result", result: 10 });
  t.deepEqual(once(1, 1, 5), { type: "result", result: 5 });
  t.is(sum.total, 10);
});

test("an acknowledged answer is removed, and its command is still not applied again", (t) => {
  const { sum, log, once } = replica();
  log(open);
  once(1, 1, 5);
  once(1, 2, 5, 1);
  const again = once(1, 1, 5);
  t.true(again.type === "refused" && again.error instanceof AnswerForgottenError);
  t.is(sum.total, 10);
});

test("commands of unknown, closed or expired sessions are not applied", (t) => {
  const { sum, log, once } = replica({ sessionTimeoutMs: 100 });
  const refused = (outcome: ReturnType<typeof once>) =>
    t.true(outcome.type === "refused" && outcome.error instanceof SessionExpiredError);
  refused(once(9, 1, 5));
  log(open);
  log({ kind: "close", session: 2 });
  refused(once(2, 1, 5));
  log(open, 1_000);
  t.is(once(4, 1, 1, 0, 1_101).type, "refused");
  log(open, 2_000);
  refused(once(6, 1, 5, 0, 2_101));
  t.is(sum.total, 0);
});

test("commands keep a session alive, and only the time in the log counts", (t) => {
  const { once, log, replica: made } = replica({ sessionTimeoutMs: 100 });
  log(open, 0);
  for (let i = 1; i <= 5; i++) t.is(once(1, i, 1, i - 1, i * 90).type, "result");
  t.is(made.sessions, 1);
});

test("if there are too many sessions, the one that was idle longest is closed", (t) => {
  const { log, once } = replica({ sessionsMax: 2 });
  log(open);
  log(open);
  t.is(once(1, 1, 1).type, "result");
  log(open);
  t.is(once(2, 1, 1).type, "refused");
  t.is(once(1, 2, 1).type, "result");
});

test("answers beyond the limit are removed, the oldest first", (t) => {
  const { log, once } = replica({ answersMax: 3 });
  log(open);
  for (let i = 1; i <= 5; i++) once(1, i, 1);
  t.is(once(1, 2, 1).type, "refused");
  t.deepEqual(once(1, 4, 1), { type: "result", result: 4 });
});

test("an error of the state machine is thrown, not stored as an answer", (t) => {
  const { replica: made } = replica();
  const bad = { commands: { encode: () => new Uint8Array(), decode: () => Number.NaN } };
  const machine = Object.assign(new Sum(), bad);
  const broken = new Replica(machine);
  broken.apply(encodeCommand(open), { index: 1, time: 0 });
  const command = encodeCommand({
    kind: "once",
    session: 1,
    sequence: 1,
    answered: 0,
    command: new Uint8Array(),
  });
  t.throws(() => broken.apply(command, { index: 2, time: 0 }), { message: "not a number" });
  t.throws(() => broken.apply(command, { index: 3, time: 0 }), { message: "not a number" });
  t.throws(() => made.apply(Uint8Array.of(9), { index: 1, time: 0 }), { instanceOf: CommandFormatError });
});

test("snapshots include sessions, so a command that is repeated after a restore is not applied again", async (t) => {
  const before = replica();
  before.log(open);
  before.once(1, 1, 5);
  before.once(1, 2, 5);
  const after = replica();
  const chunks = before.replica.snapshot();
  before.once(1, 3, 5);
  await after.replica.restore(chunks, start);
  t.is(after.sum.total, 10);
  t.deepEqual(after.once(1, 2, 5), { type: "result", result: 10 });
  t.is(after.sum.total, 10);
});

test("a snapshot can be restored from chunks of any size", async (t) => {
  await fc.assert(
    fc.property(
      fc.array(fc.integer({ min: 1, max: 9 }), { maxLength: 6 }),
      fc.integer({ min: 1, max: 40 }),
      async (values, size) => {
        const before = replica();
        before.log(open);
        values.forEach((value, i) => void before.once(1, i + 1, value));
        const whole: number[] = [];
        for await (const chunk of before.replica.snapshot()) whole.push(...chunk);
        const after = replica();
        await after.replica.restore(
          (async function* () {
            for (let at = 0; at < whole.length; at += size) yield Uint8Array.from(whole.slice(at, at + size));
          })(),
          start,
        );
        t.is(after.sum.total, before.sum.total);
        values.forEach(
          (value, i) => void t.deepEqual(after.once(1, i + 1, value), before.once(1, i + 1, value)),
        );
      },
    ),
    { numRuns: 50 },
  );
});

test("a state machine can receive a snapshot at once or in chunks", async (t) => {
  const written: Uint8Array[] = [];
  for await (const chunk of replica().replica.snapshot()) written.push(chunk);
  for (const [restoresInPieces, pieces] of [
    [false, 1],
    [true, 3],
  ] as const) {
    let count = 0;
    const restore = async (chunks: AsyncIterable<Uint8Array>): Promise<void> => {
      for await (const _ of chunks) count++;
    };
    const chunks = async function* () {
      yield* written;
      yield* [Uint8Array.of(1), Uint8Array.of(2)];
    };
    await new Replica(Object.assign(new Sum(), { restoresInPieces, restore })).restore(chunks(), start);
    t.is(count, pieces);
  }
});

test("each command of a session is applied once, in whatever order and however often it arrives", async (t) => {
  await fc.assert(
    fc.property(
      fc
        .integer({ min: 1, max: 12 })
        .chain((count) => fc.array(fc.integer({ min: 1, max: count }), { minLength: count, maxLength: 40 })),
      (order) => {
        const { sum, once, log } = replica();
        log(open);
        const answers = new Map<number, unknown>();
        for (const sequence of order) {
          // A client says that answers have arrived up to where it has them all.
          let answered = 0;
          while (answers.has(answered + 1)) answered++;
          const outcome = once(1, sequence, 2 ** sequence, answered);
          if (outcome.type === "refused") {
            if (!answers.has(sequence)) return false;
          } else if (answers.has(sequence)) {
            if (JSON.stringify(outcome) !== answers.get(sequence)) return false;
          } else answers.set(sequence, JSON.stringify(outcome));
        }
        return sum.total === [...new Set(order)].reduce((total, sequence) => total + 2 ** sequence, 0);
      },
    ),
  );
  t.pass();
});

test("a snapshot that ends too early is refused", async (t) => {
  const { replica: made } = replica();
  const short = async function* () {
    yield Uint8Array.of(200, 0, 0, 0, 1, 2, 3);
  };
  await t.throwsAsync(made.restore(short(), start), { instanceOf: SnapshotFormatError });
});

test("logged commands are decoded as they were, and invalid bytes only cause a CorruptionError", async (t) => {
  const bytes = fc.uint8Array({ maxLength: 40 });
  const counter = fc.maxSafeNat();
  const command = fc.oneof(
    fc.record({ kind: fc.constant("plain" as const), command: bytes }),
    fc.record({
      kind: fc.constant("once" as const),
      session: counter,
      sequence: counter,
      answered: counter,
      command: bytes,
    }),
    fc.constant(open),
    fc.record({ kind: fc.constant("close" as const), session: counter }),
  );
  await fc.assert(
    fc.property(command, (value) => void t.deepEqual(decodeCommand(encodeCommand(value)), value)),
  );
  await fc.assert(
    fc.property(bytes, (garbage) => {
      try {
        decodeCommand(garbage);
      } catch (error) {
        t.true(error instanceof CommandFormatError);
      }
    }),
  );
});

test("the source of the chunks is closed when the state machine stops reading", async (t) => {
  const before = replica();
  before.log(open);
  let closed = false;
  const chunks = async function* () {
    try {
      yield* before.replica.snapshot();
      yield new Uint8Array(10);
    } finally {
      closed = true;
    }
  };
  const idle = Object.assign(new Sum(), { restore: async () => {} });
  await new Replica(idle).restore(chunks(), start);
  t.true(closed);
});

test("commands that could not be decoded are not encoded", (t) => {
  const once = { kind: "once", session: 1, sequence: 1, answered: 0, command: codec.encode(1) } as const;
  const writes = (command: LoggedCommand) => t.notThrows(() => decodeCommand(encodeCommand(command)));
  const refuses = (command: LoggedCommand) =>
    t.throws(() => encodeCommand(command), { instanceOf: CommandFormatError });
  writes(once);
  for (const value of [-1, 1.5, Number.NaN, 2 ** 53, undefined as unknown as number]) {
    for (const name of ["session", "sequence", "answered"]) refuses({ ...once, [name]: value });
    refuses({ kind: "close", session: value });
  }
});

test("values that JSON cannot represent are refused", (t) => {
  const { encode, decode } = json<unknown>();
  for (const value of [undefined, () => 1, Symbol("s"), { toJSON: () => undefined }])
    t.throws(() => encode(value), { instanceOf: NoJsonError, code: "STATE_MACHINE_NO_JSON" });
  for (const value of [null, 0, "", false, [], {}]) t.deepEqual(decode(encode(value)), value);
});

test("a state machine without results answers null in sessions", (t) => {
  class Silent extends Sum {
    override apply(command: number): number {
      super.apply(command);
      return undefined as unknown as number;
    }
  }
  const silent = new Silent();
  const made = new Replica(silent);
  made.apply(encodeCommand(open), { index: 1, time: 0 });
  const add = encodeCommand({ kind: "once", session: 1, sequence: 1, answered: 0, command: codec.encode(5) });
  for (const index of [2, 3])
    t.deepEqual(made.apply(add, { index, time: 0 }), { type: "result", result: null as unknown as number });
  t.is(silent.total, 5);
});

test("apply and prepareApply get only the position of an entry", (t) => {
  const seen: unknown[] = [];
  const machine = Object.assign(new Sum(), {
    prepareApply: (_: number, at: unknown) => seen.push(at) > 1,
    apply: (_: number, at: unknown) => seen.push(at),
  });
  const made = new Replica(machine);
  const data = encodeCommand({ kind: "plain", command: codec.encode(1) });
  const entry = { index: 1, term: 2, time: 3, id: 4, data };
  t.is(made.step(data, entry), undefined);
  made.step(data, entry);
  made.apply(data, { index: 2, time: 3 });
  const at = { index: 1, time: 3, term: 2 };
  t.deepEqual(seen, [at, at, at, { index: 2, time: 3 }]);
});
