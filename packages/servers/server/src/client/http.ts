import { RequestRefusedError } from "../errors.ts";
import { commandName } from "../terminal.ts";

/** The body of a response that is not a success. */
export interface ErrorBody {
  readonly error?: { readonly code?: string; readonly message?: string; readonly mayHaveHappened?: boolean };
}

export const gatewayPath = "/coterie/v1";

/** Whether an address is that of a gateway's routes. Other addresses belong to a console, or to a node of the demo. */
export const isGateway = (node: string): boolean => node.endsWith(gatewayPath);

/**
 * The URL of a route, such as `/keys?prefix=a`. An address with another path than a gateway's is a console. The console
 * gets the route in the query, because its server may pass on only that exact path.
 */
function routeUrl(node: string, route: string): URL {
  if (isGateway(node)) return new URL(node + route);
  const url = new URL(node);
  if (url.pathname === "/") return new URL(url.origin + route);
  const [path = "", query = ""] = route.split("?");
  url.search = query;
  url.searchParams.set("api", path);
  return url;
}

/** Sends one request to one node. */
export async function fetchRoute(node: string, route: string, init: RequestInit): Promise<Response> {
  const url = routeUrl(node, route);
  const headers = new Headers(init.headers);
  // The parsers of the program that has mounted the routes must not read the body. Only the demo's nodes store the type.
  if (init.body && !headers.has("content-type") && (isGateway(node) || url.searchParams.has("api")))
    headers.set("content-type", "application/octet-stream");
  return fetch(url, { ...init, headers, ...(isGateway(node) && { redirect: "manual" }) });
}

export function authorization(token: string | undefined): Record<string, string> {
  return token ? { authorization: `Bearer ${token}` } : {};
}

/** The error for a response that Coterie has not sent. */
export function foreignResponse({ url, status, redirected }: Response): RequestRefusedError {
  const { origin, pathname } = new URL(url);
  if (pathname.includes(`${gatewayPath}/`))
    return new RequestRefusedError(
      status,
      "NOT_COTERIE",
      `${origin} does not answer like a gateway (status ${status}). Give the address of ${commandName()} serve with --url.`,
    );
  const reason =
    status === 401 || status === 403 || (redirected && status === 200)
      ? "it seems to require a login. Give a token with --token or COTERIE_API_TOKEN, or check --nodes"
      : status === 405
        ? "it refuses the method. A console must get GET, POST, PUT and DELETE"
        : "give --nodes the address of a node, or of a program's console with its path, such as http://127.0.0.1:8080/coterie. For a node of serve, use --url instead";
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
  const { origin, pathname } = new URL(response.url);
  if (code === "ROUTE_UNKNOWN" && pathname.includes(`${gatewayPath}/`))
    return new RequestRefusedError(
      response.status,
      code,
      `${origin} has no route ${pathname}. If this program is newer than the node, upgrade the node. For a console, or for the demo, use --nodes.`,
    );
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
