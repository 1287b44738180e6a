import { CrdtError } from "@coterie/crdt";
import { Problem, wholeNumber } from "@coterie/service-kit/internal/http-api";
import type { FastifyInstance, FastifyReply } from "fastify";
import { decodeExchanged, encodeExchanged } from "../page/documents/shared-texts.ts";
import type { Documents } from "./documents.ts";

const waitMsMax = 30_000;

export interface DocumentsRoute {
  Querystring: { waitMs?: string };
}

/** Reads from `?waitMs=` how long a client wants to wait for changes. Throws `Problem`. */
export function waitMsOf({ waitMs = "0" }: DocumentsRoute["Querystring"]): number {
  return wholeNumber("waitMs", waitMs, [0, waitMsMax], "MALFORMED_WAIT");
}

/** Aborts after the given time, or when the client has disconnected. */
export function overOf(reply: FastifyReply, ms: number): AbortSignal {
  const over = new AbortController();
  const timer = setTimeout(() => over.abort(), ms);
  reply.raw.once("close", () => {
    clearTimeout(timer);
    over.abort();
  });
  return over.signal;
}

/**
 * `PUT /documents` synchronises a client's replica with this node's replica. Request and response each contain a version and
 * the changes that the other side lacks. With `?waitMs=`, the response is delayed until there are changes.
 */
export function documentRoutes(server: FastifyInstance, documents: Documents): void {
  server.put<DocumentsRoute>("/documents", async ({ query, body }, reply) => {
    const over = overOf(reply, waitMsOf(query));
    try {
      const answer = await documents.exchange(decodeExchanged(body as Uint8Array), over);
      return reply.type("application/octet-stream").send(Buffer.from(encodeExchanged(answer)));
    } catch (error) {
      if (error instanceof CrdtError || error instanceof RangeError || error instanceof TypeError)
        throw new Problem(
          400,
          "MALFORMED_UPDATE",
          `The body is not a valid change of the documents: ${error.message}`,
        );
      throw error;
    }
  });
}
