import { setTimeout as sleep } from "node:timers/promises";
import { ClusterUnreachableError } from "../errors.ts";
import { authorization, bodyOf, type ErrorBody, fetchRoute, isGateway, refusalOf } from "./http.ts";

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
  /** How long a node may hold back its answer. If set, each attempt gets its full time, and `timeoutMs` counts from the first failure. */
  readonly waitMs?: number;
  /** With `waitMs`: the time for one attempt, half of which the node may wait for its cluster. Default: 10,000. */
  readonly attemptMs?: number;
  /** Called with the last failure when every node has failed once; at most once per call. */
  readonly onWaiting?: (why: string, hasAnswered?: boolean) => void;
}

/** The longest `timeoutMs` that a node accepts. */
const attemptMsMax = 60_000;

/** Extra time before a request is aborted, so that the node can report its own timeout. */
const graceMs = 500;
const probeMs = 5_000;
/** The statuses of a node that cannot serve for now, and of a proxy that cannot reach its node. */
const unavailable: readonly number[] = [502, 503, 504];

/** The result of one attempt: a response for the caller, or the reason for a retry. */
type Attempt =
  | { readonly response: Response }
  | { readonly retry: string; readonly mayHaveHappened: boolean; readonly hasAnswered?: boolean };

function unanswered(node: string, error: unknown): Attempt {
  const cause = (error as { cause?: { code?: string; message?: string } }).cause;
  const why = cause?.code ?? cause?.message ?? (error as Error).message;
  const { host, origin } = new URL(node);
  return {
    retry: isGateway(node) ? `${origin} does not answer (${cause?.message || why}).` : `${host}: ${why}`,
    mayHaveHappened: !["ECONNREFUSED", "ENOTFOUND", "EAI_AGAIN"].includes(why),
  };
}

function unknownOutcome(route: string): string {
  if (route.startsWith("/members"))
    return "The change may have happened or not: list the members before you try again.";
  return /^\/(kv|txn)/.test(route)
    ? "The write may have happened, or may still happen: read the key, and give its revision (--if-match, or the header If-Match) when you try again."
    : "The request may have taken effect.";
}

/**
 * Sends the requests of all commands. It uses one node until that node fails, and then the next node. It retries reads, and
 * writes that certainly had no effect. Writes with an unknown outcome are retried only if they are repeatable.
 */
export class Requester {
  readonly #nodes: readonly string[];
  readonly #options: ClientOptions;
  #current: number;
  #probed: string | undefined;

  constructor(nodes: readonly string[], options: ClientOptions) {
    this.#nodes = nodes;
    this.#options = options;
    this.#current = options.first ?? 0;
  }

