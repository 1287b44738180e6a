// The rules for origins, host names and proxies. Every HTTP and WebSocket entry uses them, and docs/operations/security.md
// describes them. They keep out the pages of other sites, which use their visitor's cookies and network. They do not replace a
// login, because a program can send any header.
import type { IncomingHttpHeaders } from "node:http";

/** The parts of a request that the rules read. An `IncomingMessage` has them. */
export interface RequestHead {
  readonly method?: string | undefined;
  readonly httpVersion?: string | undefined;
  readonly headers: IncomingHttpHeaders;
  /** Undefined with the Fetch API, which does not tell who is connected. */
  readonly socket?: {
    readonly remoteAddress?: string | undefined;
    readonly localPort?: number | undefined;
    readonly encrypted?: boolean;
  };
}

/** `unknown`: a proxy may have replaced the address that the page has connected to, so the page must prove its origin. */
export type OriginVerdict = "allowed" | "rejected" | "unknown";

/** The values of `Refusal.code`, which HTTP servers send with the status 403. */
export type RefusalCode =
  /**
   * A page of another site has sent the request.
   * - May have happened: no
   * - What to do: If the page is the server's own, let the proxy send `X-Forwarded-Host`, including the port.
   */
  | "FOREIGN_ORIGIN"
  /**
   * The request has reached a server on loopback under a host name that a web site could control.
   * - May have happened: no
   * - What to do: Open the server as `localhost` or by its IP address, or let the proxy send `X-Forwarded-Host`.
   */
  | "FOREIGN_HOST";

/** Why a request is refused. The message says what to configure. */
export interface Refusal {
  readonly code: RefusalCode;
  readonly message: string;
}

export const FOREIGN_ORIGIN: Refusal = {
  code: "FOREIGN_ORIGIN",
  message:
    "Requests from pages of other sites are not allowed. If the page is this server's own, let the proxy send X-Forwarded-Host, including the port.",
};

export const FOREIGN_HOST: Refusal = {
  code: "FOREIGN_HOST",
  message:
    "A web site could point this host name at this machine. Open the server as localhost or by its IP address. A proxy must send X-Forwarded-Host, and its own target as Host.",
};

/** The headers that proxies, load balancers and tunnels add. */
const PROXY_HEADER =
  /^(via|cdn-loop|(x-)?forwarded(-.+)?|(x-original|x-envoy|x-proxy|tailscale)-.+|(.+-)?(client|real|remote|connecting|originating)-?(ip|addr))$/;

/** Whether an address or a host name refers to this machine only. */
export function isLoopback(name: string): boolean {
  return /^((.+\.)?localhost\.?|(::ffff:)?127(\.\d+){3}|::1|\[::1\])$/.test(name);
}

function urlOf(host: string | undefined, protocol = "http:"): URL | undefined {
  return (host && URL.parse(`${protocol}//${host}`)) || undefined;
}

/** HTTP/2 has `:authority` in place of `Host`. */
function hostOf({ headers }: RequestHead): string | undefined {
  return headers.host ?? headers[":authority"]?.toString();
}

const nameOf = (request: RequestHead): string => urlOf(hostOf(request))?.hostname ?? "";

/** The address that the browser has connected to, as reported by the first proxy. */
function forwardedHost({ headers }: RequestHead): string | undefined {
  const first = (header: string | string[] | undefined): string | undefined =>
    header?.toString().split(",")[0]?.trim();
  const standard = /(?:^|;)\s*host="?([^";]+)/i.exec(first(headers.forwarded) ?? "")?.[1];
  return standard ?? first(headers["x-forwarded-host"]);
}

/** Whether `Host` is an IP address or `localhost`. No web site can point these at another machine. */
export function hasFixedHost(request: RequestHead): boolean {
  const name = nameOf(request);
  return isLoopback(name) || /^([\d.]+|\[.+\])$/.test(name);
}

/** Whether `Host` has the port on which the request has arrived. */
function namesOwnPort(request: RequestHead): boolean {
  return Number(urlOf(hostOf(request))?.port || 80) === request.socket?.localPort;
}

/** Whether a request shows any sign of a proxy. */
function isProxied({ headers, httpVersion }: RequestHead): boolean {
  // nginx adds no header by default. But it speaks HTTP/1.0, and its settings for WebSockets write `upgrade` in lower case.
  if (httpVersion === "1.0" || headers.connection === "upgrade") return true;
  return Object.keys(headers).some((name) => PROXY_HEADER.test(name));
}

/** Whether a request comes straight from this machine. A request that a proxy has passed on may come from anywhere. */
export function isLocalRequest(request: RequestHead): boolean {
  const name = nameOf(request);
  // Clients copy the address on which a server listens.
  const isLocalName = isLoopback(name) || name === "0.0.0.0" || name === "[::]";
  if (!isLocalName || !isLoopback(request.socket?.remoteAddress ?? "") || isProxied(request)) return false;
  // Another origin belongs to another site, or to a proxy that shows no other sign.
  const { origin } = request.headers;
  return origin === undefined || isOwnOrigin(request, origin);
}

