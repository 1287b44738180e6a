import { addAbortListener, setMaxListeners } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { errorText, isBytes, StoppedError, withoutContext } from "@coterie/node-kit";
import { validTraceContext } from "@coterie/service-kit/internal";
import {
  type Access,
  fieldsOf,
  type Gateway,
  type Method,
  type Methods,
  optional,
  text,
} from "@coterie/service-kit/internal/gateway";
import {
  type ApiAnswer,
  type ApiRequest,
  answerSafely,
  bodyBytesMax,
  demandBody,
  json,
  noContent,
  Problem,
  type Routes,
  runRoute,
} from "@coterie/service-kit/internal/http-api";
import { isOwnViewRoute } from "@coterie/service-kit/internal/node";
import { AccessDeniedError } from "@coterie/service-kit/internal/remote";
import type { ClusterHandle } from "../cluster.ts";
import type { Inspector } from "../inspector.ts";
import type { ReaderTokens } from "../tokens/reader-tokens.ts";
import { localAccess, type TokenKeeper } from "../tokens/token-keeper.ts";
import { tokenCall } from "../tokens/token-methods.ts";
import { type TokenOptions, type Tokens, tokensThrough } from "../tokens/tokens.ts";
import { HttpBudget } from "./budget.ts";
import { hashIfAny } from "./credential.ts";
import { Downloads } from "./downloads.ts";
import {
  descriptionPath,
  exchange,
  type HttpCall,
  type HttpHead,
  headerNames,
  requestIdHeader,
  unauthorized,
} from "./exchange.ts";
import type { OpenRequests } from "./open-requests.ts";
import { clusterRoutes } from "./routes/cluster.ts";
import { HttpJobs } from "./routes/jobs.ts";
import { keyAndLockRoutes } from "./routes/keys.ts";
import { description, parametersOf } from "./routes/openapi.ts";
import { queueRoutes } from "./routes/queues.ts";
import { runRoutes } from "./routes/runs.ts";
import { jsonBody, malformed } from "./routes/values.ts";
import { HttpWorkflows } from "./routes/workflows.ts";
import { waitOf } from "./waits.ts";

const headerFields = Object.fromEntries(
  [...headerNames, requestIdHeader].map((name) => [name, optional(text(16_384))]),
);
const forwardedFields = {
  method: text(32),
  target: text(65_536),
  headers: (name: string, value: unknown): unknown => fieldsOf(name, value, headerFields),
  token: optional(text(65_536)),
  trace: (_: string, value: unknown): unknown => validTraceContext(value),
  body: (_: string, value: unknown): Uint8Array =>
    demandBody(isBytes(value) && value.length <= bodyBytesMax ? value : undefined),
};

/** Only the node that holds a lock can renew or release it, and an operator may need the other routes to deal with the disk. */
const despiteDisk = /^\/(locks|members|leaders|verification)(\/|$)/;

/** A leaving node refuses these requests. The holders of locks and the operators still need its other routes. */
function needsMembership(head: HttpHead): boolean {
  return (
    /^\/(jobs|workflows|kv|keys|txn|queues|schedules)([/?]|$)/.test(head.target) || waitOf(head) === "lock"
  );
}

/** Whether a client takes this forwarded request to its next node. It has not been checked yet. */
function movesWithClient(sent: unknown): boolean {
  const { method, target } = Object(sent) as Partial<HttpHead>;
  const wait = typeof target === "string" ? waitOf({ method: method!, target }) : undefined;
  return wait === "result" || wait === "stream";
}

export interface HttpApiParts {
  readonly cluster: ClusterHandle;
  readonly gateway: Gateway;
  readonly tokens: TokenKeeper;
  readonly readers: ReaderTokens;
  readonly inspector: () => Inspector;
  readonly diskTrouble: () => string | undefined;
  readonly dataRequests: OpenRequests;
  /** Why the node could not keep a new lock: it closes or leaves. */
  readonly ending: () => Error | undefined;
}

/** The routes below `/coterie/v1` on one node. */
export class HttpApi {
  readonly #cluster: ClusterHandle;
  readonly #gateway: Gateway;
  readonly #tokens: TokenKeeper;
  readonly #readers: ReaderTokens;
  readonly #inspector: () => Inspector;
  readonly #diskTrouble: () => string | undefined;
  readonly #dataRequests: OpenRequests;
  readonly #ending: () => Error | undefined;
  readonly #downloads: Downloads;
  readonly #jobs: HttpJobs;
  readonly #workflows: HttpWorkflows;
  readonly #callers: WeakMap<Access, { readonly routes: Routes; readonly budget: HttpBudget }> =
    new WeakMap();

