import { errorText } from "@coterie/node-kit";
import { isFromPage } from "@coterie/node-kit/web-server";
import { emitWarning } from "@coterie/options";
import {
  type ApiAnswer,
  type ApiRequest,
  answerSafely,
  Problem,
  type Routes,
  runRoute,
} from "@coterie/service-kit/internal/http-api";
import { type Access, type ConsoleRequest, rightsOf } from "../access.ts";

/** A request as it arrives from a server. */
export interface Arrival extends Omit<ConsoleRequest, "body">, Pick<ApiRequest, "body"> {
  readonly path: string;
  readonly url: string | undefined;
  readonly signal: AbortSignal;
  readonly access: () => Access | Promise<Access>;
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
    emitWarning(`authorize of the console has thrown: ${errorText(error)}`);
    throw new Problem(403, "NO_ACCESS", "The console could not check this request: see the program's log.");
  }
  const rights = rightsOf(given);
  if (rights === undefined)
    throw new Problem(
      403,
      "NO_ACCESS",
      "The console denies access: give a token that its authorize accepts, with --token or COTERIE_API_TOKEN.",
    );
  if (method !== "GET" && rights.may !== "write")
    throw new Problem(403, "READ_ONLY", "This user may only read: give a token that may write.");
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
  answer(route: string, arrival: Arrival): Promise<ApiAnswer> {
    const answering = checkAccess(arrival).then(() => runRoute(this.#routes, route, arrival));
    return answerSafely(arrival.method, answering);
  }
}
