// Implements the driver-adapter interface of Prisma 7, which @prisma/driver-adapter-utils declares, without importing it.
import { OptionError } from "@coterie/options";
import { EndedError } from "../../errors.ts";
import { beforeVoteOf } from "../before-vote.ts";
import { Checkouts, refuse, sendDriverQuery } from "../driver-query.ts";
import type { Perform } from "../participant.ts";
import { PerformingPostgresSession, type PostgresSession } from "../postgres/postgres-session.ts";
import { prismaErrorOf } from "./prisma-errors.ts";
import { type ArgType, parameterOf, type ResultSet, resultSetOf, type TextResult } from "./prisma-values.ts";
import { refusingPrisma8 } from "./refuse-prisma-8.ts";

/** The option `adapter` of a `PrismaClient`. Only Prisma calls it. */
export interface PrismaAdapter {
  readonly provider: "postgres";
  readonly adapterName: string;
  // biome-ignore lint/suspicious/noExplicitAny: Prisma's types would be a dependency, and change between its versions.
  connect(): Promise<any>;
}

interface Query {
  readonly sql: string;
  readonly args?: readonly unknown[];
  readonly argTypes?: readonly ArgType[];
}

const names = { provider: "postgres", adapterName: "@coterie/commit" } as const;
const rolledBack =
  "Prisma has rolled back a $transaction or a nested write, so the whole transaction cannot commit. Do not catch that error inside coordinator.transaction.";

/** Counts for all adapters, because several can share one transaction. */
let transactionCount = 0;

/**
 * Returns a driver adapter for Prisma 7: `new PrismaClient({ adapter: asPrismaAdapter(tx.on(participant)) })`. All queries of
 * that client run in the session's transaction, which aborts if Prisma rolls anything back. Throws `OptionError`.
 */
export function asPrismaAdapter(session: PostgresSession): PrismaAdapter;
export function asPrismaAdapter(session: PostgresSession, options?: unknown): PrismaAdapter {
  // `map` adds a number.
  if (typeof options === "object" && Object.values(options ?? {}).some((one) => one !== undefined))
    throw new OptionError("asPrismaAdapter has no options. Instead of schema, give each model @@schema.");
  if (!(session instanceof PerformingPostgresSession))
    throw new OptionError(
      "asPrismaAdapter expects tx.on(participant), where the participant is a PostgreSQL database. Outside a transaction, use @prisma/adapter-pg.",
    );
  const connection = new SharedConnection(session.perform);
  const adapter = {
    ...queryable((query) => connection.sendInTurn(query)),
    executeScript: async (sql: string) => void (await connection.sendInTurn({ sql })),
    startTransaction: (isolationLevel?: string) => startTransaction(connection, isolationLevel),
    getConnectionInfo: () => ({ supportsRelationJoins: true }),
    dispose: async () => {},
  };
  return refusingPrisma8(session.perform, { ...names, connect: async () => adapter });
}

function queryable(send: (query: Query) => Promise<TextResult>): object {
  return {
    ...names,
    queryRaw: async (query: Query): Promise<ResultSet> => resultSetOf(await send(query)),
    executeRaw: async (query: Query): Promise<number> => (await send(query)).rowCount ?? 0,
  };
}

/**
 * Prisma starts a transaction for `$transaction` and for each nested write. It is not a savepoint, because a rollback to that
 * would silently undo the statements that other sessions of the participant have sent in the meantime.
 */
async function startTransaction(connection: SharedConnection, isolationLevel?: string): Promise<object> {
  const endTurn = await connection.takeTurn();
  try {
    // PostgreSQL refuses to change the level after the first query.
    if (isolationLevel) await connection.send({ sql: `SET TRANSACTION ISOLATION LEVEL ${isolationLevel}` });
  } catch (error) {
    endTurn();
    throw error;
  }
  const inner = ++transactionCount;
  let isUsed = false;
  const undo = (): void => {
    if (isUsed) connection.forbidCommit();
  };
  return {
    ...queryable((query) => {
      isUsed = true;
      return connection.send(query, inner);
    }),
    // Prisma then sends neither COMMIT nor ROLLBACK.
    options: { usePhantomQuery: true },
    commit: async () => endTurn(),
    rollback: async () => {
      undo();
      endTurn();
    },
    createSavepoint: async () => {},
    rollbackToSavepoint: async () => undo(),
  };
}

/** Prisma expects a connection for each of its transactions. They take turns on this one, so that they stay isolated. */
class SharedConnection {
  readonly #perform: Perform;
  readonly #checkouts: Checkouts;
  #lastTurn: Promise<void> | undefined;
  #isRolledBack = false;
  #hasEnded = false;

  constructor(perform: Perform) {
    this.#perform = perform;
    this.#checkouts = new Checkouts(perform);
    beforeVoteOf(perform)?.(() => {
      if (this.#isRolledBack) refuse(perform, rolledBack);
    });
  }

  /** Resolves with the function that ends the turn. */
  async takeTurn(): Promise<() => void> {
    const before = this.#lastTurn;
    const turn = this.#checkouts.take(Promise.withResolvers<void>());
    this.#lastTurn = turn.promise;
    await before;
    return () => {
      this.#checkouts.release();
      turn.resolve();
    };
  }

  async sendInTurn(query: Query): Promise<TextResult> {
    const endTurn = await this.takeTurn();
    return this.send(query).finally(endTurn);
  }

  async send({ sql, args = [], argTypes = [] }: Query, inner?: number): Promise<TextResult> {
    // The statement would see changes that Prisma takes for undone.
    if (this.#isRolledBack && !this.#hasEnded) throw refuse(this.#perform, rolledBack);
    const values = args.map((value, at) => parameterOf(value, argTypes[at]));
    const query = { text: sql, values, options: { rowMode: "array", unparsed: true }, inner };
    try {
      // A text with several statements has a list of results.
      return [await sendDriverQuery(this.#perform, "postgres", query)].flat().at(-1) as TextResult;
    } catch (error) {
      this.#hasEnded ||= error instanceof EndedError;
      throw prismaErrorOf(error);
    }
  }

  /** Refuses only before the vote if it can, so that the outcome has the work function's own error if that throws. */
  forbidCommit(): void {
    this.#isRolledBack = true;
    if (beforeVoteOf(this.#perform) === undefined) refuse(this.#perform, rolledBack);
  }
}
