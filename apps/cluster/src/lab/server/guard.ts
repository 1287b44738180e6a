import { createHash, timingSafeEqual } from "node:crypto";
import { FOREIGN_ORIGIN, isCrossOrigin, isLink, isLocalRequest } from "@coterie/node-kit/web-server";
import { Problem } from "@coterie/service-kit/internal/http-api";
import type { FastifyInstance, FastifyRequest } from "fastify";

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
 * token, the server must listen on loopback, and accepts only direct local requests. With a token, every request must
 * contain the token. A browser gets it from an address with `?token=`, and stores it as a cookie.
 */
export function guard(server: FastifyInstance, token: string | undefined): void {
  server.addHook("onRequest", async (request, reply) => {
    if (isCrossOrigin(request.raw) && !isLink(request.raw))
      throw new Problem(403, FOREIGN_ORIGIN.code, FOREIGN_ORIGIN.message);
    if (token === undefined) {
      if (isLocalRequest(request.raw)) return;
      throw new Problem(
        403,
        "FOREIGN_HOST",
        "This server is for this machine only: open it as localhost. For a proxy, start it with --page 0.0.0.0:PORT, which adds a token.",
      );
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
