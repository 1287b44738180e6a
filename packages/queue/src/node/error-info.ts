import { limits } from "../core/limits.ts";

/** What is kept of a thrown error. It is plain data, which can be stored and sent. */
export interface ErrorInfo {
  readonly name: string;
  readonly message: string;
  readonly code?: string | number;
  readonly stack?: string;
  readonly cause?: ErrorInfo;
  /** The errors of an `AggregateError`. */
  readonly errors?: readonly ErrorInfo[];
}

/** The maximum number of errors in a record. This limit also ends a cycle of causes. */
const errorsMax = 8;
const nameLengthMax = 100;

/** Converts an error to the text that is stored with its message. Undefined for a value that is no object. Never throws. */
export function encodeError(thrown: unknown): string | undefined {
  if (typeof thrown !== "object" || thrown === null) return undefined;
  try {
    for (let lengthMax = limits.errorLengthMax / 2; lengthMax >= 1; lengthMax = Math.floor(lengthMax * 0.7)) {
      const text = JSON.stringify(infoOf(thrown, lengthMax, { left: errorsMax }));
      if (text.length <= limits.errorLengthMax) return text;
    }
  } catch {
    // A getter has thrown.
  }
  return undefined;
}

/** Other properties are left out, because they may hold secrets, such as a request's headers. */
function infoOf(thrown: unknown, lengthMax: number, budget: { left: number }): ErrorInfo {
  budget.left--;
  const isObject = typeof thrown === "object" && thrown !== null;
  const { name, message, code, stack, cause, errors } = (
    isObject ? thrown : { message: String(thrown) }
  ) as Record<string, unknown>;
  const inner = (value: unknown): ErrorInfo[] => (budget.left > 0 ? [infoOf(value, lengthMax, budget)] : []);
  const [causeInfo] = cause === undefined || cause === null ? [] : inner(cause);
  const isAggregate =
    Array.isArray(errors) && (name === "AggregateError" || thrown instanceof AggregateError);
  const text = typeof message === "string" ? message : "";
  const shown = cut(text, Math.ceil(lengthMax / 2));
  return {
    name: typeof name === "string" ? cut(name, nameLengthMax) : "Error",
    message: shown,
    ...(typeof code === "string" && { code: cut(code, nameLengthMax) }),
    ...(typeof code === "number" && { code }),
    // A stack begins with the message, which must leave room for the frames.
    ...(typeof stack === "string" && {
      stack: cut(
        stack.replace(text, () => shown),
        lengthMax,
      ),
    }),
    ...(causeInfo && { cause: causeInfo }),
    ...(isAggregate && { errors: errors.slice(0, errorsMax).flatMap(inner) }),
  };
}

function cut(text: string, lengthMax: number): string {
  return text.length > lengthMax ? `${text.slice(0, lengthMax - 1).toWellFormed()}…` : text;
}

/** The property `cause` for a stored error; no property if there is none. */
export function causeOf(stored: string | undefined): { readonly cause?: ErrorInfo } {
  return stored ? { cause: JSON.parse(stored) as ErrorInfo } : {};
}
