import type { Recording } from "../recording.ts";

/** Events that are closer than this are one step, such as the arrival of a message and the answer to it. */
const stepGapMs = 60;

/** The moments at which something visible has just happened, in order. */
export function stepsOf({ from, to, messages, marks, frames, captions }: Recording): number[] {
  const times = [
    ...messages.flatMap(({ sentAt, endAt }) => [sentAt, endAt]),
    ...[...marks, ...frames].map(({ at }) => at),
  ].sort((a, b) => a - b);
  const steps = new Set([from, to, ...captions.map(({ at }) => at)]);
  let begun = times[0] ?? 0;
  for (const [i, at] of times.entries()) {
    const next = times[i + 1] ?? Number.POSITIVE_INFINITY;
    if (next - begun < stepGapMs) continue;
    steps.add(at);
    begun = next;
  }
  return [...steps].filter((at) => at >= from && at <= to).sort((a, b) => a - b);
}

/** The moment of a recording that is shown. It moves in real time, and stops at each caption. */
export class Playback {
  at: number;
  speed = 1;
  #recording: Recording;
  #steps: readonly number[];
  #frame: number | undefined;
  readonly #changed: () => void;

  constructor(recording: Recording, changed: () => void) {
    this.#recording = recording;
    this.#steps = stepsOf(recording);
    this.at = recording.from;
    this.#changed = changed;
  }

  get isPlaying(): boolean {
    return this.#frame !== undefined;
  }

  /** Replaces the recording, and goes on playing if it did. */
  load(recording: Recording, at: number): void {
    this.#recording = recording;
    this.#steps = stepsOf(recording);
    this.at = Math.min(recording.to, Math.max(recording.from, at));
  }

  play(): void {
    if (this.isPlaying) return;
    if (this.at >= this.#recording.to) this.at = this.#recording.from;
    let last = performance.now();
    const advance = (): void => {
      const { captions, to } = this.#recording;
      const now = performance.now();
      const stop = captions.find(({ at }) => at > this.at)?.at ?? to;
      // A hidden tab gets no frames. The run must not jump ahead when the reader returns.
      this.at = Math.min(stop, this.at + Math.min(1_000, now - last) * this.speed);
      last = now;
      this.#frame = this.at < stop ? requestAnimationFrame(advance) : undefined;
      this.#changed();
    };
    this.#frame = requestAnimationFrame(advance);
    this.#changed();
  }

  /** Pauses at a moment. */
  pause(at: number = this.at): void {
    if (this.#frame !== undefined) cancelAnimationFrame(this.#frame);
    this.#frame = undefined;
    this.at = at;
    this.#changed();
  }

  toggle(): void {
    if (this.isPlaying) this.pause();
    else this.play();
  }

  step(): void {
    this.pause(this.#steps.find((at) => at > this.at));
  }

  stepBack(): void {
    this.pause(this.#steps.findLast((at) => at < this.at));
  }
}
