import { Patience } from "@coterie/node-kit";

export interface OpeningSettings {
  /** The first time limit for the TCP connection. */
  readonly connectMs: number;
  /** The first time limit for each step of the handshake, and for the peer's admission. */
  readonly openingMs: number;
}

/** An attempt has begun to look up a name, or has completed a step. */
export type Progress = "lookup" | "step";

/** The resolver has time limits of its own, and a second lookup would only wait behind the first. */
const lookupMs = 120_000;
/** TCP repeats its request ever more rarely. With a longer limit, a link would return late after an outage. */
const connectMsMax = 5_000;
/** More than all handshakes need. A peer that sends single bytes cannot prolong an attempt forever. */
const stepsMax = 64;

/** The time limits of a series of attempts to connect. Progress renews a limit, and an expiry lengthens the next one. */
export class Opening {
  readonly #settings: OpeningSettings;
  readonly #patience: Patience;
  #steps = 0;
  #progressedAt = 0;
  /** The longest step of this attempt, which takes at least one round trip. */
  stepMs = 0;
  #isLookingUp = false;
  /** The number of attempts that have failed in a row. */
  failures = 0;

  constructor(settings: OpeningSettings) {
    this.#settings = settings;
    this.#patience = new Patience(settings.connectMs, Math.max(2 * settings.connectMs, connectMsMax));
  }

  get connectMs(): number {
    return this.#patience.ms;
  }

  get progressedAt(): number {
    return this.#progressedAt;
  }

  /** When the attempt is given up, unless it progresses. */
  get deadline(): number {
    const { openingMs, connectMs } = this.#settings;
    return this.#progressedAt + (this.#isLookingUp ? lookupMs : openingMs + 2 * (this.connectMs - connectMs));
  }

  begin(now: number): void {
    this.#steps = this.stepMs = 0;
    this.#progressedAt = now;
    this.#isLookingUp = false;
  }

  progressed(now: number, progress: Progress): void {
    if (++this.#steps > stepsMax) return;
    if (!this.#isLookingUp) this.stepMs = Math.max(this.stepMs, now - this.#progressedAt);
    this.#progressedAt = now;
    this.#isLookingUp = progress === "lookup";
  }

  succeeded(now: number): void {
    this.progressed(now, "step");
    this.failures = 0;
    this.#patience.succeeded(this.stepMs);
  }

  /** Returns true once in a series of timeouts: then the owner should warn. */
  failed(now: number): boolean {
    this.failures++;
    return now - this.#progressedAt >= this.#settings.connectMs / 2 && this.#patience.expired();
  }
}
