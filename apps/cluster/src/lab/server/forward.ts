import { Problem } from "@coterie/service-kit/internal/http-api";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { nodeHeader } from "../page/keys/node-header.ts";
import type { Member } from "../supervisor/member.ts";

/** Headers that are not forwarded: they describe the connection, or an encoding that `fetch` has already decoded. */
const hopHeaders: readonly string[] = [
  "connection",
  "keep-alive",
  "transfer-encoding",
  "content-length",
  "content-encoding",
];
/** A node waits at most a minute for the cluster, so its response arrives before this time limit. */
const answerMs = 65_000;

const forwardedHeaders: readonly string[] = ["content-type", "content-encoding", "if-match", "if-none-match"];

/** Forwards requests for these paths to the node that the request chooses, or else to the first node that responds. */
export function forward(
  server: FastifyInstance,
  paths: readonly string[],
  nodes: () => Promise<readonly Member[]>,
): void {
  const handler = async (request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> => {
    const headers = forwardedHeaders.flatMap((name): [string, string][] => {
      const value = request.headers[name];
      return typeof value === "string" ? [[name, value]] : [];
    });
    const { method, url, body } = request;
    const chosen = request.headers[nodeHeader]?.toString();
    for (const { id, url: node } of await nodes()) {
      if (chosen !== undefined && id !== chosen) continue;
      try {
        const answer = await fetch(node + url, {
          method,
          headers,
          body: (body ?? null) as BodyInit | null,
          signal: AbortSignal.timeout(answerMs),
        });
        const value = Buffer.from(await answer.arrayBuffer());
        for (const [name, given] of answer.headers) if (!hopHeaders.includes(name)) reply.header(name, given);
        return reply.header(nodeHeader, id).code(answer.status).send(value);
      } catch (error) {
        // Only reads, and requests that have not reached the node, can be retried on another node.
        if (method === "GET" || (error as { cause?: { code?: string } }).cause?.code === "ECONNREFUSED")
          continue;
        throw new Problem(
          502,
          "NODE_GONE",
          `The connection to ${node} broke before its response: the write may have happened.`,
          { mayHaveHappened: true },
        );
      }
    }
    const words =
      chosen === undefined ? "No node is running: start one." : `${chosen.slice(0, 64)} does not answer now.`;
    throw new Problem(503, "NO_NODE", words, { mayHaveHappened: false });
  };
  for (const url of paths) server.route({ url, method: ["GET", "PUT", "DELETE"], handler });
}
