import { type Core, guarded, type Send } from "@coterie/node-kit";
import type { Channel } from "@coterie/ports";

/** Hands the unsent messages of a closing core to the transport, and drops its other effects. */
export function sendLastMessages<Message>(
  core: Core<Message, unknown, { readonly type: string }> & { flush?(now: number): void },
  channel: Channel<Message>,
  now: number,
): void {
  // The application's function for the peers may already fail during its shutdown.
  guarded(`Sending the last messages of "${channel.name}"`, () => {
    core.flush?.(now);
    for (const effect of core.drain()) {
      if (effect.type !== "send") continue;
      const { to, message } = effect as Send<Message>;
      channel.send(to, message);
    }
  });
}
