import { OptionError, parseExactJson } from "@coterie/options";
import {
  type ApiRequest,
  decodeBody,
  Problem,
  problemOf,
  wholeNumber,
} from "@coterie/service-kit/internal/http-api";
import { parameters } from "./openapi.ts";

export const malformed = (message: string): Problem => new Problem(400, "MALFORMED_REQUEST", message);

/** Undefined for an empty body. Throws `Problem`. */
export async function jsonBody({ body }: ApiRequest): Promise<unknown> {
  const bytes = await body();
  try {
    return bytes.length === 0 ? undefined : parseExactJson(decodeBody(bytes));
  } catch (error) {
    if (error instanceof OptionError) throw malformed(error.message);
    throw malformed(
      'The body is not JSON in UTF-8. Send a value such as {"to":"ada"}, or "text" with its quotes.',
    );
  }
}

/** Common proxies give up after 60 s, and the caller would not learn the number of its job. */
const waitMsMax = 54_000;

/** Reads a parameter within the bounds that the description gives. Throws `Problem`. */
export function numberOf({ query }: ApiRequest, name: keyof typeof parameters): number {
  const { minimum, maximum, default: usual } = parameters[name].schema;
  const value = wholeNumber(name, query[name] ?? usual, [minimum, maximum], "MALFORMED_REQUEST");
  return name === "waitMs" ? Math.min(value, waitMsMax) : value;
}

/** The parameter `tags`. Spaces around a comma belong to no tag. */
export const tagsIn = ({ query }: ApiRequest): string[] | undefined =>
  query.tags?.split(",").map((tag) => tag.trim());

/** The id that makes a repeated request harmless. Throws `Problem`. */
export function idempotencyKey({ query, header }: ApiRequest): string | undefined {
  // The draft of the IETF puts the key in quotes.
  const key = header("idempotency-key")?.replace(/^"(.*)"$/, "$1");
  if (key !== undefined && query.id !== undefined && key !== query.id)
    throw malformed("The parameter id and the header Idempotency-Key differ. Send only one of them.");
  return query.id ?? key;
}

/** Converts the values that the services store, and that JSON would lose or refuse. */
export function plain(value: unknown): unknown {
  if (typeof value === "bigint") return String(value);
  if (typeof value !== "object" || value === null || value instanceof Date) return value;
  if (value instanceof Uint8Array)
    return Buffer.from(value.buffer, value.byteOffset, value.length).toString("base64");
  if (Symbol.iterator in value) return Array.from(value as Iterable<unknown>, plain);
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, plain(inner)]));
}

/** Handles the failure of a read that follows a change. The read's own error would say that nothing has happened. */
export function afterChange(done: string, details: { readonly id?: number } = {}): (error: unknown) => never {
  return (error) => {
    const { status, code, message } = problemOf(error, true);
    throw new Problem(status, code, `${done} ${message}`, { mayHaveHappened: true, ...details });
  };
}
