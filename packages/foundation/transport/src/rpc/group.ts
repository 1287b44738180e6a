import type { CallOptions, Method, Rpc } from "@coterie/node-kit/rpc";
import type { NodeId } from "@coterie/ports";
import { GroupCallError } from "../errors.ts";

export interface GroupCallOptions extends CallOptions {
  /** How many responses are needed: all, a majority, the first one, or a number. Default: `all`. */
  readonly need?: "all" | "majority" | "first" | number;
}

export interface GroupAnswers<Response> {
  /** The responses, in the order in which they arrived. */
  readonly answers: readonly { readonly from: NodeId; readonly response: Response }[];
  /** The nodes that failed before enough others had responded. */
  readonly failures: readonly { readonly from: NodeId; readonly error: unknown }[];
}

function needed(need: GroupCallOptions["need"], size: number): number {
  if (need === undefined || need === "all") return size;
  if (need === "majority") return Math.floor(size / 2) + 1;
  return need === "first" ? 1 : need;
}

/**
 * Calls several nodes at once. Resolves as soon as enough nodes have responded, and cancels the other calls, which may still be
 * executed. Rejects with `GroupCallError` as soon as too many nodes have failed.
 */
export async function callGroup<Request, Response>(
  rpc: Rpc,
  nodes: readonly NodeId[],
  method: Method<Request, Response>,
  request: Request,
  options: GroupCallOptions = {},
): Promise<GroupAnswers<Response>> {
  const need = needed(options.need, nodes.length);
  const answers: { from: NodeId; response: Response }[] = [];
  const failures: { from: NodeId; error: unknown }[] = [];
  const enough = new AbortController();
  const signal = options.signal ? AbortSignal.any([options.signal, enough.signal]) : enough.signal;
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const judge = (): void => {
    if (answers.length >= need) resolve();
    else if (nodes.length - failures.length < need)
      reject(new GroupCallError(method.name, need, answers.length, [...failures]));
  };
  for (const from of nodes)
    rpc.call(from, method, request, { ...options, signal }).then(
      (response) => {
        answers.push({ from, response });
        judge();
      },
      (error: unknown) => {
        failures.push({ from, error });
        judge();
      },
    );
  judge();
  try {
    await promise;
    return { answers: [...answers], failures: [...failures] };
  } catch (error) {
    options.signal?.throwIfAborted();
    throw error;
  } finally {
    enough.abort();
  }
}
