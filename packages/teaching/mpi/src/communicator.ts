import type { Wait } from "@coterie/ports";

/** Bytes, or a value that `structuredClone` copies unchanged. Others, such as instances of your classes, are refused. */
export type Data = unknown;

export interface Message<T = Data> {
  readonly data: T;
  readonly source: number;
  readonly tag: number;
}

/** Selects the messages that a receive accepts. */
export interface Match {
  /** Rank of the sender. Default: any process. */
  readonly source?: number;
  /** Tag of the message. Default: any tag. */
  readonly tag?: number;
}

export interface ReceiveOptions extends Match {
  /** Maximum message length. A longer message is discarded, and the receive throws `TruncatedError`. Default: no limit. */
  readonly bytesMax?: number;
}

/** A pending operation. */
export interface Request<T> {
  /** Resolves when the operation is complete. Can be called repeatedly. */
  wait(wait?: Wait): Promise<T>;
  /** Whether the operation is complete. A loop around `test` must yield to the event loop, or no message can arrive. */
  test(): boolean;
}

export interface ReceiveRequest<T> extends Request<Message<T>> {
  /** Returns `true` if the receive was cancelled; `wait` then throws `CancelledError`. Returns `false` if it was too late. */
  cancel(): boolean;
}

/** Combines two values. Must be associative, but need not be commutative. */
export type Combine<T> = (lower: T, upper: T) => T;

/** A group of processes that exchange messages, with MPI's operations. */
export interface Communicator extends AsyncDisposable {
  /** The rank of this process, from 0. */
  readonly rank: number;
  readonly size: number;

  /** SEND: complete when the data may be changed again, whether or not the message has arrived. */
  send(data: Data, to: number, tag?: number, wait?: Wait): Promise<void>;
  /** SSEND: complete when the message has been received. */
  ssend(data: Data, to: number, tag?: number, wait?: Wait): Promise<void>;
  /** BSEND: copies the data and is complete at once. Throws `BufferFullError`. */
  bsend(data: Data, to: number, tag?: number): void;
  /** ISEND and ISSEND: start a SEND or SSEND. Do not change the data until the operation is complete. */
  isend(data: Data, to: number, tag?: number): Request<void>;
  issend(data: Data, to: number, tag?: number): Request<void>;
  /** RECV */
  recv<T = Data>(options?: ReceiveOptions, wait?: Wait): Promise<Message<T>>;
  /** IRECV */
  irecv<T = Data>(options?: ReceiveOptions): ReceiveRequest<T>;
  /** SENDRECV: sends and receives concurrently. */
  sendrecv<T = Data>(
    data: Data,
    to: number,
    options?: ReceiveOptions & { readonly sendTag?: number },
    wait?: Wait,
  ): Promise<Message<T>>;
  /** PROBE: waits for a matching message without receiving it. */
  probe(match?: Match, wait?: Wait): Promise<Omit<Message, "data">>;
  /** IPROBE: returns a matching message without receiving it, if there is one. */
  iprobe(match?: Match): Omit<Message, "data"> | undefined;
  /** Sends a message and waits for a reply with the same tag. */
  ask<T = Data>(data: Data, to: number, tag?: number, wait?: Wait): Promise<T>;

  // Collective operations: every process of the communicator must call them in the same order.

  /** Resolves when all processes have called `barrier`. */
  barrier(): Promise<void>;
  /** Returns the root's data in all processes. */
  broadcast<T>(data: T | undefined, root?: number): Promise<T>;
  /** Returns element i of the root's array in the process with rank i. */
  scatter<T>(parts: readonly T[] | undefined, root?: number): Promise<T>;
  /** At the root, returns all parts in the order of ranks. In other processes, returns undefined. */
  gather<T>(part: T, root?: number): Promise<readonly T[] | undefined>;
  /** Returns all parts in the order of ranks, in every process. */
  allgather<T>(part: T): Promise<readonly T[]>;
  /** At the root, returns all values combined in the order of ranks. In other processes, returns undefined. */
  reduce<T>(value: T, combine: Combine<T>, root?: number): Promise<T | undefined>;
  /** Like `reduce`, with the result in all processes. */
  allreduce<T>(value: T, combine: Combine<T>): Promise<T>;
  /** Returns the combined values of all ranks from 0 to this process's rank. */
  scan<T>(value: T, combine: Combine<T>): Promise<T>;
  /** Creates a communicator for the processes with the same colour, ordered by key and then rank. */
  split(colour: number | string, key?: number): Promise<Communicator>;
}
