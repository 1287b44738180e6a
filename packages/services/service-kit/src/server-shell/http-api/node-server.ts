import type { IncomingMessage, ServerResponse } from "node:http";
import { pipeline } from "node:stream/promises";
import { isBytes } from "@coterie/node-kit";
import { readBody, readChunks } from "@coterie/node-kit/web-server";
import { Problem } from "./problem.ts";
import { type ApiAnswer, bodyBytesMax, demandBody, demandPlainBody, isStream } from "./request.ts";

/** The bytes of a body, which a middleware of Express may have read already. Throws `Problem`. */
export async function nodeBody(request: IncomingMessage & { readonly body?: unknown }): Promise<Uint8Array> {
  if (!request.readableDidRead) {
    const body = demandBody(await readBody(request, bodyBytesMax));
    demandPlainBody((name) => request.headers[name] as string | undefined);
    return body;
  }
  if (isBytes(request.body)) return demandBody(await readChunks([request.body], bodyBytesMax));
  throw new Problem(
    400,
    "BODY_PARSED",
    "The server has parsed the body, so its bytes are lost: send it as application/octet-stream, or mount Coterie's handler before the parser.",
  );
}

export async function sendAnswer(
  request: IncomingMessage,
  response: ServerResponse,
  { status, headers, body }: ApiAnswer,
): Promise<void> {
  request.resume();
  response.writeHead(status, headers);
  // A string would stay in the heap until a slow client has read it.
  if (!isStream(body)) response.end(typeof body === "string" ? Buffer.from(body) : body);
  // After an error, the connection is closed in the middle of the body, and the client notices that.
  else await pipeline(body, response).catch(() => {});
}
