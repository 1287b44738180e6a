import { createRumors, type GossipChannel, type Membership } from "@coterie/gossip";
import { type Host, jsonCodec } from "@coterie/host";
import { Problem, wholeNumber } from "@coterie/service-kit/internal/http-api";
import type { FastifyInstance } from "fastify";
import type { MessageKind, NodeTrace } from "./event.ts";
import type { Trace } from "./trace.ts";

const kinds: readonly MessageKind[] = ["election", "log", "heartbeat", "rumor"];

/** Opens the channel on which rumors spread to all live nodes. */
export function openRumors(host: Host, gossip: Membership): GossipChannel<number> {
  return createRumors(host, {
    codec: jsonCodec<number>(),
    peers: () =>
      gossip
        .alive()
        .map(({ id }) => id)
        .filter((id) => id !== host.id),
  });
}

const lastMax = 2_000;

/**
 * `GET /trace?kind=KIND,KIND&last=COUNT` returns the latest messages of each kind. `POST /rumor` starts a rumor, so that the
 * page can show how rumors spread. `rumors` is undefined without gossip.
 */
export function traceRoutes(
  server: FastifyInstance,
  trace: Trace,
  rumors: GossipChannel<number> | undefined,
): void {
  server.get<{ Querystring: { kind?: string; last?: string } }>(
    "/trace",
    async ({ query }): Promise<NodeTrace> => {
      const wanted = kinds.filter((kind) => query.kind === undefined || query.kind.split(",").includes(kind));
      if (wanted.length === 0)
        throw new Problem(400, "KIND_UNKNOWN", `The kinds of messages are ${kinds.join(", ")}.`);
      const last = wholeNumber("last", query.last ?? lastMax, [1, lastMax], "COUNT_INVALID");
      const lists = wanted.map((kind) => trace.events(kind, last));
      const since = Math.max(0, ...lists.filter(({ length }) => length === last).map(([first]) => first!.at));
      return { events: lists.flat(), since };
    },
  );
  server.post("/rumor", async () => {
    if (rumors === undefined) throw new Problem(409, "NO_GOSSIP", "This node was started without gossip.");
    return { id: rumors.tell(Date.now()) };
  });
}
