/** Cancels an operation. Calling it twice, or too late, does nothing. */
export type Cancel = () => void;

/** The time of a host: a real clock, or the virtual clock of a simulation. Protocols use no other clock. */
export interface Clock {
  /** Monotonic milliseconds with fractions. The origin differs between processes. */
  now(): number;
  /** Milliseconds since the Unix epoch. May jump in both directions, so never measure a duration with it. */
  wall(): number;
  /**
   * Calls `fn` once when `now() >= at`, but never within the current turn of the event loop. The call may be late by any
   * amount (a stalled loop, a stopped process), so `fn` must compare `now()` with `at` if that matters.
   */
  wake(at: number, fn: () => void): Cancel;
}

/** Options of every call that waits. If both are set, the call ends with whichever comes first. */
export interface Wait {
  /** When the signal is aborted, the call rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** After this many milliseconds of the host's monotonic clock, the call rejects with a typed error. */
  readonly timeoutMs?: number | undefined;
}
