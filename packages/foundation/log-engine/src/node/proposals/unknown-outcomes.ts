// Lets a session repeat a command from the log's own bytes, so that a proposal needs no second copy.
import { decodeCommand } from "@coterie/state-machine";

const entries: WeakMap<Error, Uint8Array> = new WeakMap();

/** Notes the entry whose unknown outcome the error reports. */
export function noteEntry(error: Error, entry: Uint8Array): void {
  entries.set(error, entry);
}

/** The command as it was proposed, if its entry was noted. */
export function commandOf(error: Error): Uint8Array | undefined {
  const entry = entries.get(error);
  const logged = entry && decodeCommand(entry);
  return logged?.kind === "once" ? logged.command : undefined;
}
