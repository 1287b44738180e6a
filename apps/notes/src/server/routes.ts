import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import type { DocumentServer } from "@coterie/crdt-sync";
import { readBody, refusalOf } from "@coterie/node-kit/web-server";
import { decodeBody } from "@coterie/service-kit/internal/http-api";
import { ApiError, type Session } from "../api.ts";
import { type Accounts, type Secret, sessionMs } from "./accounts.ts";
import type { Lists } from "./lists.ts";

const bodyBytesMax = 4_096;

/** Browsers send a cookie to all ports of a host, so the name includes the port. */
const cookieNameOf = ({ socket }: IncomingMessage): string => `notes-${socket.localPort}`;

export function secretOf(request: IncomingMessage, key: string): Secret {
  const pattern = new RegExp(`(?:^|; )${cookieNameOf(request)}=([\\w-]+)`);
  return { cookie: pattern.exec(request.headers.cookie ?? "")?.[1] ?? "", key };
}

/** Reads a JSON object, and returns a function that gives one of its strings. */
async function fieldsOf(request: IncomingMessage): Promise<(name: string) => string> {
  // Pages of other sites cannot send this type.
  if (!request.headers["content-type"]?.startsWith("application/json"))
    throw new ApiError(415, "Send the request as application/json.");
  const bytes = await readBody(request, bodyBytesMax);
  if (bytes === undefined) throw new ApiError(413, `A request may have ${bodyBytesMax} bytes.`);
  let body: Record<string, unknown> | null;
  try {
    body = JSON.parse(decodeBody(bytes, request.headers["content-type"]));
  } catch {
    throw new ApiError(400, "The request is not valid JSON in UTF-8.");
  }
  return (name) => {
    const value = body?.[name];
    if (typeof value !== "string") throw new ApiError(400, `The request needs the string "${name}".`);
    return value;
  };
}

/** Handles `POST /api/ACTION`. */
export function apiOf(accounts: Accounts, lists: Lists, documents: DocumentServer): RequestListener {
  async function act(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const refusal = refusalOf(request);
    if (refusal) throw new ApiError(403, refusal.message);
    const field = await fieldsOf(request);
    const user = (): string => field("user").trim().toLowerCase();
    const secret = (): Secret => secretOf(request, field("key"));
    const caller = (): string => {
      const session = accounts.sessionOf(secret());
      if (session === undefined) throw new ApiError(401, "Your session has ended. Sign in again.");
      return session.user;
    };
    const setCookie = (value: string, ms: number): void => {
      const cookie = `${cookieNameOf(request)}=${value}; Max-Age=${ms / 1000}; Path=/; HttpOnly; SameSite=Strict`;
      response.setHeader("set-cookie", cookie);
    };
    const startSession = async (): Promise<Session> => {
      const { cookie, key } = await accounts.startSession(user());
      setCookie(cookie, sessionMs);
      return { user: user(), key };
    };

    switch (request.url) {
      case "/api/sign-up":
        await accounts.create(user(), field("password"));
        return startSession();
      case "/api/sign-in":
        await accounts.checkPassword(user(), field("password"));
        return startSession();
      case "/api/sign-out": {
        const leaving = caller();
        await accounts.endSession(secret());
        setCookie("", 0);
        return documents.reauthorize({ user: leaving });
      }
      case "/api/lists":
        return lists.of(caller());
      case "/api/members":
        return lists.members(field("list"), caller());
      case "/api/share": {
        const [owner, role] = [caller(), field("role")];
        if (role !== "reader" && role !== "writer") throw new ApiError(400, "The role is reader or writer.");
        if (!accounts.has(user())) throw new ApiError(404, `There is no account named ${user()}.`);
        return lists.share(field("list"), owner, user(), role);
      }
      case "/api/withdraw":
        return lists.share(field("list"), caller(), user());
      case "/api/delete":
        return lists.delete(field("list"), caller());
      default:
        throw new ApiError(404, "There is no such action.");
    }
  }

  return async (request, response) => {
    const reply = (status: number, body: unknown): void => {
      response.writeHead(status, { "content-type": "application/json", "cache-control": "no-store" });
      response.end(JSON.stringify(body ?? null));
    };
    try {
      reply(200, await act(request, response));
    } catch (error) {
      if (error instanceof ApiError) return reply(error.status, { message: error.message });
      console.error(error);
      reply(500, { message: "The server has failed. Its output says why." });
    }
  };
}
