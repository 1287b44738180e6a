import { retainedKeyOf } from "../core/mqtt/retained.ts";
import type { State } from "../core/state.ts";

/** Converts the state of earlier rules, once, when the log activates version 6. */
export function convertToRules6(state: State): void {
  // Before version 2 there was no offset. Its first value must not count as downtime.
  state.wallOffset = Math.max(state.wallOffset, Math.floor(state.wall - state.time));
  // Retained messages were stored under their routing keys.
  for (const [vhost, messages] of state.mqtt.retained)
    for (const [key, message] of messages.toArray()) {
      state.mqtt.setRetained(vhost, key, undefined);
      state.mqtt.setRetained(vhost, retainedKeyOf(key, message), message);
    }
}
