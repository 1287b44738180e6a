import { ClusterUnreachableError, RequestRefusedError } from "../errors.ts";
import type { MemberView } from "../node/members.ts";
import type { Consistency, NodeStatus } from "../node/replicated-store.ts";
import {
  answerOf,
  authorization,
  bodyOf,
  type ErrorBody,
  foreignResponse,
  refusalOf,
  routeUrl,
} from "./http.ts";

export interface ClientOptions {
  /** The time limit of a call, including retries on all nodes. Default: 10,000. */
  readonly timeoutMs?: number;
  /** Pause after each round of retries. Default: 50. */
  readonly retryMs?: number;
  /** The index of the node to try first, modulo the number of nodes. Default: 0. */
  readonly first?: number;
  /**
   * Whether a write without a condition is retried when its outcome is unknown. Only for keys with a single writer: the first
   * attempt may still take effect, and overwrite later writes of other clients. Default: false.
   */
  readonly repeatWrites?: boolean;
  /** Sent with each request, as `Authorization: Bearer TOKEN`. */
  readonly token?: string | undefined;
  /** Called with the last failure when every node has failed once; at most once per call. */
  readonly onWaiting?: (why: string) => void;
}

export interface Value {
  readonly value: Uint8Array;
  readonly revision: number;
}

/** A revision, `*` (the key must exist), or no condition. */
export type IfMatch = number | "*" | undefined;

export type Status = NodeStatus & { readonly cluster: string; readonly keys: number };

/** The longest `timeoutMs` that a node accepts. */
const attemptMsMax = 60_000;

/** Extra time before a request is aborted, so that the node can report its own timeout. */
const graceMs = 500;

/** The result of one attempt: a response for the caller, or the reason for a retry. */
type Attempt =
  | { readonly response: Response }
  | { readonly retry: string; readonly mayHaveHappened: boolean };

/**
 * An HTTP client for a cluster. The client uses one node until that node fails, and then the next node. It retries reads, and
 * writes that certainly had no effect. Writes with an unknown outcome are retried only with `repeatWrites`.
 */
export class StoreClient {
  readonly #nodes: readonly string[];
  readonly #timeoutMs: number;
  readonly #retryMs: number;
  readonly #repeatWrites: boolean;
  readonly #onWaiting: (why: string) => void;
  readonly #authorization: Readonly<Record<string, string>>;
  #current: number;

  /** `nodes` are base URLs, for instance `http://127.0.0.1:7101`, in the order in which they are tried. */
  constructor(nodes: readonly string[], options: ClientOptions = {}) {
    this.#nodes = nodes;
    this.#timeoutMs = options.timeoutMs ?? 10_000;
    this.#retryMs = options.retryMs ?? 50;
    this.#current = options.first ?? 0;
    this.#repeatWrites = options.repeatWrites ?? false;
    this.#authorization = authorization(options.token);
    this.#onWaiting = options.onWaiting ?? (() => {});
  }