  /** Resolves with a successful response. Throws `RequestRefusedError` and `ClusterUnreachableError`. */
  async call(
    route: string,
    init: RequestInit,
    repeatable: boolean = init.method === undefined ||
      (this.#options.repeatWrites === true && init.headers === undefined),
    kind: "value" | "stream" = "value",
  ): Promise<Response> {
    const { timeoutMs = 10_000, retryMs = 50, attemptMs = 10_000, waitMs, onWaiting } = this.#options;
    let deadline = performance.now() + timeoutMs;
    let effect = "";
    for (let tries = 1; ; tries++) {
      const node = this.#nodes[this.#current % this.#nodes.length]!;
      const leftMs = (): number => (waitMs === undefined ? deadline - performance.now() : attemptMs);
      const attempt =
        (await this.#probe(node, init, leftMs())) ?? (await this.#attempt(node, route, init, leftMs(), kind));
      if ("response" in attempt) return attempt.response;
      if (tries === 1 && waitMs !== undefined) deadline = performance.now() + timeoutMs;
      const failure = attempt.retry.replace(/\.$/, "");
      if (attempt.mayHaveHappened && !repeatable)
        throw new ClusterUnreachableError(`${failure}. ${unknownOutcome(route)}`);
      if (attempt.mayHaveHappened && (init.method ?? "GET") !== "GET" && isGateway(node))
        effect = unknownOutcome(route);
      if (performance.now() >= deadline)
        throw new ClusterUnreachableError(
          `No ${attempt.hasAnswered ? "result" : "answer"} from ${this.#nodes.join(", ")} within ${timeoutMs} ms. The last failure: ${effect ? `${failure}. ${effect}` : attempt.retry}`,
        );
      this.#moveOnFrom(node);
      if (tries === this.#nodes.length) onWaiting?.(attempt.retry, attempt.hasAnswered);
      if (tries % this.#nodes.length === 0) await sleep(retryMs);
    }
  }

  /**
   * Returns undefined if the request may go to this node. A write or a download that has gone to a silent node cannot move on, so
   * one of several gateways must first answer a request that has no effect.
   */
  async #probe(node: string, init: RequestInit, leftMs: number): Promise<Attempt | undefined> {
    if (this.#nodes.length === 1 || !isGateway(node) || node === this.#probed) return undefined;
    const late = AbortSignal.timeout(Math.max(graceMs, Math.ceil(Math.min(probeMs, leftMs / 3))));
    try {
      const signal = AbortSignal.any(init.signal ? [late, init.signal] : [late]);
      // A gateway answers this path without a token or a majority.
      const response = await fetchRoute(node, "/connect", { signal });
      if (unavailable.includes(response.status)) {
        const message = (await bodyOf<ErrorBody>(response))?.error?.message;
        const retry = message ?? `${new URL(node).origin} answers with status ${response.status}.`;
        return { retry, mayHaveHappened: false, hasAnswered: message !== undefined };
      }
      await response.body?.cancel();
      this.#probed = node;
      return undefined;
    } catch (error) {
      init.signal?.throwIfAborted();
      return { ...unanswered(node, error), mayHaveHappened: false };
    }
  }

  async #attempt(
    node: string,
    route: string,
    init: RequestInit,
    leftMs: number,
    kind: "value" | "stream",
  ): Promise<Attempt> {
    const { token, waitMs } = this.#options;
    let response: Response;
    try {
      // Waits half of the remaining time, so that there is time for other nodes if this node hangs. The node gets the same time
      // limit. With a shorter limit, slow writes would fail and be sent again, which adds to the load.
      const timeoutMs = Math.min(attemptMsMax, Math.max(1, Math.ceil(leftMs / 2)));
      const abortMs = waitMs === undefined ? timeoutMs + graceMs : leftMs + waitMs;
      // A stream needs no time limit, because `fetch` fails if no data arrives for a long time.
      const signals = kind === "value" ? [AbortSignal.timeout(abortMs)] : [];
      if (init.signal) signals.push(init.signal);
      const headers = { ...authorization(token), ...(init.headers as Record<string, string>) };
      const timed = `${route}${route.includes("?") ? "&" : "?"}timeoutMs=${timeoutMs}`;
      response = await fetchRoute(node, timed, { ...init, headers, signal: AbortSignal.any(signals) });
      // An answer that breaks off counts as a failed attempt.
      if (waitMs !== undefined) await response.clone().arrayBuffer();
    } catch (error) {
      init.signal?.throwIfAborted();
      return unanswered(node, error);
    }
    if (response.ok) return { response };
    const { status, statusText } = response;
    const body = await bodyOf<ErrorBody>(response).catch(() => undefined);
    const mayPass = isGateway(node) ? [429, ...unavailable].includes(status) : status >= 500;
    if (!mayPass) throw refusalOf(response, body);
    const { message = statusText, mayHaveHappened = status !== 429 } = body?.error ?? {};
    return { retry: message, mayHaveHappened, hasAnswered: body?.error !== undefined };
  }

  /** Switches to the next node. If several concurrent calls failed on the same node, only the first one switches. */
  #moveOnFrom(node: string): void {
    const current = this.#current % this.#nodes.length;
    if (this.#nodes[current] === node) this.#current = (current + 1) % this.#nodes.length;
  }
}
