import type { IncomingMessage } from "node:http";
import { readBody, readChunks } from "@coterie/node-kit/web-server";
import { decodeBody, decodeParameters, wellFormed } from "@coterie/service-kit/internal/http-api";
import type { ConsoleRequest } from "../access.ts";

/** The longest form. A page has at most 100 rows that can be selected. */
const bodyBytesMax = 256 * 1024;

export class LongFormError extends RangeError {
  override readonly message = "The form is too long, so nothing was changed.";
}

function formText(body: Buffer | undefined): string {
  if (body === undefined) throw new LongFormError();
  return wellFormed(() => {
    const text = decodeBody(body);
    decodeParameters(text);
    return text;
  });
}

/** A request of node:http, Express or Fastify. Express may have read the body already. */
export function fromNode(request: IncomingMessage & { readonly body?: unknown }): ConsoleRequest {
  return {
    method: request.method ?? "GET",
    // `new URL` would throw for a path such as `//`.
    query: new URLSearchParams(/\?([^#]*)/.exec(request.url ?? "")?.[1]),
    header: (name) => {
      const value = request.headers[name];
      return Array.isArray(value) ? value.join(", ") : value;
    },
    head: request,
    async body() {
      const { body, readableEnded } = request;
      if (typeof body === "string" || body instanceof Buffer) return body.toString();
      // The JSON parser of Express 4 sets an empty object even if it has not read the body.
      if (typeof body === "object" && body !== null && (readableEnded || Object.keys(body).length > 0))
        return encoded(body);
      return formText(await readBody(request, bodyBytesMax));
    },
  };
}

/** The form as text again, if a middleware has parsed it. */
function encoded(fields: object): string {
  const text = new URLSearchParams();
  for (const [name, value] of Object.entries(fields))
    for (const one of typeof value === "object" && value !== null ? Object.values(value) : [value])
      text.append(name, String(one));
  return text.toString();
}

/** A request of the Fetch API, as in Hono and Next. These servers do not tell who is connected. */
export function fromFetch(request: Request): ConsoleRequest {
  const { host, searchParams } = new URL(request.url);
  return {
    method: request.method,
    query: searchParams,
    header: (name) => request.headers.get(name) ?? undefined,
    head: { method: request.method, headers: { host, ...Object.fromEntries(request.headers) } },
    body: async () => formText(await readChunks(request.body ?? [], bodyBytesMax)),
  };
}
