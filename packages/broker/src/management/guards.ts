import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { isIP } from "node:net";
import { isLoopback } from "../node/login.ts";
import type { Login } from "../node/logins.ts";
import type { Server } from "../node/server.ts";
import { Fields } from "./fields.ts";
import { badRequest, HttpError } from "./http-error.ts";

/** Whether a Host header is an IP address or `localhost`. Another web site can point any other name at this machine. */
export function isPlainHost(host: string): boolean {
  const { hostname } = URL.parse(`http://${host}`) ?? { hostname: "" };
  return hostname === "localhost" || isIP(hostname.replace(/^\[|\]$/g, "")) > 0;
}

/** A browser adds a remembered password to the requests of any page, so the requests of other sites are refused. */
export function checkSite({ host, origin, "sec-fetch-site": site = "none" }: IncomingHttpHeaders): void {
  const isOwnOrigin = origin === undefined || origin === `http://${host}` || origin === `https://${host}`;
  if (!isOwnOrigin || (site !== "none" && site !== "same-origin"))
    throw new HttpError(403, "forbidden", "Pages of other sites may not use this API.");
}

/** Checks Basic authentication. Throws `HttpError`. */
export async function authenticate(server: Server, { headers, socket }: IncomingMessage): Promise<Login> {
  const [, encoded = ""] = /^Basic +(\S+)$/i.exec(headers.authorization ?? "") ?? [];
  const [, user, password] = /^([^:]+):(.*)$/s.exec(Buffer.from(encoded, "base64").toString()) ?? [];
  if (user === undefined || password === undefined)
    throw new HttpError(401, "not_authorized", "Log in with Basic authentication.");
  // After this, the request sees all changes that were made through other nodes.
  await server.logins.catchUp();
  const isLocal = isLoopback(socket.remoteAddress ?? "") && isPlainHost(headers.host ?? "");
  const login = server.logins.check({ user, password, isLocal });
  if (login !== undefined) return login;
  const hint =
    user === "guest" && !isLocal ? ": guest can log in only at localhost or a loopback address" : "";
  throw new HttpError(401, "not_authorized", `Login failed${hint}`);
}

/** Reads a JSON body. An empty body has no fields. Throws `HttpError`. */
export async function readBody(request: IncomingMessage, bytesMax: number): Promise<Fields> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  // The rest of a long body is read and dropped, because a client that is still sending would miss the reply.
  for await (const chunk of request) {
    bytes += chunk.length;
    if (bytes <= bytesMax) chunks.push(chunk);
  }
  if (bytes > bytesMax) throw new HttpError(413, "bad_request", `The body is longer than ${bytesMax} bytes.`);
  return new Fields(bytes === 0 ? {} : parsed(new TextDecoder().decode(Buffer.concat(chunks))));
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text) ?? {};
  } catch {
    return badRequest("not_json");
  }
}
