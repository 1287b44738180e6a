// What the code that callers use must know about the group. A node looks into its own copy of the state. A client knows only
// what its gateway has told it, and leaves the other checks to the gateway.
import type { Cancel, Wait } from "@coterie/ports";
import type { PutBatch } from "../core/puts/put-batch.ts";
import type { QueueSettings } from "../core/settings/settings.ts";
import type { QueueOptions } from "../options.ts";
import type { PutCommand } from "./puts/put-commands.ts";
import type { Flows } from "./puts/repeated-flows.ts";
import type { Lack, Room } from "./puts/wait-for-room.ts";

/** Knows and creates queues. */
export interface Catalog {
  /** The queue's name within this cluster. */
  nameHere(queue: string): string;
  isElsewhere(queue: string): boolean;
  /** Whether the queue is known to exist with these settings, so that no command is needed. */
  has(queue: string, settings: QueueOptions): boolean;
  /** Creates the queue, or changes its settings. */
  change(queue: string, settings: QueueOptions, wait: Wait): Promise<void>;
}

export interface ProducerView {
  /** Whether this process's wall clock may decide when a date has come. */
  readonly hasWallClock: boolean;
  readonly room: Pick<Room, "wait" | "close"> & Partial<Pick<Room, "onChange">>;
  /** The room that is known to be missing before the command is proposed. */
  lackFor?(command: PutCommand): Lack | undefined;
  /** How many bytes the queues of the command will take, even if other processes put messages meanwhile. */
  spareBytesFor?(command: PutCommand): number;
  /** Whether the first put of a turn joins the batch too. A client's frame leaves only at the end of the turn anyway. */
  readonly collectsFirst?: boolean;
  /** Calls `flush` when a new batch has collected for long enough. */
  afterCollecting(flush: () => void): void;
  /** Leaves out the puts for which `lackFor` would report missing room. */
  withoutLacking?(batch: PutBatch): PutBatch;
  /** The room that was missing, if that is why the log has thrown this error. */
  lackIn?(error: unknown): Lack | undefined;
  /** A client finds this in the put's result. */
  wasCancelled?(number: number): boolean;
  /** Throws `FlowConflictError`. */
  checkBeforePut?(flows: Flows): void;
  /** Throws `FlowConflictError`, and the log's errors. */
  checkAfterPut?(flows: Flows, numbers: readonly number[], wait: Wait): Promise<void>;
}

export interface InboxView {
  /** The version of this process's state machine. */
  readonly supports: number;
  settingsOf(queue: string): QueueSettings | undefined;
  /** Whether this process learns of the deliveries to this session. */
  hasSession(session: number): boolean;
  /** Whether this process keeps up with the group, whose latest delivery has this number. */
  hasSeen(turn: number): boolean;
  /** The session that holds a delivery of this process; 0 if the delivery has ended. */
  holderOf(id: number, attempt: number): number;
  /** Keeps a client's process running. A client has a session only while it needs one. */
  readonly hold?: () => Cancel;
  /** Called whenever the current session may have changed. */
  onSession?(session: number | undefined): void;
  /** Called whenever the inbox may have begun or ceased to have receivers or messages. */
  onUse?(isUsed: boolean): void;
}
