import type { ProposeOptions } from "@coterie/log-engine";
import type { Command, CommandOf, Put, Result } from "../../core/commands.ts";
import { limits } from "../../core/limits.ts";
import type { Addition } from "../../core/operations.ts";
import type { PutBatch } from "../../core/puts/put-batch.ts";
import type { PutCommand } from "../../node/puts/put-commands.ts";
import { needsOrder } from "../../node/puts/put-order.ts";
import type { QueuesNode } from "../../node/queues.ts";

/** The share of the group's sessions that clients may take. The rest is for the nodes. */
const clientsShare = 0.99;
/** The time that an answer gets to reach the client. */
const answerMs = 250;

/** Proposes a client's command, with the checks and the second attempts that a node makes for its own callers. */
export function proposeFor(node: QueuesNode, command: Command, given: ProposeOptions): Promise<Result> {
  const { log, machine, view } = node;
  const any = command as Command | Addition;
  if (any.type === "open") {
    const limit = Math.floor(clientsShare * limits.sessionsMax);
    if (machine.state.sessions.size >= limit)
      return Promise.resolve({ refused: "full", what: "sessions", limit });
  }
  // The log reports members that are behind only at the end of the time limit. By then, the client would have given up.
  const ms = given.timeoutMs!;
  const version: number = ("version" in any && any.version) || 0;
  const upgrade = version === 10 ? view.upgradeTo10 : version === 7 ? view.upgradeTo7 : view.upgrade;
  const mayWait = version > 0 && !upgrade.isDone;
  const options = mayWait ? { ...given, timeoutMs: ms - Math.min(answerMs, ms / 10) } : given;
  if (any.type === "purge" || any.type === "move") return proposeStep(node, any, options);
  if (any.type !== "put-flows") return log.propose(command, options);
  return log.propose(command, options).then(async (result) => {
    if (result.refused === undefined) await view.checkAfterPut(any.flows, result.values, { timeoutMs: ms });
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

/** Version 0 of these commands has a fault, so only the gateway may choose it. */
function proposeStep(
  { log }: QueuesNode,
  command: CommandOf<"purge" | "move">,
  options: ProposeOptions,
): Promise<Result> {
  const half = { ...options, timeoutMs: options.timeoutMs! / 2 };
  return log.propose(command, half).catch((error: Error) => {
    if (error.name !== "MembersBehindError") throw error;
    // A member is down or runs an earlier release, and cannot confirm that it supports version 1.
    const { version: _, ...earlier } = command;
    return log.propose(earlier, half);
  });
}
