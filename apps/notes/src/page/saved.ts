import type { Status } from "@coterie/crdt-sync/client";

/** The page calls itself offline if the server has not confirmed the last edit within this time. */
const answerMs = 3_000;

/** Tells whether edits are saved. A connection needs up to 30 s to notice a broken network, so this also uses earlier signs. */
export class SavedState {
  readonly #status: () => Status;
  readonly #changed: () => void;
  #isSilent = false;
  #wasStored = true;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(status: () => Status, changed: () => void) {
    this.#status = status;
    this.#changed = changed;
    addEventListener("offline", () => this.#setSilent(true));
    addEventListener("online", () => this.#setSilent(false));
  }

  /** Must be called when the list or the status has changed. */
  update(): void {
    const { isStored } = this.#status();
    if (isStored && !this.#wasStored) this.#isSilent = false;
    this.#wasStored = isStored;
    clearTimeout(this.#timer);
    if (!isStored) this.#timer = setTimeout(() => this.#setSilent(true), answerMs);
    this.#changed();
  }

  get words(): string {
    const { isConnected, isStored, isKept, mayWrite, error } = this.#status();
    if (error !== undefined) return "closed";
    if (isConnected && mayWrite === false) return isStored ? "up to date" : "your last changes were rejected";
    if (isConnected && !this.#isSilent) return isStored ? "saved" : "saving";
    if (isStored) return "offline";
    return isKept ? "offline, kept in this browser" : "offline, not saved";
  }

  #setSilent(isSilent: boolean): void {
    this.#isSilent = isSilent;
    this.#changed();
  }
}
