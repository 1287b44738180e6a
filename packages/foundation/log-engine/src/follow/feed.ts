import {
  type AnyStateMachine,
  firstWhere,
  type LogPosition,
  type OnDiskStateMachine,
  type StateMachine,
} from "@coterie/state-machine";
import { beginSnapshot, isResultFailure, isThenable } from "@coterie/state-machine/internal";
import type { FollowedCommand } from "../gen/follow.ts";
import { wrapped } from "../instances.ts";
import type { ReplicatedLog } from "../replicated-log.ts";

/**
 * How many commands are kept for followers that were disconnected for a moment. A follower that lacks more commands receives a
 * copy of the state.
 */
const commandsMax = 16_384;
const bytesMax = 8 * 1024 * 1024;
/** After a large copy, the feed keeps up to this many bytes, including the overhead of each command. */
const catchUpBytesMax = 64 * 1024 * 1024;
const overheadBytes = 128;
/** How many bytes of commands a follower receives in one response, at most. */
export const pageBytesMax: number = 512 * 1024;

/** The commands after an index, as far as the feed still has them. */
export interface News {
  readonly commands: FollowedCommand[];
  readonly upTo: number;
  readonly forgotten: boolean;
}

/** The state at an index. */
export interface Copy {
  readonly index: number;
  readonly chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
}

/** What state machines in memory and on disk have in common. */
type Common<Command, Result, Query, Answer> = Omit<
  StateMachine<Command, Result, Query, Answer>,
  "isOnDisk" | "fresh" | "restore" | "restoresInPieces"
>;

/**
 * Forwards a member's applied commands to the member's followers. The feed wraps the member's state machine, and keeps the
 * latest commands once the first follower has sent a request.
 */
export class Feed<Command, Result, Query, Answer> {
  /** The wrapped state machine, to which the log applies its commands. */
  readonly machine: AnyStateMachine<Command, Result, Query, Answer>;
  readonly #inner: AnyStateMachine<Command, Result, Query, Answer>;
  #log: ReplicatedLog<Command, Result, Query, Answer> | undefined;
  #commands: FollowedCommand[] = [];
  #bytes = 0;
  /** Up to this size, the commands are kept beyond the usual limits. Halves with each trim. */
  #catchUpBytes = 0;
  /** All commands after this index are kept. Infinity until there is a follower. */
  #keptFrom = Number.POSITIVE_INFINITY;
  /** The log's position when a snapshot began to replace the state. Once this position changes, the new state is complete. */
  #replacedAt: number | undefined;
  /** Whether a command is being applied in steps, or asynchronously. */
  #isWithin = false;
  /** The last asynchronous command that has begun, and the last that has ended. The log's position follows a moment later. */
  #begun = 0;
  #ended = 0;
  readonly #waiting: Set<() => void> = new Set();
  /** Whether a state machine on disk has stored all applied commands. Only then can its state be copied. */
  #isStored = true;
  #whenStored: (() => void)[] = [];

