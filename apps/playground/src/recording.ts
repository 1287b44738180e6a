// What the player shows: a whole run as plain data.
import type { LogRow } from "@coterie/demo/drawing/log-table.ts";

export interface Message {
  /** The message's number in the simulator's trace. */
  readonly id: number;
  readonly from: string;
  readonly to: string;
  /** The filter selects messages by their topic. */
  readonly topic: string;
  readonly what: string;
  /** The decoded message, usually as JSON. */
  readonly body: string;
  readonly sentAt: number;
  /** When the message arrived or was lost. */
  readonly endAt: number;
  /** The fraction of the distance that the message had covered by then. 1 if it arrived. */
  readonly reach: number;
  /** The period in which the reader delayed the message. */
  readonly held?: readonly [from: number, to: number];
  /** Whether the reader or a story dropped the message. */
  readonly isDropped?: boolean;
}

export interface Mark {
  readonly at: number;
  readonly node: string | undefined;
  readonly kind: string;
  readonly text: string;
  readonly label?: string | undefined;
}

export interface Span {
  readonly node: string | undefined;
  readonly from: number;
  readonly to: number;
  readonly kind: "down" | "paused" | "fault";
  readonly text: string;
  /** One or two words that the player writes at the node during a fault, such as "disk full". */
  readonly label?: string | undefined;
}

/** For values that are themselves colors. */
export type Color = "red" | "green" | "gold" | "pink" | "blue";

export type Tone = "good" | "warn" | "bad" | "lead" | Color;

/** A timer that was set at `from`, and expires at `to`. */
export interface Timer {
  readonly from: number;
  readonly to: number;
  /** What the reader calls it. Default: "election timer". */
  readonly name?: string;
}

/** How a node is drawn, and what the reader sees after opening it. */
export interface Look<State = unknown> {
  readonly tone?: Tone | undefined;
  /** Whether only the node's border has the tone. */
  readonly isHollow?: boolean;
  readonly role?: string | undefined;
  readonly note?: string | undefined;
  /** Drawn as an arc around the node. */
  readonly timer?: Timer | undefined;
  readonly state: State;
}

export type Cell = string | { readonly text: string; readonly tone: Tone | undefined };

export interface Series {
  readonly label: string;
  /** Pairs of a round and a share from 0 to 1. */
  readonly measured: readonly (readonly [number, number])[];
  readonly formula: readonly (readonly [number, number])[];
}

export type Panel = { readonly title: string; readonly about?: string } & (
  | { readonly kind: "table"; readonly head: readonly string[]; readonly rows: readonly (readonly Cell[])[] }
  | { readonly kind: "logs"; readonly caption: string; readonly rows: readonly LogRow[] }
  | { readonly kind: "chart"; readonly rounds: number; readonly series: readonly Series[] }
  | {
      readonly kind: "ring";
      readonly all: readonly string[];
      readonly members: readonly string[];
      readonly options: { readonly virtualNodes: number; readonly arcs: number };
      readonly keys: readonly string[];
      readonly moved: readonly string[];
    }
);

export interface Verdict {
  readonly ok: boolean;
  readonly text: string;
}

/** What a page shows in addition to its nodes and messages. */
export interface Overview {
  readonly verdict: Verdict;
  readonly panels: readonly Panel[];
  readonly arrows?: readonly { readonly from: string; readonly to: string }[];
  readonly ticks?: readonly { readonly share: number; readonly label: string }[];
}

/** The state from `at` until the next frame. */
export interface Frame extends Overview {
  readonly at: number;
  readonly looks: Readonly<Record<string, Look>>;
  /** The links that are cut, as returned by `linkOf`. */
  readonly cuts: readonly string[];
}

/** Nodes that are drawn in one ring. */
export interface Group {
  readonly title?: string;
  readonly nodes: readonly string[];
  /** The position of each node on the ring, from 0 to 1. */
  readonly shares?: readonly number[];
}

export interface Caption {
  readonly at: number;
  readonly text: string;
}

export interface Recording {
  readonly groups: readonly Group[];
  readonly from: number;
  readonly to: number;
  readonly messages: readonly Message[];
  readonly marks: readonly Mark[];
  readonly spans: readonly Span[];
  /** In the order of time. The first one is not later than `from`. */
  readonly frames: readonly Frame[];
  readonly captions: readonly Caption[];
}

export const linkOf = (one: string, other: string): string => [one, other].sort().join(" ");

export const frameAt = ({ frames }: Recording, at: number): Frame =>
  frames.findLast((frame) => frame.at <= at) ?? frames[0]!;

export const isInTransit = ({ sentAt, endAt }: Message, at: number): boolean => sentAt <= at && at < endAt;

/** The fraction of the distance that a message has covered. A delayed message stands still. */
export function progressOf({ sentAt, endAt, reach, held }: Message, at: number): number {
  const movedMs = (until: number): number =>
    until - sentAt - (held ? Math.max(0, Math.min(until, held[1]) - held[0]) : 0);
  return at >= endAt ? reach : (reach * movedMs(at)) / (movedMs(endAt) || 1);
}