  /** Resolves with the new revision. Like all calls, throws `RequestRefusedError` and `ClusterUnreachableError`. */
  async put(key: string, value: Uint8Array | string, ifMatch?: IfMatch): Promise<number> {
    const response = await this.#call(keyPath(key), {
      method: "PUT",
      body: value as BodyInit,
      ...conditional(ifMatch),
    });
    return (await answerOf<{ revision: number }>(response, "revision")).revision;
  }

  /** Resolves with undefined when the key does not exist. */
  async get(key: string, consistency: Consistency = "linearizable"): Promise<Value | undefined> {
    try {
      const response = await this.#call(`${keyPath(key)}?consistency=${consistency}`, {});
      const value = new Uint8Array(await response.arrayBuffer());
      // A proxy that compresses responses makes the tag weak.
      const [, revision] = /^(?:W\/)?"(\d+)"$/.exec(response.headers.get("etag") ?? "") ?? [];
      if (revision === undefined) throw foreignResponse(response);
      return { value, revision: Number(revision) };
    } catch (error) {
      if (error instanceof RequestRefusedError && error.reason === "KEY_NOT_FOUND") return undefined;
      throw error;
    }
  }

  /** Resolves with false when the key did not exist. */
  async remove(key: string, ifMatch?: IfMatch): Promise<boolean> {
    try {
      const response = await this.#call(keyPath(key), { method: "DELETE", ...conditional(ifMatch) });
      if (response.status !== 204) throw foreignResponse(response);
      return true;
    } catch (error) {
      if (error instanceof RequestRefusedError && error.reason === "KEY_NOT_FOUND") return false;
      throw error;
    }
  }

  async members(): Promise<readonly MemberView[]> {
    return membersIn(await this.#call("/members", {}));
  }

  /** Adds a node, and removes the node `replaces`. A repeated call has no effect. */
  async addMember(
    id: string,
    { force, ...query }: { address?: string; replaces?: string; force?: boolean } = {},
  ): Promise<readonly MemberView[]> {
    const asked = new URLSearchParams({ ...query, ...(force && { force: "true" }) });
    const path = `/members/${encodeURIComponent(id)}?${asked}`;
    return membersIn(await this.#call(path, { method: "PUT" }, true));
  }

  async removeMember(id: string, force = false): Promise<readonly MemberView[]> {
    const path = `/members/${encodeURIComponent(id)}${force ? "?force=true" : ""}`;
    return membersIn(await this.#call(path, { method: "DELETE" }));
  }

  /** Streams a backup. */
  async backup(): Promise<AsyncIterable<Uint8Array>> {
    const response = await this.#call("/backup", {}, true, "stream");
    if (response.headers.get("content-type") === "application/octet-stream") return response.body!;
    await response.body?.cancel();
    throw foreignResponse(response);
  }

  /** Sends a part of a backup. A repeated part has no effect. */
  async restore(part: Uint8Array): Promise<void> {
    await this.ask<{ keys: number }>("/restore", { method: "PUT", body: part as BodyInit }, true, "keys");
  }

  /** Calls any route. `repeatable`: whether to retry when the outcome is unknown. `field`: one that the answer must have. */
  async ask<Answer>(
    path: string,
    init: RequestInit = {},
    repeatable?: boolean,
    field?: keyof Answer,
  ): Promise<Answer> {
    const response = await this.#call(path, init, repeatable);
    if (field !== undefined) return answerOf(response, field);
    return (response.status === 204 ? undefined : await response.json()) as Answer;
  }

  async #call(
    path: string,
    init: RequestInit,
    repeatable: boolean = init.method === undefined || (this.#repeatWrites && init.headers === undefined),
    kind: "value" | "stream" = "value",
  ): Promise<Response> {
    const deadline = Date.now() + this.#timeoutMs;
    for (let tries = 1; ; tries++) {
      const node = this.#nodes[this.#current % this.#nodes.length]!;
      const attempt = await this.#attempt(routeUrl(node, path), init, deadline, kind);
      if ("response" in attempt) return attempt.response;
      if (attempt.mayHaveHappened && !repeatable)
        throw new ClusterUnreachableError(
          `${attempt.retry.replace(/\.$/, "")}. ${path.startsWith("/members") ? "The change may have happened or not: list the members before" : "The write may have happened, or may still happen: read the key, and give its revision (--if-match, or the header If-Match) when"} you try again.`,
        );
      if (Date.now() >= deadline)
        throw new ClusterUnreachableError(
          `No answer from ${this.#nodes.join(", ")} within ${this.#timeoutMs} ms. The last failure: ${attempt.retry}`,
        );
      this.#moveOnFrom(node);
      if (tries === this.#nodes.length) this.#onWaiting(attempt.retry);
      if (tries % this.#nodes.length === 0)
        await new Promise((resolve) => setTimeout(resolve, this.#retryMs));
    }
  }

  async #attempt(url: URL, init: RequestInit, deadline: number, kind: "value" | "stream"): Promise<Attempt> {
    let response: Response;
    try {
      // Waits half of the remaining time, so that there is time for other nodes if this node hangs. The node gets the same time
      // limit. With a shorter limit, slow writes would fail and be sent again, which adds to the load.
      const timeoutMs = Math.min(attemptMsMax, Math.max(1, Math.ceil((deadline - Date.now()) / 2)));
      url.searchParams.set("timeoutMs", String(timeoutMs));
      // A stream needs no time limit, because `fetch` fails if no data arrives for a long time.
      const signals = kind === "value" ? [AbortSignal.timeout(timeoutMs + graceMs)] : [];
      if (init.signal) signals.push(init.signal);
      const headers = new Headers({ ...this.#authorization, ...(init.headers as Record<string, string>) });
      // The parsers of the program that has mounted a console must not read the body. Only `coterie node` stores the type.
      if (init.body && url.searchParams.has("api")) headers.set("content-type", "application/octet-stream");
      response = await fetch(url, { ...init, headers, signal: AbortSignal.any(signals) });
    } catch (error) {
      init.signal?.throwIfAborted();
      const cause = (error as { cause?: { code?: string; message?: string } }).cause;
      const why = cause?.code ?? cause?.message ?? (error as Error).message;
      return { retry: `${url.host}: ${why}`, mayHaveHappened: cause?.code !== "ECONNREFUSED" };
    }
    if (response.ok) return { response };
    const body = await bodyOf<ErrorBody>(response).catch(() => undefined);
    if (response.status < 500) throw refusalOf(response, body);
    const { message = response.statusText, mayHaveHappened = true } = body?.error ?? {};
    return { retry: message, mayHaveHappened };
  }

  /** Switches to the next node. If several concurrent calls failed on the same node, only the first one switches. */
  #moveOnFrom(node: string): void {
    const current = this.#current % this.#nodes.length;
    if (this.#nodes[current] === node) this.#current = (current + 1) % this.#nodes.length;
  }
}

async function membersIn(response: Response): Promise<readonly MemberView[]> {
  const { members } = await answerOf<{ members: readonly MemberView[] }>(response, "members");
  if (!Array.isArray(members) || members.some((member) => member?.address === undefined))
    throw foreignResponse(response);
  return members;
}

function keyPath(key: string): string {
  // `fetch` resolves `.` and `..` as relative paths, even if they are escaped.
  if (key === "." || key === "..")
    throw new RequestRefusedError(
      400,
      "KEY_DOTS",
      `${key} cannot be a key: HTTP clients resolve it as a relative path.`,
    );
  return `/kv/${encodeURIComponent(key)}`;
}

function conditional(ifMatch: IfMatch): RequestInit {
  if (ifMatch === undefined) return {};
  return { headers: { "if-match": ifMatch === "*" ? "*" : `"${ifMatch}"` } };
}

/** Asks a single node once. Resolves with undefined if the node does not respond in time, or rejects the request. */
export async function askNode<Answer>(
  url: string,
  timeoutMs: number,
  method = "GET",
): Promise<Answer | undefined> {
  try {
    const response = await fetch(url, { method, signal: AbortSignal.timeout(timeoutMs) });
    return response.ok ? ((await response.json()) as Answer) : undefined;
  } catch {
    return undefined;
  }
}

/** The status of a node; undefined when it does not respond in time. */
export function statusOf(node: string, timeoutMs = 1_000): Promise<Status | undefined> {
  return askNode(`${node}/status`, timeoutMs);
}
