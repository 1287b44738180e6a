import { errorText, isError } from "@coterie/node-kit";
import { limits } from "../../core/limits.ts";

/** The maximum number of errors in a summary. This limit also ends a cycle of causes. */
const errorsMax = 8;
/** The only properties that are shown in addition to the message. Others may hold secrets, such as a request's headers. */
const codeNames = ["status", "statusCode", "code"] as const;

type Thrown = Readonly<Record<string, unknown>>;

/** Describes any thrown value with its causes, and with the errors of an `AggregateError`. Never throws. */
export function summaryOf(thrown: unknown): string {
  let left = errorsMax;
  const describe = (value: unknown): string => {
    left--;
    if (typeof value !== "object" || value === null) return cut(errorText(value));
    let own: string | undefined;
    try {
      own = cut(ownTextOf(value as Thrown));
      const { cause } = value as Thrown;
      const errors: unknown[] =
        isError(value) && "errors" in value && Array.isArray(value.errors)
          ? value.errors.slice(0, errorsMax)
          : [];
      const details = new Set<string>();
      for (const inner of [...errors, cause])
        if (left > 0 && inner !== undefined && inner !== null) details.add(describe(inner));
      // Many errors repeat their cause in their own message.
      const added = [...details].filter((text) => !own!.includes(text));
      return added.length === 0 ? own : `${own.replace(/\.$/, "")}: ${added.join("; ")}`;
    } catch {
      return own ?? cut(errorText(value));
    }
  };
  return describe(thrown);
}

/** Keeps one character more than a reason may have, so that `reasonOf` marks the cut. */
function cut(text: string): string {
  return text.slice(0, limits.reasonLengthMax + 1);
}

function ownTextOf(value: Thrown): string {
  const { message } = value;
  const hasMessage = typeof message === "string" && message !== "";
  if (hasMessage && isError(value)) return message;
  const text = hasMessage ? message : fallbackOf(value);
  const codes = codeNames
    .filter((name) => typeof value[name] === "string" || typeof value[name] === "number")
    .map((name) => `${name} ${value[name]}`);
  return codes.length === 0 ? text : `${text} (${codes.join(", ")})`;
}

function fallbackOf(value: Thrown): string {
  const isPlain = value.toString === undefined || value.toString === Object.prototype.toString;
  return isPlain ? "an object without a message" : String(value);
}
