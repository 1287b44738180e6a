// What differs between the objects of a node and those of a client, apart from the store.
import type { Cancel, Channel, Wait } from "@coterie/ports";
import type { Store } from "@coterie/store";
import type { Message } from "../core/calls/messages.ts";
import { type Due, type KeyRange, parseDue } from "../core/keys.ts";
import type { Member } from "../core/placement.ts";

export interface Wiring {
  /** The address of this process. */
  readonly address: string;
  readonly isSharded: boolean;
  /** A recent revision, if the store's own may be old. Otherwise 0. */
  readonly revision: number;
  readonly roster: Roster;
  openPort(endpoint: Endpoint): Port;
  /** Reads a page of the index of alarms. It may leave out the objects of other processes. */
  readDue(type: string, range: KeyRange): Promise<DuePage>;
  /** Keeps the process running until the result is called. */
  hold(): Cancel;
  /** Throws `AccessDeniedError` if the process may not use this type. */
  demand(right: "read" | "write", type: string): void;
}

export interface Endpoint {
  readonly session: string;
  /** Whether it runs objects. Otherwise it gets only responses. */
  readonly runs: boolean;
  /** The addresses of the processes that run objects. */
  listed(): Iterable<string>;
  receive(from: string, message: Message): void;
}

export type SendOptions = Parameters<Channel<unknown>["send"]>[2];

export interface Port extends Disposable {
  /** The message may be lost, repeated or overtaken. */
  send(to: string, message: Message, options?: SendOptions): void;
}

/** The stored list of the processes that run objects. The methods throw the store's errors. */
export interface Roster {
  /** Returns the whole list, or the changes after the revision `known`. */
  read(known: number, wait: Wait): Promise<Listing>;
  follow(known: number, signal: AbortSignal): AsyncIterable<Listing>;
  /** Resolves with the revision. */
  register(member: Member, lease: number, wait: Wait): Promise<number>;
}

export interface Listing {
  readonly isWhole: boolean;
  readonly revision: number;
  readonly entries: readonly Listed[];
}

/** The value is empty if the process has left the list. */
export interface Listed {
  readonly id: string;
  readonly value: string;
  readonly revision: number;
}

export interface DuePage {
  readonly dues: readonly Due[];
  readonly rest: KeyRange | null;
}

/** Whether a node's store may have several shards, or lack a replica. */
export const isSharded = (store: Store): boolean => "store_groups_held" in store.metrics();

/** The index is only a hint, because the object checks its own record. So this node's copy is good enough. */
export async function readDue(
  store: Store,
  prefix: string,
  range: KeyRange,
  limit: number,
): Promise<DuePage> {
  const { entries, rest } = await store.range(range, { limit, consistency: "stale" });
  const dues = entries.map((entry) => parseDue(prefix, entry));
  return { dues, rest: rest === null ? null : { from: `${entries.at(-1)!.key}\0`, to: range.to } };
}
