import { errorText, OptionError } from "@coterie/host";
import { isFromPage } from "@coterie/service-kit/page-server";
import { type Access, type ConsoleRequest, rightsOf } from "../access.ts";
import { Problem, timeoutMsOf } from "./problem.ts";
import { type ApiAnswer, type ApiRequest, json, type Routes } from "./request.ts";

/** A request as it arrives from a server. */
export interface Arrival extends Omit<ConsoleRequest, "body">, Pick<ApiRequest, "body"> {
  readonly path: string;
  readonly signal: AbortSignal;
  readonly access: () => Access | Promise<Access>;
}

/** A stored value must not be cached by a proxy, or be run by a browser. */
const headers = {
  "cache-control": "no-store",
  "content-security-policy": "default-src 'none'; sandbox",
  "cross-origin-resource-policy": "same-origin",
  "x-content-type-options": "nosniff",
};

const statuses: ReadonlyMap<unknown, number> = new Map([
  ["CLUSTER_MEMBER", 409],
  ["STORE_LIMIT", 413],
]);

function problemOf(error: unknown, isChange: boolean): Problem {
  if (error instanceof Problem) return error;
  if (error instanceof OptionError) return new Problem(400, error.code, error.message);
  const { code, mayCommit } = (error ?? {}) as { readonly code?: string; readonly mayCommit?: boolean };
  const status = statuses.get(code);
  if (status !== undefined) return new Problem(status, code!, errorText(error));
  return new Problem(503, "STORE_UNAVAILABLE", errorText(error), { mayHaveHappened: mayCommit ?? isChange });
}

/** Throws `Problem`. */
async function checkAccess({ method, head, access }: Arrival): Promise<void> {
  // A browser adds the user's cookies to the requests of any site's page, so `authorize` alone would accept them.
  if (isFromPage(head))
    throw new Problem(403, "FOREIGN_ORIGIN", "This API is for programs: web pages cannot use it.");
  let given: Access;
  try {
    given = await access();
  } catch (error) {
    // The sender is not authorized, so only the operator gets the error's message.
    process.emitWarning(`authorize of the console has thrown: ${errorText(error)}`);
    throw new Problem(403, "NO_ACCESS", "The console could not check this request: see the program's log.");
  }
  const rights = rightsOf(given);
  if (rights === undefined)
    throw new Problem(
      403,
      "NO_ACCESS",
      "The console denies access: give a token that its authorize accepts, with --token or COTERIE_API_TOKEN. Without authorize, it serves only direct requests from its own machine.",
    );
  if (method !== "GET" && rights.may !== "write")
    throw new Problem(403, "READ_ONLY", "This user may only read: give a token that may write.");
}

function decoded(name: string): string {
  try {
    return decodeURIComponent(name);
  } catch {
    throw new Problem(400, "MALFORMED_URL", "The path is not valid percent-encoding: write % as %25.");
  }
}

/** Serves routes in a console, to the users that it authorizes. */
export class Api {
  readonly #routes: Routes;
  /** Finds a route and the name after it at the end of a path. */
  readonly #pattern: RegExp;

  constructor(routes: Routes) {
    this.#routes = routes;
    const choices = Object.keys(this.#routes).map((route) => (route.endsWith("/") ? route : `${route}$`));
    this.#pattern = new RegExp(`(${choices.join("|")})(.*)`, "s");
  }

  /**
   * Returns the route of a request; undefined if the request is for the pages. The console does not know the path at which it is
   * mounted, and some servers pass it only that exact path. So the command line names the route in the query.
   */
  routeOf({ query, path, header }: Arrival): string | undefined {
    const named = query.get("api");
    if (named !== null) return named;
    // The console may itself be mounted at a path such as /admin/status.
    const isForPages =
      header("accept")?.includes("text/html") ||
      header("referer") !== undefined ||
      query.has("asset") ||
      query.has("panel");
    return isForPages ? undefined : this.#pattern.exec(path)?.[0];
  }

  /** Every failure is JSON: `{ error: { code, message } }`. */
  async answer(route: string, arrival: Arrival): Promise<ApiAnswer> {
    const answer = await this.#answer(route, arrival).catch((error: unknown) => {
      const problem = problemOf(error, arrival.method !== "GET");
      return json(problem, {}, problem.status);
    });
    return { ...answer, headers: { ...headers, ...answer.headers } };
  }

  async #answer(route: string, arrival: Arrival): Promise<ApiAnswer> {
    await checkAccess(arrival);
    const { method, header, body, signal } = arrival;
    const found = this.#pattern.exec(route);
    if (found?.index !== 0) {
      const known = Object.keys(this.#routes).join(", ");
      throw new Problem(
        404,
        "ROUTE_UNKNOWN",
        `${route.slice(0, 100)} is not a route. The routes are: ${known}.`,
      );
    }
    const handlers = this.#routes[found[1]!]!;
    if (!Object.hasOwn(handlers, method)) {
      const allow = Object.keys(handlers).join(", ");
      return json(new Problem(405, "METHOD_NOT_ALLOWED", `Use ${allow} for ${found[1]}.`), { allow }, 405);
    }
    const query = Object.fromEntries(arrival.query);
    const wait = { signal, timeoutMs: timeoutMsOf(query) };
    return handlers[method]!({ name: decoded(found[2]!), query, header, body, wait, disconnected: signal });
  }
}
