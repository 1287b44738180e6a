import { RequestRefusedError } from "../errors.ts";

/** The body of a response that is not a success. */
export interface ErrorBody {
  readonly error?: { readonly code?: string; readonly message?: string; readonly mayHaveHappened?: boolean };
}

/**
 * The URL of a route, such as `/keys?prefix=a`. An address with a path is a console that a program has mounted. The console
 * gets the route in the query, because its server may pass on only that exact path.
 */
export function routeUrl(node: string, route: string): URL {
  const url = new URL(node);
  if (url.pathname === "/") return new URL(url.origin + route);
  const [path = "", query = ""] = route.split("?");
  url.search = query;
  url.searchParams.set("api", path);
  return url;
}

export function authorization(token: string | undefined): Record<string, string> {
  return token ? { authorization: `Bearer ${token}` } : {};
}

/** The error for a response that Coterie has not sent. */
export function foreignResponse({ url, status, redirected }: Response): RequestRefusedError {
  const { origin, pathname } = new URL(url);
  const reason =
    status === 401 || status === 403 || (redirected && status === 200)
      ? "it seems to require a login. Give a token with --token or COTERIE_API_TOKEN, or check --nodes"
      : status === 405
        ? "it refuses the method. A console must get GET, POST, PUT and DELETE"
        : "give --nodes the address of a node, or of a program's console with its path, such as http://127.0.0.1:8080/coterie";
  return new RequestRefusedError(
    status,
    "NOT_COTERIE",
    `${origin}${pathname} does not answer like Coterie (status ${status}): ${reason}.`,
  );
}

/** The error for a response that is not a success. */
export function refusalOf(response: Response, body: ErrorBody | undefined): RequestRefusedError {
  const { code, message } = body?.error ?? {};
  if (typeof code !== "string" || typeof message !== "string") return foreignResponse(response);
  return new RequestRefusedError(response.status, code, message);
}

/** Undefined if the body is not JSON. Throws if the connection breaks. */
export async function bodyOf<Body>(response: Response): Promise<Body | undefined> {
  const text = await response.text();
  try {
    return JSON.parse(text) as Body;
  } catch {
    return undefined;
  }
}

/** The JSON of a successful response. Throws `RequestRefusedError` if it lacks `field`, because another program has sent it. */
export async function answerOf<Answer>(response: Response, field: keyof Answer): Promise<Answer> {
  const body = await bodyOf<Answer>(response);
  if (body?.[field] === undefined) throw foreignResponse(response);
  return body;
}
