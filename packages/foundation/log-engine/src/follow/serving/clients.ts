import { TimeoutError } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { AskRequest } from "../../gen/follow.ts";
import { type FollowChannels, heartbeatMs, methods } from "../channels.ts";
import { abandoned, changedMembers, nothing, type Serving, UncertainError, type Within } from "./serving.ts";

/** Handles requests from nodes without a copy of the service's state. `from` is the sender, as verified by the transport. */
export interface ClientHandler {
  /** Handles a command that may change the state. Called once for each request. */
  order(command: Uint8Array, from: NodeId, wait: Within): Promise<Uint8Array>;
  /** Handles a query. Must return at the end of `wait`, even if there is nothing new. */
  ask(query: Uint8Array, from: NodeId, wait: Within): Promise<Uint8Array>;
}

/** Serves `order` and `ask` for nodes without a copy of the state. */
export function serveClients<Command, Result, Query, Answer>(
  serving: Serving<Command, Result, Query, Answer>,
  calls: FollowChannels["calls"],
  clientHandler: ClientHandler,
): Disposable[] {
  const { log, departure } = serving;
  const { clock } = serving.host;

  /** Ensures that a response is never older than what the caller has seen on another member. */
  const caughtUp = async (since: number, deadline: number): Promise<void> => {
    while (log.status().appliedIndex < since) {
      if (clock.now() >= deadline)
        throw new TimeoutError("This member is behind the state that you have seen on another member.", {
          mayCommit: false,
        });
      await serving.advances(Math.min(deadline, clock.now() + heartbeatMs));
    }
  };

  const order = serving.gate.serve(methods.order, ({ question = nothing }: AskRequest, call) =>
    serving.answer(call, async (wait) => {
      serving.demandRoom();
      departure.open++;
      try {
        return await clientHandler.order(question, call.from, wait);
      } catch (error) {
        if (call.signal.aborted && error === call.signal.reason) throw abandoned();
        if (typeof (error as { readonly mayCommit?: unknown } | null)?.mayCommit === "boolean") throw error;
        throw new UncertainError("", { cause: error });
      } finally {
        departure.open--;
      }
    }),
  );
  const ask = calls.serve(methods.ask, async ({ question, since, membersVersion }: AskRequest, call) => {
    const response = await serving.answer(call, async (wait) => {
      if (question === undefined) return serving.barrier(wait);
      serving.demandState();
      await caughtUp(since, call.deadline);
      return clientHandler.ask(question, call.from, wait);
    });
    return { ...response, members: changedMembers(log, membersVersion) };
  });
  return [order, ask];
}
