import type { IncomingMessage, ServerResponse } from "node:http";
import { emitWarning, errorText } from "@coterie/host";

export type HttpHandler = (request: IncomingMessage, response: ServerResponse) => boolean;

const basePath = "/coterie/v1";

/** Returns the method `handle` of a cluster. `serve` gets the part of the URL that follows the base path. */
export function httpHandler(
  serve: (request: IncomingMessage, response: ServerResponse, target: string) => Promise<void>,
): HttpHandler {
  return (request, response) => {
    // Express removes the path at which a handler is mounted from `url`.
    const url = (request as { originalUrl?: string }).originalUrl ?? request.url ?? "";
    const at = url.split("?", 1)[0]!.indexOf(`${basePath}/`);
    if (at < 0) return false;
    serve(request, response, url.slice(at + basePath.length)).catch((error: unknown) => {
      emitWarning(`Coterie could not answer an HTTP request: ${errorText(error)}`);
      response.destroy();
    });
    return true;
  };
}
