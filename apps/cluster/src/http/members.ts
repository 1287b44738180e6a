import { Problem, timeoutMsOf } from "@coterie/console/api";
import type { FastifyInstance } from "fastify";
import { MembersError } from "../errors.ts";
import type { Members, MemberView } from "../node/members.ts";

interface MemberRoute {
  Params: { id: string };
  Querystring: { address?: string; replaces?: string; force?: string; timeoutMs?: string };
}

const statuses: Readonly<Record<string, number>> = { UNKNOWN_MEMBER: 404 };

function forceOf({ force }: MemberRoute["Querystring"]): boolean {
  if (force === undefined || force === "false") return false;
  if (force === "true" || force === "") return true;
  throw new Problem(400, "MALFORMED_FORCE", "force must be true or false.");
}

/** `GET /members`, `PUT` and `DELETE /members/ID`. Each returns the resulting members. */
export function memberRoutes(server: FastifyInstance, members: Members): void {
  const answer = async (asked: Promise<readonly MemberView[]>): Promise<object> => {
    try {
      return { members: await asked };
    } catch (error) {
      if (error instanceof MembersError)
        throw new Problem(statuses[error.reason] ?? 409, error.reason, error.message);
      throw error;
    }
  };
  server.get<MemberRoute>("/members", ({ query }) => answer(members.list(timeoutMsOf(query))));
  server.put<MemberRoute>("/members/:id", ({ params, query }) =>
    answer(
      members.change({
        joining: params.id,
        address: query.address,
        leaving: query.replaces,
        force: forceOf(query),
        timeoutMs: timeoutMsOf(query),
      }),
    ),
  );
  server.delete<MemberRoute>("/members/:id", ({ params, query }) =>
    answer(members.change({ leaving: params.id, force: forceOf(query), timeoutMs: timeoutMsOf(query) })),
  );
}
