import { addAbortListener } from "node:events";
import { Deadline } from "@coterie/node-kit";
import type { Objects } from "@coterie/objects";
import { type Inspection, namedWorkflows, resultOf, streamOf } from "@coterie/objects/internal/remote";
import type { Wait } from "@coterie/ports";
import { continuing } from "@coterie/service-kit/internal";
import type { Access } from "@coterie/service-kit/internal/gateway";
import { type ApiAnswer, type ApiRequest, json, Problem } from "@coterie/service-kit/internal/http-api";
import type { StoreNode } from "@coterie/store/internal";
import type { ClusterHandle } from "../../cluster.ts";
import { nextPartHeader, requestIdHeader } from "../exchange.ts";
import { streamPart } from "./streams.ts";
import { idempotencyKey, jsonBody, malformed, numberOf, plain, tagsIn } from "./values.ts";

/** The errors of a run's methods arrive without their class. */
function asProblem(error: Error & { readonly code?: string }): never {
  if (error?.code === "WORKFLOW_CHANGED") throw new Problem(409, error.code, error.message);
  if (error?.name === "OptionError" || error?.name === "InvalidInputError")
    throw new Problem(400, error.code!, error.message);
  throw error;
}

/** Starts and reads workflows. This node needs no definitions, and no worker needs to be up. */
export class HttpWorkflows {
  readonly #cluster: ClusterHandle;
  readonly #closed: AbortSignal;
  #opening: Promise<Objects> | undefined;

  constructor(cluster: ClusterHandle, closed: AbortSignal) {
    this.#cluster = cluster;
    this.#closed = closed;
  }

  async #open(wait: Wait): Promise<Objects> {
    // Open calls must outlast the program's disposal of its store.
    const store = ((await this.#cluster.store(wait)) as StoreNode).owner;
    this.#closed.throwIfAborted();
    this.#opening ??= namedWorkflows(this.#cluster.host, store, { signal: this.#closed }).then(
      (workflows) => {
        addAbortListener(this.#closed, () => void workflows[Symbol.asyncDispose]());
        return workflows;
      },
      (error: unknown) => {
        this.#opening = undefined;
        throw error;
      },
    );
    return new Deadline(this.#cluster.host.clock, wait).race(
      this.#opening,
      "The workflows did not open in time.",
    );
  }

  async #call(
    request: ApiRequest,
    method: string,
    values: readonly unknown[],
    id?: string,
  ): Promise<unknown> {
    const { name: type, moreNames, wait } = request;
    return (await this.#open(wait))
      .call(type, moreNames![0]!, method, values, {
        ...wait,
        ...continuing(request.trace),
        ...(id !== undefined && { id }),
      })
      .catch(asProblem);
  }

  async start(access: Access, request: ApiRequest): Promise<ApiAnswer> {
    access.demand("objects", "write", request.name);
    const [key, tags] = [request.query.key, tagsIn(request)];
    const options = key === undefined && tags === undefined ? [] : [{ key, tags }];
    const values = [await jsonBody(request), ...options];
    const isNew = await this.#call(request, "start", values, request.header(requestIdHeader));
    return json({ id: request.moreNames![0], isNew }, {}, isNew ? 201 : 200);
  }

  async send(access: Access, request: ApiRequest): Promise<ApiAnswer> {
    access.demand("objects", "write", request.name);
    const values = [request.moreNames![1], await jsonBody(request)];
    return json({ isAccepted: await this.#call(request, "send", values, idempotencyKey(request)) });
  }

  async retry(access: Access, request: ApiRequest): Promise<ApiAnswer> {
    access.demand("objects", "write", request.name);
    const options = (await jsonBody(request)) ?? {};
    // A misspelled `from` must not retry the run from another step.
    const names = typeof options === "object" ? Object.keys(options) : [];
    const unknown = names.find((name) => name !== "from" && name !== "version");
    if (unknown !== undefined)
      throw malformed(`A retry takes from and version, but no ${unknown.slice(0, 20)}.`);
    return json({ isRetried: await this.#call(request, "retry", [options], idempotencyKey(request)) });
  }

  async stream(access: Access, request: ApiRequest): Promise<ApiAnswer> {
    const { name: type, moreNames, header, wait } = request;
    access.demand("objects", "read", type);
    // The first part may end before the reader has found out that there is no run.
    if (header(nextPartHeader) === undefined) await this.#inspect(request);
    const objects = await this.#open(wait);
    const { clock } = this.#cluster.host;
    return streamPart((options) => streamOf(objects, type, moreNames![0]!, options), clock, request);
  }

  async get(access: Access, request: ApiRequest): Promise<ApiAnswer> {
    const { name: type, moreNames, wait, disconnected, waitEnded: signal = disconnected } = request;
    access.demand("objects", "read", type);
    const waitMs = numberOf(request, "waitMs");
    if (waitMs > 0) {
      // The next call reports how the run has ended, or why it cannot be read.
      await resultOf(await this.#open(wait), type, moreNames![0]!, { signal, timeoutMs: waitMs }).catch(
        () => {},
      );
    }
    const { result, ...run } = await this.#inspect(request);
    return json(plain({ ...run, output: result }));
  }

  async #inspect(request: ApiRequest): Promise<Inspection> {
    const run = (await this.#call(request, "inspect", [])) as Inspection | null;
    if (run === null) throw new Problem(404, "WORKFLOW_NOT_FOUND", "This workflow has no run with this id.");
    return run;
  }
}
