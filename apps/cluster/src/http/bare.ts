import type { Socket } from "node:net";
import { type Endpoint, SettingsError } from "@coterie/server/internal";
import { Problem, queryOf } from "@coterie/service-kit/internal/http-api";
import Fastify, {
  type FastifyBaseLogger,
  type FastifyError,
  type FastifyInstance,
  type FastifyReply,
  type FastifyRequest,
  LogController,
} from "fastify";
import { MembersError, StoreLimitError, StoreUnavailableError } from "../errors.ts";
import { valueBytesMax } from "../store/limits.ts";

/** The response for an error thrown by a handler or by the framework. */
function problemOf(error: unknown): Problem {
  if (error instanceof Problem) return error;
  if (error instanceof StoreUnavailableError)
    return new Problem(503, error.code, error.message, { mayHaveHappened: error.mayHaveHappened });
  if (error instanceof StoreLimitError)
    return error.reason === "full"
      ? new Problem(507, "STORE_FULL", error.message)
      : new Problem(413, "TOO_MANY_KEYS", error.message);
  if (error instanceof MembersError)
    return new Problem(error.reason === "UNKNOWN_MEMBER" ? 404 : 409, error.reason, error.message);
  const { code, statusCode = 500, message } = error as FastifyError;
  if (code === "FST_ERR_CTP_BODY_TOO_LARGE")
    return new Problem(
      413,
      "VALUE_TOO_LARGE",
      `A value has at most ${valueBytesMax} bytes. Split it over several keys, or keep it elsewhere and store its address.`,
    );
  if (code === "FST_ERR_BAD_URL")
    return new Problem(400, "MALFORMED_URL", "The path is not valid percent-encoding: write % as %25.");
  if (statusCode >= 400 && statusCode < 500) return new Problem(statusCode, code ?? "BAD_REQUEST", message);
  return new Problem(500, "INTERNAL", "An unexpected error occurred in this node; its log has the details.");
}

/** Responds to requests that are not valid HTTP, because these requests never reach a handler. */
function answerClientError(error: Error & { code?: string }, socket: Socket): void {
  if (!socket.writable || error.code === "ECONNRESET") {
    socket.destroy();
    return;
  }
  const problem =
    error.code === "HPE_HEADER_OVERFLOW"
      ? new Problem(431, "HEADERS_TOO_LARGE", "Path and headers are too large: at most 16 KiB together.")
      : new Problem(400, "MALFORMED_REQUEST", "The request is not valid HTTP/1.1.");
  const body = JSON.stringify(problem);
  const reason = problem.status === 431 ? "Request Header Fields Too Large" : "Bad Request";
  socket.end(
    `HTTP/1.1 ${problem.status} ${reason}\r\ncontent-type: application/json\r\ncontent-length: ${Buffer.byteLength(body)}\r\nconnection: close\r\n\r\n${body}`,
  );
}

/** No route has a schema. Without compilers of its own, Fastify would load Ajv, which is larger than Fastify itself. */
function noCompiler(): never {
  throw new Error("The routes of this server cannot have schemas.");
}

/** A server without routes. Every response that is not a success is JSON: `{ error: { code, message, ... } }`. */
export function createBareServer(logger?: FastifyBaseLogger): FastifyInstance {
  const server: FastifyInstance = Fastify({
    bodyLimit: valueBytesMax,
    // Keys that are too long must reach the handler, which reports them.
    routerOptions: { maxParamLength: 1 << 16 },
    schemaController: { compilersFactory: { buildValidator: noCompiler, buildSerializer: noCompiler } },
    forceCloseConnections: true,
    // The framework's own response would not have the format of our errors.
    return503OnClosing: false,
    logController: new LogController({ disableRequestLogging: true }),
    clientErrorHandler: answerClientError,
    frameworkErrors: (error, _request, reply) => {
      const problem = problemOf(error);
      void (reply as FastifyReply).code(problem.status).send(problem.toJSON());
    },
    ...(logger && { loggerInstance: logger }),
  });

  // Values are bytes, so no body is parsed, whatever its content type.
  server.removeAllContentTypeParsers();
  server.addContentTypeParser("*", { parseAs: "buffer" }, (_request, body, done) => done(null, body));

  // The framework would turn a repeated parameter into a list, and leave an invalid percent escape undecoded.
  server.addHook("preValidation", (request, _reply, done) => {
    // The routes refuse a list in these three, each with a code of its own.
    request.query = queryOf(request.url, ["consistency", "timeoutMs", "force"]);
    done();
  });

  server.setErrorHandler((error, request, reply) => {
    const problem = problemOf(error);
    if (problem.status === 500) request.log.error({ err: error, url: request.url }, "a request failed");
    return reply.code(problem.status).send(problem.toJSON());
  });
  return server;
}

/** `flag` is the option that sets the address. Throws `SettingsError` when the address is in use or not available. */
export async function listen(
  server: FastifyInstance,
  { host, port }: Endpoint,
  flag: "http" | "page",
): Promise<void> {
  try {
    await server.listen({ host, port });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== "EADDRINUSE" && code !== "EACCES" && code !== "EADDRNOTAVAIL") throw error;
    const why = code === "EADDRINUSE" ? "is in use by another process" : `cannot be used to listen (${code})`;
    throw new SettingsError(`${host}:${port} ${why}: choose another address with --${flag}`, {
      cause: error,
    });
  }
}

/** Responds to unknown routes with 404 and the list of routes. Returns the function that creates this response. */
export function refuseUnknownRoutes(
  server: FastifyInstance,
  routes: string,
): (request: FastifyRequest) => Problem {
  const unknownRoute = ({ method, url }: FastifyRequest): Problem => {
    const message = `${method} ${url.slice(0, 100)} is not a route of this server. The routes are: ${routes}.`;
    return new Problem(404, "ROUTE_UNKNOWN", message);
  };
  server.setNotFoundHandler((request) => {
    throw unknownRoute(request);
  });
  return unknownRoute;
}
