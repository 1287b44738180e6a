import type { IncomingMessage, ServerResponse } from "node:http";
import { errorText } from "@coterie/host";
import { type ConsoleRequest, localAccess } from "./access.ts";
import { type Answer, headers } from "./answer.ts";
import type { Pages } from "./console.ts";
import type { ConsoleOptions } from "./options.ts";
import { fromFetch, fromNode } from "./requests.ts";

/** Serves the console in node:http, Express and Fastify; `fetch` serves it in Hono and Next. Works below any path. */
export interface Console {
  (request: IncomingMessage, response: ServerResponse): Promise<void>;
  readonly fetch: (request: Request) => Promise<Response>;
}

/** Serves the pages to any kind of server. */
export function serve(pages: Pages, authorize: ConsoleOptions["authorize"]): Console {
  const answer = async (own: ConsoleRequest, original: IncomingMessage | Request): Promise<Answer> => {
    try {
      return await pages.answer(own, authorize ? await authorize(original) : localAccess(own));
    } catch (error) {
      const status = error instanceof RangeError ? 413 : 500;
      return {
        status,
        body: errorText(error),
        headers: { ...headers, "content-type": "text/plain; charset=utf-8" },
      };
    }
  };
  const handler = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { status, body, headers: all } = await answer(fromNode(request), request);
    response.writeHead(status, all).end(body);
  };
  const fetch = async (request: Request): Promise<Response> => {
    const { status, body, headers: all } = await answer(fromFetch(request), request);
    return new Response(body, { status, headers: all });
  };
  return Object.assign(handler, { fetch });
}