  /** `followersVersion` returns the lowest version of the connected followers. The member reports no higher version. */
  constructor(
    inner: AnyStateMachine<Command, Result, Query, Answer>,
    followersVersion: () => number = () => Number.POSITIVE_INFINITY,
  ) {
    this.#inner = inner;
    const common: Common<Command, Result, Query, Answer> = {
      commands: inner.commands,
      results: inner.results,
      apply: (command: Command, at: LogPosition) => {
        this.#keep(command, at);
        this.#isStored = !inner.isOnDisk;
        const result = inner.apply(command, at);
        return isThenable(result) ? this.#await(result as PromiseLike<Result>, at.index) : result;
      },
      ...(inner.prepareApply && {
        prepareApply: (command, at) => {
          this.#isStored = !inner.isOnDisk;
          this.#isWithin = !inner.prepareApply!(command, at);
          return !this.#isWithin;
        },
      }),
      ...{ [wrapped]: inner },
      readsVersion: inner.readsVersion ?? inner.version ?? 0,
      ...(inner.versionOf && { versionOf: (command) => inner.versionOf!(command) }),
      ...(inner.urgencyOf && { urgencyOf: (command) => inner.urgencyOf!(command) }),
      ...(inner.digest && { digest: () => inner.digest!() }),
      query: (query: Query) => inner.query(query),
      snapshot: () => beginSnapshot(inner),
    };
    this.machine = inner.isOnDisk
      ? { ...common, ...this.#diskMethods(inner) }
      : {
          ...common,
          ...(inner.defaultDigest && { defaultDigest: inner.defaultDigest.bind(inner) }),
          ...(inner.queriedState && { queriedState: inner.queriedState.bind(inner) }),
          ...(inner.twin && { twin: inner.twin.bind(inner) }),
          ...(inner.allowsEarlySnapshot && { allowsEarlySnapshot: inner.allowsEarlySnapshot.bind(inner) }),
          ...(inner.hasAddedFields && { hasAddedFields: inner.hasAddedFields.bind(inner) }),
          ...(inner.restoresWithoutFields && {
            restoresWithoutFields: inner.restoresWithoutFields.bind(inner),
          }),
          ...(inner.fieldHashes && { fieldHashes: inner.fieldHashes.bind(inner) }),
          ...(inner.watchFields && { watchFields: inner.watchFields.bind(inner) }),
          ...(inner.restoresInPieces && { restoresInPieces: true }),
          restore: (chunks: AsyncIterable<Uint8Array>) => this.#replace(() => inner.restore(chunks)),
        };
    const { version } = inner;
    if (version !== undefined)
      Object.defineProperty(this.machine, "version", {
        enumerable: true,
        get: () => Math.min(version, followersVersion()),
      });
  }

  async #await(result: PromiseLike<Result>, index: number): Promise<Result> {
    [this.#isWithin, this.#begun] = [true, index];
    const [end] = await Promise.allSettled([result]);
    if (end.status === "fulfilled" || isResultFailure(end.reason))
      [this.#isWithin, this.#ended] = [false, index];
    if (!this.#inner.isOnDisk) this.#answerCopies();
    this.wake();
    if (end.status === "rejected") throw end.reason;
    return end.value;
  }

  /** Whether an asynchronous command is running. */
  get #isAwaiting(): boolean {
    return this.#begun > this.#ended;
  }

  #diskMethods(
    inner: OnDiskStateMachine<Command, Result, Query, Answer>,
  ): Omit<typeof inner, keyof Common<Command, Result, Query, Answer>> {
    const { fileTransfer: files, fullDisk } = inner;
    const stored = (): void => {
      this.#isStored = true;
      this.#answerCopies();
    };
    return {
      isOnDisk: true,
      ...(inner.path !== undefined && { path: inner.path }),
      open: (damaged) => inner.open(damaged),
      ...(inner.verify && { verify: () => inner.verify!() }),
      ...(typeof inner.isEmpty === "function" && { isEmpty: () => inner.isEmpty!() }),
      suspend: () => {
        this.#answerCopies();
        inner.suspend?.();
      },
      ...(inner.clear && { clear: () => this.#replace(() => inner.clear!()) }),
      store: (changes) => {
        const storing = inner.store(changes);
        if (!storing) return stored();
        this.#isStored = false;
        return storing.then(stored);
      },
      sync: () => inner.sync(),
      restore: (chunks, records) => this.#replace(() => inner.restore(chunks, records)),
      ...(files && {
        fileTransfer: {
          format: files.format,
          copy: () => files.copy(),
          ...(files.inbox && { inbox: files.inbox }),
          install: (chunks, signal) => this.#replace(() => files.install(chunks, signal)),
        },
      }),
      ...(fullDisk && {
        fullDisk: {
          bytes: () => fullDisk.bytes(),
          reopen: () => this.#replace(() => fullDisk.reopen()),
          discard: () => this.#replace(() => fullDisk.discard()),
        },
      }),
      close: () => {
        this.#log = undefined;
        this.#answerCopies();
        return inner.close();
      },
    };
  }

  #answerCopies(): void {
    if (this.#whenStored.length > 0) for (const answer of this.#whenStored.splice(0)) answer();
  }

  #replace<Value>(replace: () => Promise<Value>): Promise<Value> {
    this.#forget();
    const status = this.#log?.status();
    // A repair may end at the position at which it began.
    this.#replacedAt = status?.isRepairing ? undefined : status?.appliedIndex;
    this.#answerCopies();
    this.#isStored = true;
    return replace();
  }

  /** Called when the log that drives the state machine is open. */
  open(log: ReplicatedLog<Command, Result, Query, Answer>): void {
    this.#log = log;
  }

  /** The position of the state; undefined while it is being replaced. */
  get #position(): number | undefined {
    const { appliedIndex: position, isRepairing } = this.#log?.status() ?? {};
    if (isRepairing || position === this.#replacedAt) return undefined;
    this.#replacedAt = undefined;
    return position === undefined ? undefined : Math.max(position, this.#ended);
  }

  #keep(command: Command, { index, time, term }: LogPosition): void {
    if (this.#keptFrom < index) {
      // The codec may return the command's own bytes, which the state machine may keep and change.
      const bytes = new Uint8Array(this.#inner.commands.encode(command));
      this.#commands.push({ index, time, term, command: bytes });
      this.#bytes += bytes.length;
      // Drops half of the commands at a time, so that the cost per command does not depend on how many are kept.
      if (this.#commands.length > commandsMax || this.#bytes > bytesMax) this.#trim();
    }
    this.wake();
  }

  /**
   * Called while a copy is sent, with its size so far. Its receiver needs all commands since the copy began. Otherwise it would
   * need another copy, again and again.
   */
  copied(bytes: number): void {
    this.#catchUpBytes = Math.max(this.#catchUpBytes, Math.min(8 * bytes, catchUpBytesMax));
  }

  #trim(): void {
    if (this.#bytes + overheadBytes * this.#commands.length <= this.#catchUpBytes) return;
    this.#catchUpBytes /= 2;
    const dropped = this.#commands.splice(0, Math.ceil(this.#commands.length / 2));
    this.#keptFrom = dropped.at(-1)!.index;
    for (const { command } of dropped) this.#bytes -= command.length;
  }

  #forget(): void {
    this.#isWithin = false;
    [this.#begun, this.#ended] = [0, 0];
    this.#commands = [];
    this.#bytes = 0;
    this.#keptFrom = Number.POSITIVE_INFINITY;
  }

  /** The current state and its position; undefined while the state is being replaced. */
  copy(): Copy | undefined {
    const index = this.#position;
    if (index === undefined || this.#isWithin) return undefined;
    if (this.#keptFrom > index) this.#keptFrom = index;
    return { index, chunks: beginSnapshot(this.#inner) };
  }

  /** Like `copy`, but waits for an asynchronous command, and until a state machine on disk has stored its commands. */
  async storedCopy(): Promise<Copy | undefined> {
    if ((this.#isStored && !this.#isAwaiting) || this.#position === undefined) return this.copy();
    return new Promise((resolve, reject) =>
      this.#whenStored.push(() => {
        try {
          resolve(this.#isStored ? this.copy() : undefined);
        } catch (error) {
          reject(error);
        }
      }),
    );
  }

  /** The commands that were applied after an index; undefined if the log has not advanced. */
  after(index: number, pageBytes: number = pageBytesMax): News | undefined {
    const position = this.#position;
    if (position === undefined || position <= index) return undefined;
    if (index < this.#keptFrom) {
      // A follower that wants to move here asks again later, and then needs no copy.
      this.#keptFrom = Math.min(this.#keptFrom, Math.max(position, this.#begun));
      return { commands: [], upTo: index, forgotten: true };
    }
    const commands: FollowedCommand[] = [];
    let bytes = 0;
    for (let at = this.#firstAfter(index); at < this.#commands.length; at++) {
      const command = this.#commands[at]!;
      if (this.#isAwaiting && command.index > position) break;
      if (bytes > 0 && bytes + command.command.length > pageBytes)
        return { commands, upTo: commands.at(-1)!.index, forgotten: false };
      bytes += command.command.length;
      commands.push(command);
    }
    return { commands, upTo: position, forgotten: false };
  }

  #firstAfter(index: number): number {
    return firstWhere(0, this.#commands.length, (at) => this.#commands[at]!.index > index);
  }

  /** Calls `act` once, when the log may have advanced. Returns a function that cancels this. */
  whenMore(act: () => void): () => void {
    this.#waiting.add(act);
    return () => void this.#waiting.delete(act);
  }

  /** Called when the log has advanced, perhaps without a command for the state machine. */
  wake(): void {
    if (this.#waiting.size === 0) return;
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const act of waiting) act();
  }
}
