import { Problem } from "@coterie/service-kit/internal/http-api";
import type { FastifyInstance } from "fastify";
import { askNode } from "../../client/ask-node.ts";
import type { Member } from "../supervisor/member.ts";
import type { TraceEvent } from "./event.ts";

const answerMs = 2_000;

/** `GET /trace` merges the recorded messages of all running nodes. `POST /lab/rumor/NODE` starts a rumor at a node. */
export function labTraceRoutes(server: FastifyInstance, members: () => readonly Member[]): void {
  const awake = (): Member[] => members().filter(({ running, paused }) => running && !paused);
  server.get("/trace", async ({ url }) => {
    const found = await Promise.all(
      awake().map((member) =>
        askNode<{ readonly events: readonly TraceEvent[] }>(member.url + url, answerMs),
      ),
    );
    return { events: found.flatMap((one) => one?.events ?? []).sort((a, b) => a.at - b.at) };
  });
  server.post<{ Params: { id: string } }>("/lab/rumor/:id", async ({ params }) => {
    const member = awake().find(({ id }) => id === params.id);
    const told = member && (await askNode(`${member.url}/rumor`, answerMs, "POST"));
    if (told === undefined)
      throw new Problem(
        409,
        "NO_RUMOR",
        `${params.id.slice(0, 64)} cannot spread a rumor now: is it running?`,
      );
    return told;
  });
}
