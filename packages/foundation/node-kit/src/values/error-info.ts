import { errorText } from "../errors.ts";

/** What is kept of a thrown error. It is plain data, which can be stored and sent. */
export interface ErrorInfo {
  readonly name: string;
  readonly message: string;
  readonly code?: string | number | undefined;
  readonly stack?: string | undefined;
  readonly cause?: ErrorInfo | undefined;
  /** The errors of an `AggregateError`. */
  readonly errors?: readonly ErrorInfo[] | undefined;
}

/** The maximum number of errors in a description. This limit also ends a cycle of causes. */
const errorsMax = 8;
const nameLengthMax = 100;

/**
 * Describes any thrown value in at most `lengthMax` characters of JSON, of which the message takes at most a quarter. Properties
 * other than those of `ErrorInfo` are left out, because they may hold secrets, such as a request's headers. Never throws.
 */
export function describeError(thrown: unknown, lengthMax = 4_000): ErrorInfo {
  try {
    for (let stackMax = lengthMax / 2; stackMax >= 1; stackMax = Math.floor(stackMax * 0.7)) {
      const info = infoOf(thrown, stackMax, { left: errorsMax });
      if (JSON.stringify(info).length <= lengthMax) return info;
    }
  } catch {
    // A getter has thrown.
  }
  return { name: "Error", message: cut(errorText(thrown), lengthMax / 8) };
}

function infoOf(thrown: unknown, stackMax: number, budget: { left: number }): ErrorInfo {
  budget.left--;
  const isObject = typeof thrown === "object" && thrown !== null;
  const fields = (isObject ? thrown : { message: String(thrown) }) as Record<string, unknown>;
  const { name, message, code, stack, cause, errors } = fields;
  const inner = (value: unknown): ErrorInfo[] => (budget.left > 0 ? [infoOf(value, stackMax, budget)] : []);
  const [causeInfo] = cause === undefined || cause === null ? [] : inner(cause);
  const isAggregate =
    Array.isArray(errors) && (name === "AggregateError" || thrown instanceof AggregateError);
  const text = typeof message === "string" ? message : fieldsOf(fields);
  const shown = cut(text, Math.ceil(stackMax / 2));
  // A stack begins with the message, which must leave room for the frames.
  const frames = typeof stack === "string" ? stack.replace(text, () => shown) : undefined;
  return {
    name: typeof name === "string" ? cut(name, nameLengthMax) : "Error",
    message: shown,
    ...(typeof code === "string" && { code: cut(code, nameLengthMax) }),
    ...(Number.isFinite(code) && { code: code as number }),
    ...(frames !== undefined && { stack: cut(frames, stackMax) }),
    ...(causeInfo && { cause: causeInfo }),
    ...(isAggregate && { errors: errors.slice(0, errorsMax).flatMap(inner) }),
  };
}

/** Shows a thrown object that has no message, such as `{ status: 402 }`. Nested objects are left out. */
function fieldsOf(thrown: object): string {
  const shown = Object.entries(thrown).filter(([, value]) =>
    ["string", "number", "boolean"].includes(typeof value),
  );
  return JSON.stringify(Object.fromEntries(shown));
}

function cut(text: string, lengthMax: number): string {
  return text.length > lengthMax ? `${text.slice(0, lengthMax - 1).toWellFormed()}…` : text;
}

/** Node.js prints the result like the original error, with its stack and causes. */
export function rebuildError(info: ErrorInfo): Error {
  const { name, message, code, stack = `${name}: ${message}`, cause, errors } = info;
  const options = cause && { cause: rebuildError(cause) };
  const error = errors
    ? new AggregateError(errors.map(rebuildError), message, options)
    : new Error(message, options);
  return Object.assign(error, { name, stack }, code !== undefined && { code });
}

/** The messages of an error and its causes, each once, for a warning. */
export function messagesOf(error: ErrorInfo): string {
  let text = "";
  for (let next: ErrorInfo | undefined = error; next !== undefined; next = next.cause ?? next.errors?.[0])
    if (!text.includes(next.message)) text += `${text && ": "}${next.message}`;
  return text;
}
