import type { Recording } from "../recording.ts";
import type { Paced } from "./player.ts";

/** The player's time between two events. */
const gapMs = 300;

/**
 * Gives all events of a run the same distance. In a simulation a message takes a millisecond and a fault lasts for seconds, so no
 * single speed could show both.
 */
export function spaced(recording: Recording): Paced {
  const { from, to, messages, marks, spans, frames } = recording;
  const all = [
    from,
    to,
    ...messages.flatMap(({ sentAt, endAt }) => [sentAt, endAt]),
    ...[...marks, ...frames].map(({ at }) => at),
  ];
  const times = [...new Set(all)].filter((ms) => ms >= from && ms <= to).sort((a, b) => a - b);
  const last = times.length - 1;

  function fromRun(ms: number): number {
    if (ms <= from || ms > to) return ms > to ? (last + 1) * gapMs : 0;
    let [low, high] = [0, last];
    while (high - low > 1) {
      const middle = (low + high) >> 1;
      if (times[middle]! < ms) low = middle;
      else high = middle;
    }
    return (low + (ms - times[low]!) / (times[high]! - times[low]!)) * gapMs;
  }

  function toRun(at: number): number {
    const low = Math.floor(at / gapMs);
    return low >= last ? to : times[low]! + (at / gapMs - low) * (times[low + 1]! - times[low]!);
  }

  const moved = <Item extends { at: number }>(item: Item): Item => ({ ...item, at: fromRun(item.at) });
  return {
    fromRun,
    toRun,
    recording: {
      ...recording,
      from: 0,
      to: last * gapMs,
      messages: messages.map((one) => ({ ...one, sentAt: fromRun(one.sentAt), endAt: fromRun(one.endAt) })),
      spans: spans.map((span) => ({ ...span, from: fromRun(span.from), to: fromRun(span.to) })),
      marks: marks.map(moved),
      frames: frames.map(moved),
      captions: recording.captions.map(moved),
    },
  };
}
