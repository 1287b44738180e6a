import { type CallOptions, InvalidOptionError, type Method, type Rpc } from "@coterie/node-kit/rpc";
import type { NodeId } from "@coterie/ports";
import { GroupCallError } from "../errors.ts";

export interface GroupCallOptions extends CallOptions {
  /** How many responses are needed: all, a majority, the first one, or a number. Default: `all`. */
  readonly need?: "all" | "majority" | "first" | number;
  /**
   * What happens to the other calls once the result is known. With `finish`, as a quorum write needs, they continue until their
   * timeout, even if the signal is aborted later. Default: `cancel`.
   */
  readonly remaining?: "cancel" | "finish";
}

export interface GroupAnswers<Response> {
  /** The responses, in the order in which they arrived. */
  readonly answers: readonly { readonly from: NodeId; readonly response: Response }[];
  /** The nodes that failed before enough others had responded. */
  readonly failures: readonly { readonly from: NodeId; readonly error: unknown }[];
}

/** The result of a group call whose remaining calls continue. */
export interface FirstGroupAnswers<Response> extends GroupAnswers<Response> {
  /** Resolves with all answers and failures once every call has ended. Never rejects. */
  readonly finished: Promise<GroupAnswers<Response>>;
}

function needed(need: GroupCallOptions["need"], size: number): number {
  if (need === undefined || need === "all") return size;
  if (need === "majority") return Math.floor(size / 2) + 1;
  if (need === "first") return 1;
  // A number may come as text, as from an environment variable.
  if (Number.parseFloat(String(need)) === Number(need)) return need;
  throw new InvalidOptionError(`need must be "all", "majority", "first" or a number, not "${String(need)}"`);
}

/**
 * Calls several nodes at once, and resolves as soon as enough nodes have responded. Rejects with `GroupCallError` as soon as too
 * many nodes have failed. By default, the other calls are then cancelled, but they may still be executed.
 */
export function callGroup<Request, Response>(
  rpc: Rpc,
  nodes: readonly NodeId[],
  method: Method<Request, Response>,
  request: Request,
  options: GroupCallOptions & { readonly remaining: "finish" },
): Promise<FirstGroupAnswers<Response>>;
export function callGroup<Request, Response>(
  rpc: Rpc,
  nodes: readonly NodeId[],
  method: Method<Request, Response>,
  request: Request,
  options?: GroupCallOptions,
): Promise<GroupAnswers<Response>>;
export async function callGroup<Request, Response>(
  rpc: Rpc,
  nodes: readonly NodeId[],
  method: Method<Request, Response>,
  request: Request,
  options: GroupCallOptions = {},
): Promise<GroupAnswers<Response> | FirstGroupAnswers<Response>> {
  const { remaining = "cancel", signal } = options;
  if (remaining !== "cancel" && remaining !== "finish")
    throw new InvalidOptionError(`remaining must be "cancel" or "finish", not ${String(remaining)}`);
  const need = needed(options.need, nodes.length);
  const answers: { from: NodeId; response: Response }[] = [];
  const failures: { from: NodeId; error: unknown }[] = [];
  const cancel = new AbortController();
  const ofCalls = { ...options, signal: cancel.signal };
  const abort = (): void => cancel.abort(signal?.reason);
  if (signal?.aborted) abort();
  signal?.addEventListener("abort", abort);
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const judge = (): void => {
    if (answers.length >= need) resolve();
    else if (calls.length - failures.length < need)
      reject(new GroupCallError(method.name, need, answers.length, [...failures]));
  };
  const calls = nodes.map((from) =>
    rpc.call(from, method, request, ofCalls).then(
      (response) => {
        answers.push({ from, response });
        judge();
      },
      (error: unknown) => {
        failures.push({ from, error });
        judge();
      },
    ),
  );
  judge();
  try {
    await promise;
    const first = { answers: [...answers], failures: [...failures] };
    if (remaining === "cancel") return first;
    return { ...first, finished: Promise.all(calls).then(() => ({ answers, failures })) };
  } catch (error) {
    signal?.throwIfAborted();
    throw error;
  } finally {
    signal?.removeEventListener("abort", abort);
    if (remaining === "cancel") cancel.abort();
  }
}
