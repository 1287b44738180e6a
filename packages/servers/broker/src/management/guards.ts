import type { IncomingMessage } from "node:http";
import { FOREIGN_ORIGIN, isCrossOrigin, isLocalRequest, readBody } from "@coterie/node-kit/web-server";
import { OptionError, parseExactJson } from "@coterie/options";
import { decodeBody } from "@coterie/service-kit/internal/http-api";
import type { Login } from "../node/access/logins.ts";
import type { Server } from "../node/server.ts";
import { Fields } from "./fields.ts";
import { badRequest, HttpError } from "./http-error.ts";

/** A browser adds a remembered password to the requests of any page, so the requests of other sites are refused. */
export function checkSite(request: IncomingMessage): void {
  if (isCrossOrigin(request)) throw new HttpError(403, "forbidden", FOREIGN_ORIGIN.message);
}

/** Checks Basic authentication. Throws `HttpError`. */
export async function authenticate(server: Server, request: IncomingMessage): Promise<Login> {
  const [, encoded = ""] = /^Basic +(\S+)$/i.exec(request.headers.authorization ?? "") ?? [];
  const [, user, password] = /^([^:]+):(.*)$/s.exec(Buffer.from(encoded, "base64").toString()) ?? [];
  if (user === undefined || password === undefined)
    throw new HttpError(401, "not_authorized", "Log in with Basic authentication.");
  // After this, the request sees all changes that were made through other nodes.
  await server.logins.catchUp();
  const isLocal = isLocalRequest(request);
  const login = server.logins.check({ user, password, isLocal });
  if (login !== undefined) return login;
  const hint =
    user === "guest" && !isLocal
      ? ": guest can log in only at localhost or a loopback address, and not through a proxy. Create another user."
      : "";
  throw new HttpError(401, "not_authorized", `Login failed${hint}`);
}

/** Reads a JSON body. An empty body has no fields. Throws `HttpError`. */
export async function readFields(request: IncomingMessage, bytesMax: number): Promise<Fields> {
  const body = await readBody(request, bytesMax);
  if (body === undefined)
    throw new HttpError(413, "bad_request", `The body is longer than ${bytesMax} bytes.`);
  return new Fields(body.length === 0 ? {} : parsed(body, request.headers["content-type"]));
}

function parsed(body: Uint8Array, contentType: string | undefined): unknown {
  try {
    return parseExactJson(decodeBody(body, contentType)) ?? {};
  } catch (error) {
    return badRequest(error instanceof OptionError ? error.message : "not_json");
  }
}
