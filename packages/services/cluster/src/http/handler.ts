import type { IncomingMessage, ServerResponse } from "node:http";
import { errorText } from "@coterie/node-kit";
import { emitWarning } from "@coterie/options";

export type HttpHandler = (request: IncomingMessage, response: ServerResponse) => boolean;

const basePath = "/coterie/v1";

/** The part of the URL that follows the base path; undefined for another path. */
export function targetOf(request: IncomingMessage): string | undefined {
  // Express removes the path at which a handler is mounted from `url`.
  const url = (request as { originalUrl?: string }).originalUrl ?? request.url ?? "";
  const at = url.split("?", 1)[0]!.indexOf(`${basePath}/`);
  return at < 0 ? undefined : url.slice(at + basePath.length);
}

/** Returns the method `handle` of a cluster. */
export function httpHandler(
  serve: (request: IncomingMessage, response: ServerResponse, target: string) => Promise<void>,
): HttpHandler {
  return (request, response) => {
    const target = targetOf(request);
    if (target === undefined) return false;
    serve(request, response, target).catch((error: unknown) => {
      emitWarning(`Coterie could not answer an HTTP request: ${errorText(error)}`);
      response.destroy();
    });
    return true;
  };
}
