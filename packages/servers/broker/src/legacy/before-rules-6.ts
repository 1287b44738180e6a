import { retainedKeyOf } from "../core/mqtt/retained.ts";
import type { State } from "../core/state.ts";

/** Converts the state of earlier rules, once, when the log activates version 6. */
export function convertToRules6(state: State): void {
  // Retained messages were stored under their routing keys.
  for (const [vhost, messages] of state.mqtt.retained)
    for (const [key, message] of messages.toArray()) {
      state.mqtt.setRetained(vhost, key, undefined);
      state.mqtt.setRetained(vhost, retainedKeyOf(key, message), message);
    }
}
