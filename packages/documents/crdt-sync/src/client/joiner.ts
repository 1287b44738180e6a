import { SyncProblemError } from "../errors.ts";

/** How long to wait for the program's token before asking again. A late token is still used. */
const TOKEN_TIMEOUT_MS = 10_000;
/**
 * A token may expire while its join waits behind an upload. So a denial that takes this long is checked with a new token. The
 * second limit exceeds the time that the server gives `authorize`, so that a slow denial is not checked forever.
 */
const STALE_MS = 5_000;
const STALE_AGAIN_MS = 20_000;
/** Average delay before joining again. It grows with each failure. */
const RETRY_MS = 2_000;
const RETRY_MS_MAX = 10_000;

export interface JoinSteps {
  token(): string | Promise<string>;
  /** Resolves once the room knows its version. */
  readonly ready: Promise<unknown> | undefined;
  send(token: string): void;
  failed(problem: SyncProblemError): void;
}

/** Fetches a token for each join of a room, and tries again after failures. */
export class Joiner {
  readonly #steps: JoinSteps;
  /** Tokens that were requested in an earlier round are ignored. */
  #round = 0;
  #failures = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #staleTimer: ReturnType<typeof setTimeout> | undefined;
  #staleMs = STALE_MS;
  #isStale = false;

  constructor(steps: JoinSteps) {
    this.#steps = steps;
  }

  start(): void {
    this.cancel();
    void this.#fetch(this.#round);
  }

  /** Starts after a delay. With `isUrgent`, the first try since the last success starts at once. */
  startLater(isUrgent = false): void {
    this.cancel();
    const ms = isUrgent && this.#failures === 0 ? 0 : RETRY_MS * Math.max(1, this.#failures);
    this.#failures++;
    this.#timer = setTimeout(() => this.start(), Math.min(ms, RETRY_MS_MAX) * (0.5 + Math.random()));
  }

  /** Called after a denial. Starts again, and returns true, if the token may have expired on its way. */
  retryIfStale(): boolean {
    if (!this.#isStale) return false;
    this.#staleMs = STALE_AGAIN_MS;
    this.start();
    return true;
  }

  succeeded(): void {
    this.#failures = 0;
    this.#staleMs = STALE_MS;
  }

  cancel(): void {
    this.#round++;
    clearTimeout(this.#timer);
    this.forgetToken();
  }

  /** Called when the server has accepted the token. */
  forgetToken(): void {
    this.#isStale = false;
    clearTimeout(this.#staleTimer);
  }

  async #fetch(round: number): Promise<void> {
    const { token, ready, send, failed } = this.#steps;
    this.#timer = setTimeout(() => {
      void this.#fetch(round);
      failed(
        new SyncProblemError("token", `The token function has not answered within ${TOKEN_TIMEOUT_MS} ms.`),
      );
    }, TOKEN_TIMEOUT_MS);
    let fetched: string;
    try {
      [fetched] = await Promise.all([token(), ready]);
      if (typeof (fetched ?? "") !== "string") throw new TypeError("The token is not a string.");
    } catch (cause) {
      if (round !== this.#round) return;
      this.startLater();
      const reason = cause instanceof Error ? ` ${cause.message}` : "";
      return failed(new SyncProblemError("token", `The token function has failed.${reason}`, { cause }));
    }
    if (round !== this.#round) return;
    this.cancel();
    this.#staleTimer = setTimeout(() => {
      this.#isStale = true;
    }, this.#staleMs);
    send(fetched ?? "");
  }
}
