import { Window, type WindowLimits } from "./window.ts";

export interface OutgoingSettings {
  readonly window: WindowLimits;
  /** The time limit from connecting until the peer has admitted the connection. */
  readonly openingMs: number;
  /** The interval of heartbeat questions, which show whether the peer is alive. */
  readonly askEveryMs: number;
  /** The time limit for the answer to a question. */
  readonly silenceMs: number;
  /** The shortest pause before the next connection. It doubles up to `pauseMsMax` while connections fail. */
  readonly pauseMs: number;
  readonly pauseMsMax: number;
}

/** What the driver of a link must do next. */
export type Task = "connect" | "ask" | "break";

/**
 * The state of a link on the sending side, without sockets, clocks or randomness. A link is a series of connections:
 *
 *     pause    -> opening   when the pause is over
 *     opening  -> up        when the peer has admitted the connection
 *              -> pause     when the connection breaks, is rejected, or takes too long
 *     up       -> pause     when the connection breaks, or the peer does not answer a question in time
 *
 * A broken connection is never repaired. The link opens a new connection, which shares no state with the broken one.
 */
export class OutgoingLink {
  readonly #settings: OutgoingSettings;
  phase: "pause" | "opening" | "up" = "pause";
  /** When `advance` must next be called. */
  deadline: number = Number.NEGATIVE_INFINITY;
  /** When the current or most recent connection was started. */
  #begunAt = 0;
  #pauseMs: number;
  /** The frames in flight on the current connection. */
  window: Window;

  constructor(settings: OutgoingSettings) {
    this.#settings = settings;
    this.#pauseMs = settings.pauseMs;
    this.window = new Window(settings.window);
  }

  /** Whether a frame may be sent. */
  get ready(): boolean {
    return this.phase === "up" && this.window.open;
  }

  /** Returns what the driver must do now, if anything. */
  advance(now: number): Task | undefined {
    if (now < this.deadline) return undefined;
    const { silenceMs, openingMs } = this.#settings;
    if (this.phase === "pause") {
      this.phase = "opening";
      this.#begunAt = now;
      this.deadline = now + openingMs;
      this.window = new Window(this.#settings.window);
      return "connect";
    }
    if (this.phase === "opening") return "break";
    const { askedAt } = this.window;
    if (askedAt !== undefined && now - askedAt >= silenceMs) return "break";
    this.deadline = this.#nextQuestion(now);
    return "ask";
  }

  /** The peer has admitted the connection. */
  admitted(now: number): void {
    if (this.phase !== "opening") return;
    this.phase = "up";
    this.#pauseMs = this.#settings.pauseMs;
    this.deadline = this.#nextQuestion(now);
  }

  /**
   * Rounds the time down to a quarter of the interval. Links then ask together, and often together with other timers, so an idle
   * process wakes up less often. Whole intervals would make all links of a large cluster ask at once.
   */
  #nextQuestion(now: number): number {
    const { askEveryMs } = this.#settings;
    return now + askEveryMs - (now % (askEveryMs / 4));
  }

  /**
   * The connection has ended. The pause is counted from the start of the connection. If an attempt took so long that its pause
   * is already over, the next attempt follows after the shortest pause. `random`, from 0 to 1, varies the pause, so that links
   * that broke at the same time do not all reconnect at the same time.
   */
  broken(now: number, random: number): void {
    if (this.phase === "pause") return;
    this.phase = "pause";
    const share = 0.5 + random / 2;
    this.deadline = Math.max(now + this.#settings.pauseMs * share, this.#begunAt + this.#pauseMs * share);
    this.#pauseMs = Math.min(this.#pauseMs * 2, this.#settings.pauseMsMax);
  }

  /** Ends the pause, for instance because another address is now known. */
  retryNow(): void {
    this.#pauseMs = this.#settings.pauseMs;
    if (this.phase === "pause") this.deadline = Number.NEGATIVE_INFINITY;
  }
}
