import type { IncomingMessage } from "node:http";

/** `unknown`: a proxy may have replaced the address that the page has connected to, so the page must prove its origin. */
export type OriginVerdict = "allowed" | "rejected" | "unknown";

/**
 * Keeps out pages of other sites, which could otherwise connect with their visitor's cookies or network. A page cannot
 * set any header of a WebSocket handshake, so all headers that are read here come from the browser or from a proxy.
 */
export function judgeOrigin(request: IncomingMessage, origins: readonly string[]): OriginVerdict {
  const { origin, host, "sec-fetch-site": site } = request.headers;
  if (origin === undefined || origins.includes("*") || origins.includes(origin)) return "allowed";
  if (!URL.canParse(origin)) return "rejected";
  const page = new URL(origin);
  const parse = (address: string | undefined): URL | undefined => {
    const url = `${page.protocol}//${address}`;
    return address && URL.canParse(url) ? new URL(url) : undefined;
  };
  const forwarded = forwardedHost(request);
  const target = parse(host);
  // Not all browsers send Sec-Fetch-Site with a handshake: Chromium does not.
  if (site === "same-origin" || page.host === host || parse(forwarded)?.host === page.host) return "allowed";
  if (origins.length > 0 || forwarded !== undefined || site === "same-site") return "rejected";
  if (target?.hostname !== page.hostname) return "unknown";
  // Cookies do not tell ports apart. So the same name is only checked if a proxy has written this server's own address.
  return Number(target.port) === request.socket.localPort && isFromProxy(request) ? "unknown" : "rejected";
}

/** The address that the browser has connected to, as reported by the first proxy. */
function forwardedHost({ headers }: IncomingMessage): string | undefined {
  const first = (header: string | string[] | undefined): string | undefined =>
    header?.toString().split(",")[0]?.trim();
  const standard = /(?:^|;)\s*host="?([^";]+)/i.exec(first(headers.forwarded) ?? "")?.[1];
  return standard ?? first(headers["x-forwarded-host"]);
}

/** Browsers write `Upgrade`. The settings in nginx's documentation write `upgrade`. */
function isFromProxy({ headers }: IncomingMessage): boolean {
  return headers.connection === "upgrade" || headers["x-forwarded-for"] !== undefined;
}
