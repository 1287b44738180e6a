import { createHash, timingSafeEqual } from "node:crypto";
import { Problem } from "@coterie/console/api";
import type { FastifyInstance, FastifyRequest } from "fastify";

/** Whether a host name refers to this machine only. */
export function isLoopback(host: string): boolean {
  return /^(localhost|127(\.\d+){3}|\[?::1\]?)$/.test(host);
}

const cookie = "coterie-token";

function isSame(given: string, token: string): boolean {
  const [a, b] = [given, token].map((text) => createHash("sha256").update(text).digest());
  return timingSafeEqual(a!, b!);
}

function tokenOf({ headers }: FastifyRequest): string {
  const bearer = /^Bearer (\S+)$/i.exec(headers.authorization ?? "")?.[1];
  const kept = new RegExp(`(?:^|;\\s*)${cookie}=([^;\\s]+)`).exec(headers.cookie ?? "")?.[1];
  return bearer ?? kept ?? "";
}

/**
 * Protects the fault-injection routes from pages of other sites in the user's browser (CSRF and DNS rebinding). Without a
 * token, the server must listen on loopback, and accepts only loopback names as `Host`. With a token, every request must
 * contain the token. A browser gets it from an address with `?token=`, and stores it as a cookie.
 */
export function guard(server: FastifyInstance, token: string | undefined): void {
  server.addHook("onRequest", async (request, reply) => {
    const { host = "", origin } = request.headers;
    if (origin !== undefined && URL.parse(origin)?.host !== host)
      throw new Problem(403, "FOREIGN_ORIGIN", "Requests from pages of other sites are not allowed.");
    if (token === undefined) {
      if (isLoopback(URL.parse(`http://${host}`)?.hostname ?? "")) return;
      throw new Problem(403, "FOREIGN_HOST", "This server is for this machine only: open it as localhost.");
    }
    const { pathname, searchParams } = new URL(request.url, "http://any");
    const given = searchParams.get("token");
    if (pathname === "/" && given !== null && isSame(given, token))
      return reply
        .header("set-cookie", `${cookie}=${token}; HttpOnly; SameSite=Strict; Path=/`)
        .header("cache-control", "no-store")
        .redirect("/", 303);
    if (!isSame(tokenOf(request), token))
      throw new Problem(
        401,
        "TOKEN_MISSING",
        "Open the address that coterie start has printed, including its token.",
      );
  });
}
