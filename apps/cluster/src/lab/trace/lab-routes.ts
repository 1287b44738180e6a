import { Problem } from "@coterie/service-kit/internal/http-api";
import type { FastifyInstance } from "fastify";
import { askNode } from "../../client/ask-node.ts";
import type { Member } from "../supervisor/member.ts";
import type { ClusterTrace, Coverage, NodeTrace } from "./event.ts";

const answerMs = 2_000;
/** A message that is younger than this may still be on its way. */
const transitMs = 100;

/** `GET /trace` merges the recorded messages of all running nodes. `POST /lab/rumor/NODE` starts a rumor at a node. */
export function labTraceRoutes(server: FastifyInstance, members: () => readonly Member[]): void {
  const awake = (): Member[] => members().filter(({ running, paused }) => running && !paused);
  server.get("/trace", async ({ url }): Promise<ClusterTrace> => {
    const until = Date.now() - transitMs;
    const coverage: Record<string, Coverage> = {};
    const found = await Promise.all(
      members().map(async (member) => {
        // A process takes its events with it when it ends.
        const { id, running, paused, endedAt } = member;
        if (!running) coverage[id] = { since: endedAt };
        const trace = running && !paused ? await askNode<NodeTrace>(member.url + url, answerMs) : undefined;
        if (trace?.events === undefined) return [];
        coverage[id] = { since: Math.max(member.endedAt, trace.since), until };
        return trace.events;
      }),
    );
    return { events: found.flat().sort((a, b) => a.at - b.at), coverage };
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
