// What a page defines. A page is a list of setups.
import type { Host, Random } from "@coterie/host";
import type { Group, Look, Overview } from "../recording.ts";

/** One of a page's own actions. */
export interface Command {
  readonly verb: string;
  readonly label: string;
  /** The nodes that offer the command. Default: all. */
  readonly nodes?: readonly string[];
  /** Whether one button runs the command on all these nodes at once. */
  readonly isJoint?: boolean;
}

/** A message in a few words. `body` is shown in place of the message, if that has parts that only the page can decode. */
export interface Description {
  readonly topic: string;
  readonly what: string;
  readonly body?: unknown;
}

export interface Sent extends Description {
  readonly id: number;
  readonly from: string;
  readonly to: string;
  readonly at: number;
}

/** What a model may ask of its run. */
export interface Context<State> {
  now(): number;
  isUp(id: string): boolean;
  /** The last state of a node, even if it is down. Undefined before its first start. */
  state(id: string): State | undefined;
  /** Adds an event to the list, and makes the run ask for a new overview. `label` is written into the time diagram. */
  note(id: string | undefined, text: string, label?: string): void;
}

/** The code of one run. */
export interface Model<Node, State> {
  start(host: Host): Node | Promise<Node>;
  /** Called after each event of a node. */
  observe(node: Node, id: string): Look<State>;
  /** The colour of a node, if it depends on the other nodes. Called with each overview. */
  toneOf?(id: string): Look["tone"];
  describe(channel: string, message: never): Description;
  /** Called after a message was sent. */
  sent?(message: Sent): void;
  /** Called once for each command, before the nodes perform it. */
  prepare?(verb: string): void;
  /** The node that performs a command in place of the chosen one. `perform` then gets this node, and the chosen `id`. */
  performer?(verb: string): string | undefined;
  perform(verb: string, node: Node, id: string): unknown;
  /** Called when the look of a node has changed, and after each note and action. */
  overview(): Overview;
}

/** What a story can do. A story waits for conditions, so it does not depend on exact times. */
export interface Director<State> {
  /** Shows a caption. The player pauses there. */
  say(text: string): void;
  act(verb: string, ...args: (string | number)[]): Promise<void>;
  wait(ms: number): Promise<void>;
  /** Throws if the condition does not hold before the run ends. */
  until(holds: () => unknown): Promise<void>;
  /** Waits until a message is sent that matches, and is well on its way. Returns the matching messages that are in transit then. */
  untilSent(matches: (message: Sent) => boolean): Promise<Sent[]>;
  state(id: string): State;
}

export interface Story<State> {
  readonly name: string;
  readonly title: string;
  play(director: Director<State>): Promise<void>;
}

/** A command and its node. Default: a random node that offers the command. */
export type Call = readonly [verb: string, id?: string];

/** What simulated clients do under random faults. */
export interface Work<State> {
  /** The mean time between two calls. */
  readonly everyMs: number;
  /** Returns undefined to wait. Default: a random command. */
  next?(random: Random, context: Context<State>): Call | undefined;
}

export interface Setup<Node = unknown, State = unknown> {
  readonly name: string;
  /** Tells the reader what to try without a story. */
  readonly hint: string;
  /** The seed of the stories, and of free play unless the link has one. Default: 1. */
  readonly seed?: number;
  /** With `seed` and random faults, the first leader fails for this long, so that the reader sees an election early. */
  readonly leaderOutageMs?: number;
  readonly groups: readonly Group[];
  /** The network is slow, so that the reader can follow the messages in real time. */
  readonly latencyMs: number;
  /** The mean of a random part that is added to the latency. */
  readonly jitterMs: number;
  /** The player leaves out the time before this, in which the nodes start. */
  readonly fromMs: number;
  readonly toMs: number;
  /** Under random faults, the run lasts this much longer, because the nodes recover slowly. */
  readonly recoveryMs?: number;
  /** All topics that `describe` returns. Their order selects their colours. */
  readonly topics: readonly string[];
  /** Topics of messages that are hidden at first. */
  readonly hidden?: readonly string[];
  /** Whether the nodes keep their state on their disks. Only then can the reader choose faults of disks. */
  readonly hasDisks?: boolean;
  readonly commands: readonly Command[];
  /** Absent if the nodes keep each other busy. */
  readonly work?: Work<State>;
  readonly stories: readonly Story<State>[];
  create(context: Context<State>): Model<Node, State>;
}

/** The names `${prefix}1` to `${prefix}${count}`. */
export const names = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, i) => `${prefix}${i + 1}`);

/** Joins words as in "a, b and c". */
export const listOf = (words: readonly string[]): string =>
  words.length < 2 ? words.join("") : `${words.slice(0, -1).join(", ")} and ${words.at(-1)}`;

/** A `oneof` of a generated message. */
export interface OneOf<Value = Readonly<Record<string, unknown>>> {
  readonly $case: string;
  readonly value: Value;
}
