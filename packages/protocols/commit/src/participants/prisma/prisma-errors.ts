/** An error of `pg`, or a `RemoteError`, which keeps only its code and message. */
interface Failure {
  readonly code?: string;
  readonly remoteCode?: string;
  readonly message: string;
  readonly remoteMessage?: string;
  readonly severity?: string;
  readonly constraint?: string;
  readonly table?: string;
  readonly column?: string;
  readonly detail?: string;
  readonly hint?: string;
}

/** Prisma derives its codes, such as P2002, from these kinds. */
const kinds: Readonly<Record<string, string>> = {
  "22001": "LengthMismatch",
  "22003": "ValueOutOfRange",
  "22P02": "InvalidInputValue",
  "23001": "RestrictViolation",
  "23502": "NullConstraintViolation",
  "23503": "ForeignKeyConstraintViolation",
  "23505": "UniqueConstraintViolation",
  "40001": "TransactionWriteConflict",
  "40P01": "TransactionWriteConflict",
  "42703": "ColumnNotFound",
  "42P01": "TableDoesNotExist",
  "53300": "TooManyConnections",
};

/** Does not match Node's codes, such as EPIPE. */
const sqlState = /^[\dFHPX][\dA-Z]{4}$/;

/** Prisma recognizes an adapter's error by its name, and reads the details from `cause`. */
export function adapterError(message: string, cause: object): Error {
  return Object.assign(new Error(message, { cause }), { name: "DriverAdapterError" });
}

/** Converts an error of the database. Returns any other error unchanged. */
export function prismaErrorOf(error: unknown): unknown {
  const failure = (error ?? {}) as Failure;
  const code = failure.remoteCode ?? failure.code ?? "";
  if (!sqlState.test(code)) return error;
  const message = failure.remoteMessage ?? failure.message;
  const named = (pattern: RegExp): string | undefined => pattern.exec(message)?.[1]?.replaceAll('"', "");
  const index = failure.constraint ?? named(/ constraint "([^"]+)"/);
  return adapterError(message, {
    kind: kinds[code] ?? "postgres",
    originalCode: code,
    originalMessage: message,
    code,
    message,
    cause: message,
    severity: failure.severity ?? "ERROR",
    detail: failure.detail,
    hint: failure.hint,
    constraint: index === undefined ? undefined : { index },
    table: failure.table ?? named(/^relation (.+) does not exist$/),
    column: failure.column ?? named(/^column (.+?)(?: of relation .+)? does not exist$/),
  });
}
