import type { ProposeOptions } from "@coterie/log-engine";
import type { Command, Put, Result } from "../../core/commands.ts";
import { limits } from "../../core/limits.ts";
import type { Addition } from "../../core/operations.ts";
import type { PutBatch } from "../../core/puts/put-batch.ts";
import type { PutCommand } from "../../node/puts/put-commands.ts";
import { needsOrder } from "../../node/puts/put-order.ts";
import type { QueuesNode } from "../../node/queues.ts";

/** The share of the group's sessions that clients may take. The rest is for the nodes. */
const clientsShare = 0.99;

/** Proposes a client's command, with the checks that a node makes for its own callers. */
export function proposeFor(node: QueuesNode, command: Command, options: ProposeOptions): Promise<Result> {
  const { machine, view } = node;
  const { log } = node.parts;
  const any = command as Command | Addition;
  if (any.type === "open") {
    const limit = Math.floor(clientsShare * limits.sessionsMax);
    if (machine.state.sessions.size >= limit)
      return Promise.resolve({ refused: "full", what: "sessions", limit });
  }
  if (any.type !== "put-flows") return log.propose(command, options);
  return log.propose(command, options).then(async (result) => {
    if (result.refused === undefined)
      await view.checkAfterPut(any.flows, result.values, { timeoutMs: options.timeoutMs });
    return result;
  });
}

/** Tells a client whether its next puts of a key may go without waiting for each other, and which ids belong to cancelled messages. */
export function withPutHints({ view }: QueuesNode, command: Command | Addition, result: Result): Result {
  const tell = (sent: PutCommand | PutBatch, puts: readonly (Put | null)[]): Result => {
    if (result.refused !== undefined) return result;
    const cancelledPuts = puts.some((put) => put?.id !== undefined)
      ? result.values.filter((number) => view.wasCancelled(number))
      : [];
    return {
      ...result,
      ...(puts.some((put) => put && needsOrder(put)) && { spareBytes: view.spareBytesFor(sent) }),
      ...(cancelledPuts.length > 0 && { cancelledPuts }),
    };
  };
  if (command.type === "put") return tell(command, command.messages);
  if (command.type === "put-batch") return tell(command, command.puts);
  if (command.type === "publish") return tell(command, [command.message]);
  return command.type === "put-flows" ? tell(command, command.flows.flat()) : result;
}
