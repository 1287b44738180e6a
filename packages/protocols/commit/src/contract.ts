import { deepEqual, equal, rejects } from "node:assert/strict";
import type { Host } from "@coterie/node-kit";
import { emitWarning } from "@coterie/options";
import { type Site, type TransactionId, transactionId } from "./core/transaction-id.ts";
import type { Participant } from "./participants/participant.ts";

/** The participant to test, and the functions that the test cases need. */
export interface ParticipantUnderTest<Session> {
  /** Reopens the participant with its data, as after a crash. The previous instance was not closed and is not used again. */
  open(): Promise<Participant<Session>>;
  /** What to pass to the participant. Without `warn`, its warnings become process warnings. */
  readonly host: Pick<Host, "id" | "clock"> & Partial<Pick<Host, "warn">>;
  /** Writes the single value that all cases use. */
  write(session: Session, value: string): Promise<unknown>;
  read(session: Session): Promise<string | undefined>;
  /** Whether prepared transactions survive a crash of the process. Default: true. */
  readonly durable?: boolean;
}

/** One requirement of the `Participant` interface, as a test for any test runner. */
export interface ParticipantCase {
  readonly name: string;
  /** Whether the case needs prepared transactions that survive a crash of the process. */
  readonly durable?: boolean;
  /** Rejects when the participant does not meet the requirement. Requires that the value has not been set yet. */
  run<Session>(trial: ParticipantUnderTest<Session>): Promise<void>;
}

let serial = 0;

function next(): TransactionId {
  return transactionId({ node: "a", log: "log", startedAt: 1_000 + serial, serial: serial++ });
}

async function openAndRecover<Session>(trial: ParticipantUnderTest<Session>) {
  const participant = await trial.open();
  const { host } = trial;
  const warn: Host["warn"] = (text, fields) => (host.warn ? host.warn(text, fields) : emitWarning(text));
  const prepared = (await participant.recover({ id: host.id, clock: host.clock, warn })).map(
    ({ transaction }) => transaction,
  );
  const at = (id: TransactionId): Session =>
    participant.session((operation) => participant.perform(id, operation));
  return {
    participant,
    prepared,
    write: (id: TransactionId, value: string) => trial.write(at(id), value),
    /** Writes the value in a new transaction, and prepares the transaction. */
    async prepare(value: string, others: readonly Site[] = []): Promise<TransactionId> {
      const id = next();
      await trial.write(at(id), value);
      await participant.prepare(id, others);
      return id;
    },
    /** Reads the committed value in a separate transaction. */
    async read(): Promise<string | undefined> {
      const id = next();
      const value = await trial.read(at(id));
      equal(await participant.prepare(id, []), "read-only");
      return value;
    },
    readIn: (id: TransactionId) => trial.read(at(id)),
  };
}

export const participantContract: readonly ParticipantCase[] = [
  {
    name: "a prepared transaction commits, and later transactions see it",
    async run(trial) {
      const { participant, write, read, readIn } = await openAndRecover(trial);
      const id = next();
      await write(id, "one");
      equal(await readIn(id), "one", "a transaction sees its own changes");
      equal(await participant.prepare(id, []), "yes");
      await participant.commit(id);
      equal(await read(), "one");
    },
  },
  {
    name: "abort discards all changes, before prepare and after it",
    async run(trial) {
      const { participant, write, prepare, read } = await openAndRecover(trial);
      const working = next();
      await write(working, "one");
      await participant.abort(working);
      await participant.abort(await prepare("two"));
      equal(await read(), undefined);
    },
  },
  {
    name: "commit and abort are idempotent and accept unknown transactions",
    async run(trial) {
      const { participant, write, prepare, read } = await openAndRecover(trial);
      const id = await prepare("one");
      await participant.commit(id);
      await participant.commit(id);
      await participant.commit(next());
      const aborted = next();
      await write(aborted, "two");
      await participant.abort(aborted);
      await participant.abort(aborted);
      await participant.abort(next());
      equal(await read(), "one");
    },
  },
  {
    name: "prepare rejects an unknown transaction",
    async run(trial) {
      const { participant } = await openAndRecover(trial);
      await rejects(participant.prepare(next(), []));
    },
  },
  {
    name: "commitAlone commits without prepare",
    async run(trial) {
      const { participant, write, read } = await openAndRecover(trial);
      if (participant.commitAlone === undefined) return;
      const id = next();
      await write(id, "one");
      await participant.commitAlone(id);
      equal(await read(), "one");
      await rejects(participant.commitAlone(next()));
    },
  },
  ...(["committed", "aborted"] as const).map(
    (outcome): ParticipantCase => ({
      name: `a prepared transaction survives a crash and can then be ${outcome}`,
      durable: true,
      async run(trial) {
        const before = await openAndRecover(trial);
        const id = await before.prepare("one", [{ node: "b", name: "other" }]);
        const after = await openAndRecover(trial);
        deepEqual(after.prepared, [id]);
        await (outcome === "committed" ? after.participant.commit(id) : after.participant.abort(id));
        equal(await after.read(), outcome === "committed" ? "one" : undefined);
        deepEqual((await openAndRecover(trial)).prepared, []);
      },
    }),
  ),
  {
    name: "a transaction that was not prepared is lost in a crash",
    durable: true,
    async run(trial) {
      const before = await openAndRecover(trial);
      const id = next();
      await before.write(id, "one");
      await before.participant.abort(id);
      const after = await openAndRecover(trial);
      deepEqual(after.prepared, []);
      await rejects(after.participant.prepare(id, []));
      equal(await after.read(), undefined);
    },
  },
  {
    name: "committed changes survive a crash",
    durable: true,
    async run(trial) {
      const before = await openAndRecover(trial);
      await before.participant.commit(await before.prepare("one"));
      const after = await openAndRecover(trial);
      deepEqual(after.prepared, []);
      equal(await after.read(), "one");
    },
  },
];