  constructor({
    cluster,
    gateway,
    tokens,
    readers,
    inspector,
    diskTrouble,
    dataRequests,
    ending,
  }: HttpApiParts) {
    this.#ending = ending;
    this.#dataRequests = dataRequests;
    this.#readers = readers;
    this.#diskTrouble = diskTrouble;
    this.#inspector = inspector;
    this.#cluster = cluster;
    this.#gateway = gateway;
    this.#tokens = tokens;
    this.#jobs = new HttpJobs(cluster);
    this.#workflows = new HttpWorkflows(cluster, gateway.closed);
    setMaxListeners(0, gateway.closed);
    this.#downloads = new Downloads(cluster.host, gateway.closed);
  }

  routesFor(access: Access): Routes {
    const [jobs, workflows] = [this.#jobs, this.#workflows];
    return {
      "/jobs/{name}": {
        POST: (request) => jobs.add(access, request),
        GET: (request) => jobs.search(access, request),
      },
      "/jobs/{name}/ids/{id}": {
        GET: (request) => jobs.getByCustomId(access, request),
        DELETE: (request) => jobs.cancelByCustomId(access, request),
      },
      "/jobs/{name}/{number}": {
        GET: (request) => jobs.get(access, request),
        DELETE: (request) => jobs.cancel(access, request),
      },
      "/jobs/{name}/{number}/stream": { GET: (request) => jobs.stream(access, request) },
      ...keyAndLockRoutes(this.#cluster, this.#inspector, access),
      "/workflows/{type}/{run}": {
        POST: (request) => workflows.start(access, request),
        GET: (request) => workflows.get(access, request),
      },
      "/workflows/{type}/{run}/events/{event}": { POST: (request) => workflows.send(access, request) },
      "/workflows/{type}/{run}/retry": { POST: (request) => workflows.retry(access, request) },
      "/workflows/{type}/{run}/stream": { GET: (request) => workflows.stream(access, request) },
      ...this.#tokenRoutes(access),
      ...clusterRoutes(this.#cluster, access),
      ...queueRoutes(this.#cluster, access),
      ...runRoutes(this.#cluster, this.#inspector, access),
    };
  }

  #tokenRoutes(access: Access): Routes {
    const tokens = tokensThrough(tokenCall(this.#tokens, access));
    return {
      "/tokens": {
        GET: async ({ wait }) => json({ tokens: await tokens.list(wait) }),
        POST: (request) => createToken(tokens, request),
      },
      "/tokens/{name}": { DELETE: ({ name, wait }) => tokens.revoke(name, wait).then(() => noContent) },
    };
  }

  serve(
    request: IncomingMessage,
    response: ServerResponse,
    target: string,
    closing: AbortSignal,
  ): Promise<void> {
    return exchange(request, response, target, closing, (call) => this.#answerAsMember(call));
  }

  /** For callers that cannot move to another node by themselves. */
  async #answerAsMember(call: HttpCall): Promise<ApiAnswer> {
    if (!needsMembership(call)) return this.#answer(call);
    this.#refuseIfLeaving();
    return this.#dataRequests.add(this.#answer(call, this.#dataRequests.closing));
  }

  #refuseIfLeaving(): void {
    const { aborted, reason } = this.#dataRequests.closing;
    if (aborted) throw new Problem(503, "STORE_UNAVAILABLE", errorText(reason), { mayHaveHappened: false });
  }

  /** Throws `Problem`, and `AccessDeniedError` if the token is invalid. */
  async #answer(call: HttpCall, leaving?: AbortSignal): Promise<ApiAnswer> {
    const { host, limits, counts, closed } = this.#gateway;
    const [path = "", search] = call.target.split(/\?(.*)/s);
    if (path === descriptionPath) return json(description);
    closed.throwIfAborted();
    // The check of the token may wait for the disk too.
    const diskTrouble = call.method === "GET" || despiteDisk.test(path) ? undefined : this.#diskTrouble();
    const trouble = waitOf(call) === "lock" ? this.#ending()?.message : diskTrouble;
    if (trouble) throw new Problem(503, "STORE_UNAVAILABLE", trouble, { mayHaveHappened: false });
    const checking = isOwnViewRoute(call.method, path)
      ? this.#readers.check(hashIfAny(call.token)).then(({ access }) => access)
      : this.#tokens.accessOf(hashIfAny(call.token));
    const access = await checking.catch((error: unknown) => {
      if (error instanceof AccessDeniedError) throw error;
      throw new Problem(
        503,
        "STORE_UNAVAILABLE",
        `Node ${host.id} cannot check tokens. ${errorText(error)}`,
        { mayHaveHappened: false },
      );
    });
    if (!this.#callers.has(access))
      this.#callers.set(access, {
        routes: refusingUnknown(this.routesFor(access)),
        budget: new HttpBudget(host.clock, limits, this.#gateway.memory.shareOf(`HTTP ${access.name}`)),
      });
    const { routes, budget } = this.#callers.get(access)!;
    // `AbortSignal.any` would leave a trace of each request in the signals that last.
    const ending = new AbortController();
    const waiting = new AbortController();
    /** Whether the route may have proposed something. A route reads its body first. */
    let hasBegun = false;
    let refuseBody: ((reason: unknown) => void) | undefined;
    const end = (reason: unknown): void => {
      ending.abort(reason);
      waiting.abort(reason);
      refuseBody?.(reason);
    };
    // An aborted call throws the signal's reason, even if its command is in the log already.
    const stopped = (): Error =>
      new StoppedError(errorText(closed.reason), { mayCommit: hasBegun && call.method !== "GET" });
    const listeners = [call.signal, closed, access.ended]
      .filter((signal) => signal !== undefined)
      .map((signal) => addAbortListener(signal, () => end(signal === closed ? stopped() : signal.reason)));
    for (const signal of [call.closing, leaving])
      if (signal) listeners.push(addAbortListener(signal, () => waiting.abort(signal.reason)));
    const readBody = async (): Promise<Uint8Array> => {
      hasBegun = false;
      const bytes = await new Promise<Uint8Array>((resolve, reject) => {
        refuseBody = reject;
        call.body().then(resolve, reject);
      });
      ending.signal.throwIfAborted();
      hasBegun = true;
      return bytes;
    };
    const header = (name: string): string | undefined => call.headers[name as keyof HttpHead["headers"]];
    const request = {
      method: call.method,
      query: new URLSearchParams(search),
      url: call.target,
      header,
      trace: call.trace,
      signal: ending.signal,
      waitEnded: waiting.signal,
    };
    counts.calls++;
    try {
      const answering = budget.spend(
        { ...call, body: readBody, signal: ending.signal },
        ({ body }) => {
          closed.throwIfAborted();
          hasBegun = true;
          return withoutContext(() => runRoute(routes, path, { ...request, body }));
        },
        call.method === "GET" ? readBytesOf(path, request.query) : 0,
      );
      const answer = await answerSafely(call.method, answering);
      if (answer.status === 429) counts.throttled++;
      else if (answer.status >= 400) counts.errors++;
      return answer;
    } finally {
      for (const listener of listeners) listener[Symbol.dispose]();
    }
  }

  /** For the clients that pass on the requests of their own servers. */
  get methods(): Methods {
    const run: Method["run"] = (sent, { signal, caller }) => {
      const { body, ...head } = fieldsOf<HttpHead & { body: Uint8Array }>(
        "The request",
        sent,
        forwardedFields,
      );
      const closing = movesWithClient(head) ? undefined : caller.draining;
      const call = { ...head, bodyBytes: body.length, body: async () => body, signal, closing };
      const answering = this.#downloads.serve(head, `${caller.id} ${hashIfAny(call.token)}`, async () => {
        if (caller.access === localAccess) return this.#answerAsMember(call);
        // A leaving node stays a member while it drains a connection.
        if (needsMembership(head) && !caller.draining.aborted) this.#refuseIfLeaving();
        return this.#answer(call);
      });
      return answerSafely(head.method, answering.catch(unauthorized));
    };
    return { request: { isPoll: true, isDrained: (sent) => !movesWithClient(sent), run } };
  }
}

/** Reading jobs decodes their inputs: one, or a page of about 4 MiB. A request that waits must not keep that much reserved. */
function readBytesOf(path: string, query: URLSearchParams): number {
  if (/^\/jobs\/[^/]+$/.test(path)) return 4 * bodyBytesMax;
  return /^\/jobs\/[^/]+\/(\d+|ids\/[^/]+)$/.test(path) && !Number(query.get("waitMs")) ? bodyBytesMax : 0;
}

async function createToken(tokens: Tokens, request: ApiRequest): Promise<ApiAnswer> {
  const body = await jsonBody(request);
  if (typeof body !== "object" || body === null || Array.isArray(body))
    throw malformed('Send an object such as {"name":"mailer","scopes":["jobs:write:mail"]}.');
  return json(await tokens.create({ ...(body as TokenOptions), ...request.wait }), {}, 201);
}

/** A misspelled `delayMs` must not start a job at once. */
function refusingUnknown(routes: Routes): Routes {
  const guarded = Object.entries(routes).map(([route, handlers]) => {
    const entries = Object.entries(handlers).map(([method, handler]) => {
      const known = parametersOf(route, method);
      const guard = (request: ApiRequest): Promise<ApiAnswer> => {
        const unknown = Object.keys(request.query).find((name) => !known.includes(name));
        if (unknown === undefined) return handler(request);
        const hint =
          unknown === "state" && known.includes("status") ? " Use status, and completed for done." : "";
        throw malformed(
          `The parameter ${unknown.slice(0, 15)} is unknown.${hint} This route takes ${known.join(", ")}.`,
        );
      };
      return [method, guard];
    });
    return [route, Object.fromEntries(entries)];
  });
  return Object.fromEntries(guarded);
}
