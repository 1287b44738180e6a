/** The promise of `room.loaded`. After a rejection, the room can load again and needs a new one. */
export class Loading {
  #state: "pending" | "loaded" | "failed" = "failed";
  #current!: PromiseWithResolvers<void>;

  constructor() {
    this.resume();
  }

  get promise(): Promise<void> {
    return this.#current.promise;
  }

  resume(): void {
    if (this.#state !== "failed") return;
    this.#state = "pending";
    this.#current = Promise.withResolvers();
    // A program may watch only the status.
    this.#current.promise.catch(() => {});
  }

  finish(): void {
    this.resume();
    this.#state = "loaded";
    this.#current.resolve();
  }

  fail(error: Error): void {
    if (this.#state !== "pending") return;
    this.#state = "failed";
    this.#current.reject(error);
  }
}
