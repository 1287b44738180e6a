import { BusyError, errorText, StoppedError, TimeoutError } from "@coterie/node-kit";
import { emitWarning, OptionError } from "@coterie/options";
import { Problem, timeoutMsOf } from "./problem.ts";
import { type ApiAnswer, type ApiRequest, json, queryOf, type Routes } from "./request.ts";

/** A request before its route is known. */
export interface RoutedRequest extends Pick<ApiRequest, "header" | "body" | "trace" | "waitEnded"> {
  readonly method: string;
  readonly query: URLSearchParams;
  /** The URL as it was sent. Unlike `query`, it shows whether the percent escapes are valid. */
  readonly url?: string | undefined;
  readonly signal: AbortSignal;
}

/** A stored value must not be cached by a proxy, or be run by a browser. */
const headers = {
  "cache-control": "no-store",
  "content-security-policy": "default-src 'none'; sandbox",
  "cross-origin-resource-policy": "same-origin",
  "x-content-type-options": "nosniff",
};

const statuses: ReadonlyMap<unknown, number> = new Map([
  ["WORKFLOW_USAGE", 400],
  ["OBJECTS_VALUE", 400],
  ["STORE_VALUE", 400],
  ["STATE_MACHINE_NOT_KEPT", 400],
  ["COTERIE_INVALID_INPUT", 400],
  ["COTERIE_ACCESS_DENIED", 403],
  ["OBJECTS_UNKNOWN_METHOD", 404],
  ["WORKFLOW_NOT_FOUND", 404],
  ["QUEUE_NO_MESSAGE", 404],
  ["CLUSTER_MEMBER", 409],
  ["QUEUE_ELSEWHERE", 409],
  ["QUEUE_FLOW_CONFLICT", 409],
  ["OBJECTS_LIMIT", 413],
  ["STORE_LIMIT", 413],
  ["RAFT_COMMAND_TOO_LARGE", 413],
  ["LOG_COMMAND_TOO_LARGE", 413],
  ["COORDINATION_FULL", 507],
  ["QUEUE_FULL", 507],
  ["QUEUE_GROUP_LIMIT", 507],
]);

/** The codes of a log, a disk or a connection that fails, and of calls that a failover or an upgrade has interrupted. */
const outageCodes =
  /^(LOG|RAFT|PAXOS|ZAB|DISK|JOURNAL)_|_(TIMEOUT|BUSY|STOPPED|CORRUPT|OUTCOME_UNKNOWN|SESSION_EXPIRED|ANSWER_FORGOTTEN)$|^(ERR_UNREACHABLE|ECONNRESET|STORE_COMPACTED|STORE_LEASE_LOST|OBJECTS_VERSION)$/;

/** Whether the same request may succeed later, or on another node. */
function isOutage(error: unknown): boolean {
  if ([TimeoutError, BusyError, StoppedError].some((kind) => error instanceof kind)) return true;
  const { name, code } = (error ?? {}) as { readonly name?: string; readonly code?: unknown };
  return name === "AbortError" || name === "TimeoutError" || outageCodes.test(String(code));
}

/** The answer to an error. Warns of an unexpected one. */
export function problemOf(error: unknown, isChange: boolean): Problem {
  if (error instanceof Problem) return error;
  if (error instanceof OptionError) return new Problem(400, error.code, error.message);
  const { code, mayCommit } = (error ?? {}) as { readonly code?: string; readonly mayCommit?: boolean };
  const status = statuses.get(code);
  if (status !== undefined) return new Problem(status, code!, errorText(error));
  const details = { mayHaveHappened: mayCommit ?? isChange };
  if (isOutage(error)) return new Problem(503, "STORE_UNAVAILABLE", errorText(error), details);
  emitWarning(`An HTTP request has failed unexpectedly: ${errorText(error, "stack")}`);
  return new Problem(500, "INTERNAL", errorText(error), details);
}

/** Adds the headers that every answer has. Every failure becomes JSON: `{ error: { code, message } }`. */
export async function answerSafely(method: string, answering: Promise<ApiAnswer>): Promise<ApiAnswer> {
  const answer = await answering.catch((error: unknown) => {
    const problem = problemOf(error, method !== "GET");
    return json(problem, error instanceof BusyError ? { "retry-after": "1" } : {}, problem.status);
  });
  return { ...answer, headers: { ...headers, ...answer.headers } };
}

function decoded(name: string): string {
  try {
    return decodeURIComponent(name);
  } catch {
    throw new Problem(400, "MALFORMED_URL", "The path is not valid percent-encoding: write % as %25.");
  }
}

/** The names in a path; undefined if the path belongs to another route. */
function namesIn(path: string, route: string): string[] | undefined {
  if (route.endsWith("/")) return path.startsWith(route) ? [path.slice(route.length)] : undefined;
  const [given, wanted] = [path.split("/"), route.split("/")];
  const isName = (_: string, i: number): boolean => wanted[i]!.startsWith("{");
  const fits = (part: string, i: number): boolean => (isName(part, i) ? part !== "" : part === wanted[i]);
  return given.length === wanted.length && given.every(fits) ? given.filter(isName) : undefined;
}

/** Calls the handler for a path. Throws `Problem`, and the handler's errors. */
export async function runRoute(routes: Routes, path: string, request: RoutedRequest): Promise<ApiAnswer> {
  const { method, header, body, signal, trace, waitEnded } = request;
  const route = Object.keys(routes).find((one) => namesIn(path, one));
  if (route === undefined) {
    const known = Object.keys(routes).join(", ");
    throw new Problem(
      404,
      "ROUTE_UNKNOWN",
      `${path.slice(0, 100)} is not a route. The routes are: ${known}.`,
    );
  }
  const handlers = routes[route]!;
  if (!Object.hasOwn(handlers, method)) {
    const allow = Object.keys(handlers).join(", ");
    return json(new Problem(405, "METHOD_NOT_ALLOWED", `Use ${allow} for ${route}.`), { allow }, 405);
  }
  // Many HTTP clients write a list as `tags=a&tags=b`.
  const query = queryOf(request.url ?? `?${request.query}`, ["tags"]);
  const wait = { signal, timeoutMs: timeoutMsOf(query) };
  const [name = "", ...moreNames] = namesIn(path, route)!.map(decoded);
  return handlers[method]!({
    name,
    moreNames,
    query,
    header,
    body,
    wait,
    disconnected: signal,
    waitEnded,
    trace,
  });
}
