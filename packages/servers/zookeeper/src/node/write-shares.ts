import { SendWindow } from "@coterie/log-engine/internal";
import type { Clock } from "@coterie/ports";

/**
 * Divides what the log completes in a short time among the connections that write. Each client then gets replies often enough
 * to keep its connection, and its other requests wait in its socket.
 */
export class WriteShares {
  readonly #clock: Clock;
  readonly #window: SendWindow = new SendWindow();
  #writers = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The cost of the operations that the next write may combine. */
  get costMax(): number {
    return this.#window.size / (this.#writers + 1);
  }

  async measure<Result>(cost: number, write: Promise<Result>): Promise<Result> {
    const flight = this.#window.send(cost, this.#clock.now());
    this.#writers++;
    try {
      const result = await write;
      this.#window.complete(flight, this.#clock.now());
      return result;
    } catch (error) {
      this.#window.drop(flight);
      throw error;
    } finally {
      this.#writers--;
    }
  }
}
