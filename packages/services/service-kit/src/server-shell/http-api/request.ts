import type { Wait } from "@coterie/ports";
import type { TraceContext } from "../../blocks/index.ts";
import { decodeQuery } from "./decoding.ts";
import { Problem, wellFormed } from "./problem.ts";

/** A request for one route of the API, whichever server it comes from. */
export interface ApiRequest {
  /** The key, lock or member that follows the route's name. */
  readonly name: string;
  /** The further names in a route such as `/jobs/{name}/{id}`. */
  readonly moreNames?: readonly string[];
  readonly query: Readonly<Record<string, string>>;
  readonly header: (name: string) => string | undefined;
  /** Throws `Problem` if the body is too long. */
  readonly body: () => Promise<Uint8Array>;
  /** How long the backend may wait for the cluster. Reading it may throw `Problem`. */
  readonly wait: Wait & { readonly timeoutMs: number };
  readonly disconnected: AbortSignal;
  /** Ends a wait for news or for a lock. Aborted with `disconnected`, and when the server begins to close. */
  readonly waitEnded?: AbortSignal | undefined;
  /** The span that the request's jobs and runs continue. */
  readonly trace?: TraceContext | undefined;
}

export interface ApiAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Uint8Array | AsyncIterable<Uint8Array> | null;
}

/** Handlers by route and method. A route that ends with a slash is followed by a name, and `{name}` stands for one segment. */
export type Routes = Readonly<
  Record<string, Readonly<Record<string, (request: ApiRequest) => Promise<ApiAnswer>>>>
>;

export const noContent: ApiAnswer = { status: 204, headers: {}, body: null };

export function json(value: unknown, headers: ApiAnswer["headers"] = {}, status = 200): ApiAnswer {
  return { status, headers: { "content-type": "application/json", ...headers }, body: JSON.stringify(value) };
}

/** Reads the first chunk before the response begins, so that an early error still gets its status. */
export async function stream(type: string, chunks: AsyncIterable<Uint8Array>): Promise<ApiAnswer> {
  const rest = chunks[Symbol.asyncIterator]();
  let first: IteratorResult<Uint8Array> | undefined = await rest.next();
  const body: AsyncIterableIterator<Uint8Array> = {
    [Symbol.asyncIterator]: () => body,
    async next() {
      const known = first;
      first = undefined;
      return known ?? rest.next();
    },
    return: async () => (await rest.return?.()) ?? { done: true, value: undefined },
  };
  return { status: 200, headers: { "content-type": type }, body };
}

export const isStream = (body: ApiAnswer["body"]): body is AsyncIterable<Uint8Array> =>
  typeof body === "object" && body !== null && Symbol.asyncIterator in body;

export const bodyBytesMax: number = 1024 * 1024;

/** Throws `Problem` if the body was too long to be read. */
export function demandBody(body: Uint8Array | undefined): Uint8Array {
  if (body !== undefined) return body;
  throw new Problem(
    413,
    "VALUE_TOO_LARGE",
    `A value, a transaction or an input has at most ${bodyBytesMax} bytes. Split it over several keys.`,
  );
}

/** Throws `Problem` if a body is compressed or partial. Its bytes would otherwise be stored as if they were the value. */
export function demandPlainBody(header: ApiRequest["header"]): void {
  // Some clients name their charset in this header.
  if (!/^(identity|utf-?8)?$/i.test(header("content-encoding") ?? ""))
    throw new Problem(415, "UNSUPPORTED_ENCODING", "Send the body uncompressed, without Content-Encoding.");
  if (header("content-range") !== undefined)
    throw new Problem(400, "MALFORMED_REQUEST", "Send the whole body, without Content-Range.");
}

/** The parameters of a URL. Joins the repeated values of `lists` with commas. Throws `Problem`. */
export function queryOf(url: string, lists: readonly string[]): ApiRequest["query"] {
  return wellFormed(() => decodeQuery(/\?(.*)/s.exec(url)?.[1] ?? "", lists));
}
