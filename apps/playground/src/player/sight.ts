// What all parts of the player get to draw themselves.
import type { Frame, Message, Recording } from "../recording.ts";
import type { Command } from "../run/setup.ts";

/** What the reader can do to a run. A saved failure has no controls, because the player does not have its code. */
export interface Controls {
  readonly commands: readonly Command[];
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
  choose(choice: Choice): void;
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
