import type { IncomingMessage, ServerResponse } from "node:http";
import { errorText } from "@coterie/node-kit";
import { emitWarning } from "@coterie/options";
import { Problem } from "@coterie/service-kit/internal/http-api";
import type { ConsoleRequest } from "../access.ts";
import type { Pages } from "../console.ts";
import type { ConsoleOptions } from "../options.ts";
import { renderNotice } from "../views/frame.ts";
import { type Answer, headers } from "./answer.ts";
import { fromFetch, fromNode, LongFormError } from "./requests.ts";

/** Serves the console in node:http and Express; `fetch` serves it in Hono and Next. Works below any path. */
export interface Handler {
  (request: IncomingMessage, response: ServerResponse): Promise<void>;
  readonly fetch: (request: Request) => Promise<Response>;
}

const failure = (status: number, result: string): Answer => ({
  status,
  body: renderNotice({ state: "failed", result }).text,
  headers,
});

/** Serves the pages to any kind of server. */
export function serve(pages: Pages, authorize: ConsoleOptions["authorize"]): Handler {
  const answer = async (own: ConsoleRequest, original: IncomingMessage | Request): Promise<Answer> => {
    try {
      return await pages.answer(own, await authorize(original));
    } catch (error) {
      if (error instanceof LongFormError) return failure(413, error.message);
      if (error instanceof Problem) return failure(error.status, error.message);
      // The sender may have no access, so only the operator gets the error.
      emitWarning(`The console could not answer a request: ${errorText(error, "stack")}`);
      return failure(500, "The console has failed. The server's log has the error.");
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
