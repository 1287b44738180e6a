import type { Cancel } from "@coterie/ports";
import type { Command, Result } from "../core/machine.ts";
import type { FileChange } from "../core/transaction.ts";

/** The ephemeral files that a client has written and not removed. They need its session, and keep its process running. */
export class EphemeralFiles {
  readonly #hold: () => Cancel;
  /** A file that may not exist has no hold: its writer has got an error, and may be about to exit. */
  readonly #files: Map<string, Cancel | undefined> = new Map();

  constructor(hold: () => Cancel) {
    this.#hold = hold;
  }

  get size(): number {
    return this.#files.size;
  }

  /** Must be called when a command has ended; without a result if its outcome is unknown. */
  onEnded(command: Command, result: Result | undefined): void {
    if (result !== undefined && "refused" in result) return;
    for (const change of changesOf(command)) {
      const { path } = change;
      if (result !== undefined) this.#delete(path);
      if (change.type === "write" && change.isEphemeral && !this.#files.has(path))
        this.#files.set(path, result && this.#hold());
    }
  }

  /** Must be called when the session has ended. */
  clear(): void {
    for (const path of this.#files.keys()) this.#delete(path);
  }

  #delete(path: string): void {
    this.#files.get(path)?.();
    this.#files.delete(path);
  }
}

function changesOf(command: Command): readonly FileChange[] {
  if (command.type === "together") return command.changes.filter(({ type }) => type !== "check");
  if (command.type === "write") return [{ ...command, isEphemeral: command.session !== null }];
  return command.type === "remove" ? [command] : [];
}
