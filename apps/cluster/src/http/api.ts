import { Readable } from "node:stream";
import { type Host, systemClock } from "@coterie/host";
import {
  type ApiMembers,
  type ApiRequest,
  apiRoutes,
  HeldLocks,
  isStream,
  type Locks,
  Problem,
  timeoutMsOf,
} from "@coterie/service-kit/internal/http-api";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import type { Members } from "../node/members.ts";
import type { ReplicatedStore } from "../node/replicated-store.ts";
import { apiKeys } from "./keys.ts";

export interface ApiParts {
  /** The cluster's members. If undefined, `/members` is not served. */
  readonly members?: Members;
  /** The cluster's locks. If undefined, `/locks` is not served. */
  readonly locks?: { readonly locks: Locks; readonly host: Pick<Host, "clock" | "random"> } | undefined;
}

interface ApiRoute {
  Params: { "*"?: string; id?: string };
  Querystring: Record<string, string>;
  Body: Buffer | undefined;
}

function forceOf({ force }: ApiRequest["query"]): boolean {
  if (force === undefined || force === "false") return false;
  if (force === "true" || force === "") return true;
  throw new Problem(400, "MALFORMED_FORCE", "force must be true or false.");
}

function apiMembers(members: Members): ApiMembers {
  return {
    list: ({ wait }) => members.list(wait.timeoutMs),
    add: ({ name, query, wait }) =>
      members.change({
        joining: name,
        address: query.address,
        leaving: query.replaces,
        force: forceOf(query),
        ...wait,
      }),
    remove: ({ name, query, wait }) => members.change({ leaving: name, force: forceOf(query), ...wait }),
  };
}

function requestOf(
  { params, query, headers, body }: FastifyRequest<ApiRoute>,
  { raw }: FastifyReply,
): ApiRequest {
  return {
    name: params["*"] ?? params.id ?? "",
    query,
    header: (name) => headers[name] as string | undefined,
    body: async () => body ?? new Uint8Array(0),
    get wait() {
      return { timeoutMs: timeoutMsOf(query) };
    },
    // A signal for each request would slow down reads and writes, which do not need one.
    get disconnected() {
      const closed = new AbortController();
      raw.once("close", () => closed.abort());
      return closed.signal;
    },
  };
}

/** Adds the routes of `@coterie/service-kit/internal/http-api` for keys, locks and members. */
export function mountApi(server: FastifyInstance, store: ReplicatedStore, parts: ApiParts): void {
  const locks = parts.locks && { held: new HeldLocks(parts.locks.host), open: () => parts.locks!.locks };
  const members = parts.members && apiMembers(parts.members);
  const routes = apiRoutes({ clock: systemClock(), keys: apiKeys(store), locks, members });
  for (const [route, handlers] of Object.entries(routes))
    for (const [method, handle] of Object.entries(handlers))
      server.route<ApiRoute>({
        method,
        // The names of keys and locks may contain slashes.
        url: route.replace(/\/$/, route === "/members/" ? "/:id" : "/*"),
        async handler(request, reply) {
          const { status, headers, body } = await handle(requestOf(request, reply));
          reply.code(status).headers(headers);
          return reply.send(
            isStream(body) ? Readable.from(body, { objectMode: false }) : (body ?? undefined),
          );
        },
      });
}