/** Over plain HTTP, a browser marks the GET requests of a page only by the headers that it always sends. */
function isFromBrowser({ headers }: RequestHead): boolean {
  if ((headers.origin ?? headers.referer ?? headers["sec-fetch-site"]) !== undefined) return true;
  if (headers["user-agent"]?.startsWith("Mozilla/")) return true;
  // Some browsers let a page replace User-Agent. Node's `fetch` sends both of these headers, and a page cannot add the second.
  return headers["accept-language"] !== undefined && headers["sec-fetch-mode"] === undefined;
}

/**
 * Whether a browser has reached the loopback interface by a name that a web site may control (DNS rebinding). The browser then
 * treats that site's page as this server's own.
 */
export function isRebound(request: RequestHead): boolean {
  const { headers, socket } = request;
  if (!isLoopback(socket?.remoteAddress ?? "") || !isFromBrowser(request)) return false;
  // A web site cannot register a name without a dot.
  if (hasFixedHost(request) || /^[\w-]+$/.test(nameOf(request))) return false;
  // With TLS, the browser has checked the name against a certificate.
  if (socket?.encrypted || headers.origin === `https://${hostOf(request)}`) return false;
  // A page can add a proxy's headers to its HTTP requests, but not to a WebSocket handshake.
  return !isProxied(request) || (headers.upgrade === undefined && namesOwnPort(request));
}

/** Whether an origin has the address that the browser has connected to. */
function isOwnOrigin(request: RequestHead, origin: string): boolean {
  const page = URL.parse(origin);
  const addresses = [hostOf(request), forwardedHost(request)];
  return page !== null && addresses.some((address) => urlOf(address, page.protocol)?.host === page.host);
}

/** Whether the browser says that a page of another origin has sent an HTTP request. */
export function isCrossOrigin(request: RequestHead): boolean {
  const { method = "GET", headers } = request;
  // Browsers send Sec-Fetch-Site only to HTTPS and to localhost.
  const { "sec-fetch-site": site = "none" } = headers;
  if (site !== "none") return site !== "same-origin";
  const origin = headers.origin ?? (isRead(method) ? undefined : headers.referer);
  return origin !== undefined && !isOwnOrigin(request, origin);
}

const isRead = (method: string): boolean => method === "GET" || method === "HEAD";

/** Whether the user has followed a link or a redirect. The page that had the link cannot read the response. */
export function isLink({ method = "GET", headers }: RequestHead): boolean {
  return isRead(method) && headers["sec-fetch-mode"] === "navigate";
}

/** Whether any page has sent a request. An API that is only for programs refuses such requests. */
export function isFromPage(request: RequestHead): boolean {
  return request.headers.origin !== undefined || isCrossOrigin(request);
}

/** Whether a proxy has replaced the name or dropped the port that the browser has connected to, so that `Origin` cannot match. */
export function hidesAddress(request: RequestHead): boolean {
  const { origin = "", "sec-fetch-site": site } = request.headers;
  const page = URL.parse(origin);
  if (page === null || site !== undefined || !isProxied(request)) return false;
  const forwarded = forwardedHost(request);
  if ((forwarded ?? hostOf(request)) === page.hostname) return true;
  const isTarget = hasFixedHost(request) || !nameOf(request).includes(".") || namesOwnPort(request);
  return forwarded === undefined && isTarget;
}

/**
 * The rule for an HTTP server that has no login. Other sites may link to it, and nothing more. `isChange` marks a request that
 * changes something although its method may be GET.
 */
export function refusalOf(request: RequestHead, isChange = false): Refusal | undefined {
  if (isRebound(request)) return FOREIGN_HOST;
  const judged = isChange ? { method: "POST", headers: request.headers } : request;
  return isCrossOrigin(judged) && !isLink(judged) ? FOREIGN_ORIGIN : undefined;
}

/**
 * The rule for a WebSocket handshake. A page cannot set any of its headers, so they all come from the browser or from a proxy.
 * `isOpenToAll`: the server has no login, so a page needs none of its visitor's cookies.
 */
export function judgeOrigin(
  request: RequestHead,
  origins: readonly string[],
  isOpenToAll: boolean,
): OriginVerdict {
  const { origin, "sec-fetch-site": site } = request.headers;
  if (origin === undefined || origins.includes("*") || origins.includes(origin)) return "allowed";
  const page = URL.parse(origin);
  if (page === null) return "rejected";
  const isOwn = isOwnOrigin(request, origin);
  // Otherwise, `Host` is the target of a proxy that adds no header.
  const isBrowsersHost = isOwn || namesOwnPort(request);
  if (isOpenToAll && isBrowsersHost && isRebound(request)) return "rejected";
  // Not all browsers send Sec-Fetch-Site with a handshake: Chromium does not.
  if (isOwn || site === "same-origin") return "allowed";
  if (origins.length > 0 || forwardedHost(request) !== undefined || site === "same-site") return "rejected";
  if (nameOf(request) !== page.hostname) return "unknown";
  // Cookies do not tell ports apart. So the same name is only checked if a proxy has written this server's own address.
  return namesOwnPort(request) && isProxied(request) ? "unknown" : "rejected";
}
