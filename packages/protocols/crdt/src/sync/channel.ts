import { InvalidArgumentError } from "../errors.ts";

/** A channel to peers that may lose, duplicate and reorder messages, such as `host.transport.open(name, bytesCodec)`. */
export interface BytesChannel {
  /** Returns false if the message was dropped locally. Never blocks or throws. */
  send(to: string, message: Uint8Array): boolean;
  /** Sets the receiver; there can be only one. The receiver may keep the messages, because their bytes are not reused. */
  receive(receiver: (from: string, message: Uint8Array) => void): void;
  /** Whether a slow link still carries messages to or from this peer. Meanwhile, nothing is sent again or given up. */
  isTransferring?(peer: string): boolean;
}

/** A clock and a random generator, as every `Host` has. */
export interface SyncHost {
  readonly clock: {
    /** Monotonic milliseconds. */
    now(): number;
    /** Calls `fn` once when `now() >= at`; returns a function that cancels the call. */
    wake(at: number, fn: () => void): () => void;
  };
  readonly random: {
    /** From 0 to 1, exclusive. */
    float(): number;
  };
  /** Shows a warning to the operator. */
  warn?(text: string): void;
}

/** A handle that a program without `using` can close. */
export interface Closable {
  /**
   * `close(): Promise<void>` disposes of the handle, as `using` does. A second call has no further effect. A factory's result
   * always has it. It is optional so that the same variable can hold your own wrapper, which may lack it.
   */
  // biome-ignore lint/suspicious/noExplicitAny: no other type lets a program call an optional member without a check.
  close?: any;
}

/** Throws if the first argument of `call` cannot be a host. */
export function requireHost(call: string, host: SyncHost): void {
  if (host?.clock === undefined)
    throw new InvalidArgumentError(
      `${call} takes a host as its first argument, and not a promise or options. Write: const host = await createHost(options).`,
    );
}
