import { BusyError } from "@coterie/node-kit";
import type { IncomingCall } from "@coterie/node-kit/rpc";
import type { NodeId } from "@coterie/ports";
import { ResultNotKeptError } from "@coterie/state-machine";
import { compareHistories } from "../../core/history.ts";
import { MembersBehindError } from "../../errors.ts";
import type { ForwardRequest, ForwardResponse } from "../../gen/follow.ts";
import { commandTooNew, methods } from "../channels.ts";
import { renewedMsMax } from "../renewed-calls.ts";
import { abandoned, type Serving } from "./serving.ts";

/** Serves `forward`, which proposes a follower's command, or awaits a barrier. */
export function serveCommands<Command, Result, Query, Answer>(
  serving: Serving<Command, Result, Query, Answer>,
): Disposable {
  const { host, feed, log } = serving;
  const propose = proposerOf(serving);

  const encoded = (result: Result): Uint8Array => {
    try {
      return feed.machine.results.encode(result);
    } catch (cause) {
      throw new ResultNotKeptError({ cause });
    }
  };

  const forward = (
    { command, commandVersion = 0, hasSignal = false, history: followed }: ForwardRequest,
    call: IncomingCall,
  ): Promise<ForwardResponse> =>
    serving.answer(call, async ({ timeoutMs }) => {
      serving.demandMember(call.from);
      const relation = followed && compareHistories(followed, log.history);
      if (relation === "earlier" || relation === "rival")
        throw new BusyError("This member lacks the recovery that the caller follows.");
      // This member's own `versionOf` cannot recognize a command of a later version.
      if (commandVersion > (feed.machine.readsVersion ?? 0))
        throw Object.assign(new MembersBehindError(commandVersion, [host.id]), { code: commandTooNew });
      const result =
        command === undefined
          ? await serving.barrier({ timeoutMs })
          : encoded(await propose(feed.machine.commands.decode(command), call, timeoutMs, hasSignal));
      // The caller waits until its copy has reached this index. Wake the feed, in case no command follows.
      feed.wake();
      return result;
    });

  return serving.gate.serve(methods.forward, (request, call) => {
    const response = forward(request, call);
    return request.command === undefined
      ? response.then((one) => ({ ...one, history: serving.history() }))
      : response;
  });
}

function proposerOf<Command, Result, Query, Answer>(
  serving: Serving<Command, Result, Query, Answer>,
): (command: Command, call: IncomingCall, timeoutMs: number, hasSignal: boolean) => Promise<Result> {
  const { log, departure } = serving;
  /** The nodes with open commands. They take turns in the log's queue. */
  const senders = new Map<NodeId, { open: number }>();
  return async (command, call, timeoutMs, hasSignal) => {
    if (!log.isQuery?.(command)) serving.demandRoom();
    const sender = senders.get(call.from) ?? { open: 0 };
    if (sender.open++ === 0) senders.set(call.from, sender);
    // Listening to the signal costs more than most commands, so only a call that may be cancelled does.
    const signal = hasSignal || timeoutMs > renewedMsMax / 2 ? call.signal : undefined;
    departure.open++;
    try {
      return await log.propose(command, { timeoutMs, signal, caller: { caller: sender } });
    } catch (error) {
      throw signal?.aborted && error === signal.reason ? abandoned() : error;
    } finally {
      departure.open--;
      if (--sender.open === 0) senders.delete(call.from);
    }
  };
}
