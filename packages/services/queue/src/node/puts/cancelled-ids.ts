// An id still guards against a repeated put after its message was cancelled. The caller may have wanted a new message.

import type { Host } from "@coterie/node-kit";
import { ifAvailable } from "@coterie/service-kit/internal/disk";
import { findLife } from "../../core/history/lookup.ts";
import type { State } from "../../core/state.ts";

const warnEveryMs = 60_000;

export function wasCancelled(state: State, number: number): boolean {
  const isCancelled = (): boolean =>
    state.messages.get(number)?.isCancelled ?? findLife(state, number)?.state === "cancelled";
  return state.lastCancelled.has(number) || ifAvailable(isCancelled) === true;
}

/** Warns once a minute for each queue. */
export function cancelledIdWarner(host: Host): (queue: string, customId: string, id: number) => void {
  const warned = new Set<string>();
  let since = Number.NEGATIVE_INFINITY;
  return (queue, customId, id) => {
    if (host.clock.now() >= since + warnEveryMs) {
      since = host.clock.now();
      warned.clear();
    }
    if (warned.has(queue)) return;
    warned.add(queue);
    host.warn(
      `Nothing was added to ${queue}, because the id ${JSON.stringify(customId)} still belongs to number ${id}, which was cancelled. To free an id at its cancellation, pass rememberMs: 0 from its first use on. To use this id now, pass replace: true.`,
      { queue, id },
    );
  };
}
