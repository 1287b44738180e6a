// What all parts of the player get to draw themselves.
import type { FaultLevel } from "../link.ts";
import type { Frame, Message, Recording, Timer } from "../recording.ts";
import type { Recorded } from "../run/record.ts";

/** What the reader can do to a run. A saved failure has no controls, because the player does not have its code. */
export interface Controls extends Pick<Recorded, "commands" | "faults" | "faultLevels"> {
  /** Starts a new run with this level of random faults. */
  setFaults(level: FaultLevel): void;
  act(verb: string, ...args: string[]): void;
  /** Takes back the last action. Undefined if there is none. */
  readonly undo: (() => void) | undefined;
}

export type Choice = { readonly node: string } | { readonly message: number };

export interface Sight {
  /** The recording, without the messages that the filter hides. */
  readonly recording: Recording;
  readonly at: number;
  readonly frame: Frame;
  readonly choice: Choice;
  readonly controls: Controls | undefined;
  readonly isMenuOpen: boolean;
  /** Opens a node or a message, at the element that got the event. */
  choose(choice: Choice, event: Event): void;
  /** The CSS class for the colour of a topic. */
  colourOf(topic: string): string;
  timeOf(at: number): string;
}

export const isChosen = ({ choice }: Sight, { id }: Message): boolean =>
  "message" in choice && choice.message === id;

export const titleOf = ({ from, to, what }: Message): string => `${from} → ${to}: ${what}`;

/** Whether a node is down or paused. */
export const outageOf = ({ recording, at }: Sight, id: string): string | undefined =>
  recording.spans.find(({ node, kind, from, to }) => node === id && kind !== "fault" && from <= at && at < to)
    ?.kind;

export const timerName = ({ name = "election timer" }: Timer): string => name;

/** The timer of a node that is running. `left` is a fraction, from 0 to 1. */
export function timerOf(
  sight: Sight,
  id: string,
): { name: string; left: number; leftMs: number } | undefined {
  const timer = sight.frame.looks[id]?.timer;
  if (timer === undefined || outageOf(sight, id)) return undefined;
  const { from, to } = timer;
  const leftMs = Math.max(0, to - sight.at);
  return { name: timerName(timer), leftMs, left: Math.min(1, leftMs / (to - from || 1)) };
}
