import type { Caption, Recording } from "../recording.ts";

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

/** The time to read a caption, at about 200 words a minute. */
const readingMsOf = ({ text }: Caption): number => 500 + 55 * text.length;

/** A story ends at its last caption, though its run goes on. */
function endOf({ captions, from, to }: Recording, at: number): number {
  const last = captions.at(-1)?.at ?? to;
  return last > from && at <= last ? last : to;
}

/**
 * The moment of a recording that is shown. It moves in real time. At a caption, it waits for half of the reading time. It then
 * moves slowly enough that the next caption does not come before the other half is over.
 */
export class Playback {
  at: number;
  speed = 1;
  #end: number;
  #recording: Recording;
  #steps: readonly number[];
  #frame: number | undefined;
  /** The rest of the caption's reading time, and the last part of that time, in which the run moves. */
  #reading = { leftMs: 0, movingMs: 0 };
  readonly #changed: () => void;
  readonly #stopsAtCaptions: () => boolean;

  constructor(recording: Recording, changed: () => void, stopsAtCaptions: () => boolean) {
    this.#recording = recording;
    this.#steps = stepsOf(recording);
    this.at = recording.from;
    this.#end = endOf(recording, this.at);
    this.#changed = changed;
    this.#stopsAtCaptions = stopsAtCaptions;
  }

  get isPlaying(): boolean {
    return this.#frame !== undefined;
  }

  /** The end of the slider: the end of the story, or the end of the run once the reader has gone beyond the story. */
  get end(): number {
    return this.#end;
  }

  /** The fraction of the wait at a caption that is left. */
  get waitLeft(): number {
    const { leftMs, movingMs } = this.#reading;
    return leftMs > movingMs ? leftMs / movingMs - 1 : 0;
  }

  /** Replaces the recording, and goes on playing if it did. */
  load(recording: Recording, at: number): void {
    this.#recording = recording;
    this.#steps = stepsOf(recording);
    this.at = Math.min(recording.to, Math.max(recording.from, at));
    this.#end = endOf(recording, this.at);
  }

  play(): void {
    if (this.isPlaying) return;
    const { captions, to } = this.#recording;
    if (this.at >= to) this.rewind();
    if (this.at >= this.#end) this.#end = to;
    // A story moves at once, while the reader reads its first caption.
    if (captions[0] && this.at <= captions[0].at && !this.#stopsAtCaptions()) {
      this.at = captions[0].at;
      const leftMs = readingMsOf(captions[0]);
      this.#reading = { leftMs, movingMs: leftMs };
    }
    let last = performance.now();
    const onFrame = (): void => {
      const now = performance.now();
      // A hidden tab gets no frames. The run must not jump ahead when the reader returns.
      const goesOn = this.#advance(Math.min(1_000, now - last) * this.speed);
      last = now;
      this.#frame = goesOn ? requestAnimationFrame(onFrame) : undefined;
      this.#changed();
    };
    this.#frame = requestAnimationFrame(onFrame);
    this.#changed();
  }

  /** Returns false if the playback stops. */
  #advance(ms: number): boolean {
    const { captions, messages } = this.#recording;
    const { leftMs, movingMs } = this.#reading;
    this.#reading.leftMs = Math.max(0, leftMs - ms);
    if (leftMs > movingMs) return true;
    const stop = captions.find(({ at }) => at > this.at)?.at ?? this.#end;
    const slowly = this.at + (leftMs > stop - this.at ? (ms * (stop - this.at)) / leftMs : ms);
    // Before the first message, slow motion would look like a still picture.
    const firstAt = messages[0]?.sentAt ?? stop;
    this.at = Math.min(stop, firstAt < stop ? Math.max(slowly, Math.min(firstAt, this.at + ms)) : slowly);
    if (this.at < stop) return true;
    if (stop === this.#end || this.#stopsAtCaptions()) return false;
    const readingMs = readingMsOf(captions.findLast(({ at }) => at === stop)!);
    this.#reading = { leftMs: readingMs, movingMs: readingMs / 2 };
    return true;
  }

  /** Pauses at a moment. */
  pause(at: number = this.at): void {
    if (this.#frame !== undefined) cancelAnimationFrame(this.#frame);
    this.#frame = undefined;
    this.#reading.leftMs = 0;
    this.at = at;
    if (at > this.#end) this.#end = this.#recording.to;
    this.#changed();
  }

  rewind(): void {
    const { from } = this.#recording;
    this.#end = endOf(this.#recording, from);
    this.pause(from);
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
