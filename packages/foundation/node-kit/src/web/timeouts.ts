import { isError } from "../values/value-kind.ts";

/** Calls `run` after `ms`. Returns a function that cancels the call. */
export type Later = (ms: number, run: () => void) => () => void;

/** A connection is closed if neither a message nor an answer to a ping arrives for this long. */
export const SILENCE_MS_MAX = 60_000;
/** Number of pings within the timeout. Proxies close connections on which the server is silent, nginx after 60 s. */
const PINGS = 3;
const AUTHORIZE_TIMEOUT_MS = 15_000;

/** Pings a client, and calls `expire` if the client has been silent for `timeoutMs`. */
export class Heartbeat {
  #cancel: () => void = () => {};
  /** Number of pings since the client's last sign of life. */
  #unanswered = 0;

  constructor(later: Later, timeoutMs: number, ping: () => void, expire: () => void) {
    const schedule = (): void => {
      this.#cancel = later(timeoutMs / PINGS, () => {
        if (this.#unanswered++ === PINGS) return expire();
        ping();
        schedule();
      });
    };
    schedule();
  }

  markAlive(): void {
    this.#unanswered = 0;
  }

  stop(): void {
    this.#cancel();
  }
}

/** Rejects with a plain error if the program's `authorize` throws or hangs, so that the client tries again. */
export function callAuthorize<Grant>(later: Later, authorize: () => Promise<Grant>): Promise<Grant> {
  return new Promise((resolve, reject) => {
    const cancel = later(AUTHORIZE_TIMEOUT_MS, () =>
      reject(new Error(`authorize has not answered within ${AUTHORIZE_TIMEOUT_MS} ms.`)),
    );
    authorize()
      .then(resolve, (cause) =>
        reject(new Error(`authorize has thrown ${isError(cause) ? cause : typeof cause}`, { cause })),
      )
      .finally(cancel);
  });
}
