import { Checks } from "@coterie/log-engine";
import {
  type Closable,
  closable,
  type Driver,
  drive,
  type Host,
  LateAnswers,
  type MetricsDescription,
  Waiting,
} from "@coterie/node-kit";
import { type AllowUndefined, type Chosen, refuseAsync, refuseUnknown, syncResult } from "@coterie/options";
import type { Channel, Wait } from "@coterie/ports";
import { bytes as raw } from "@coterie/state-machine";
import { type OwnEffect, quorumsText, SynodCore } from "../core/synod/synod-core.ts";
import { OptionError, StoppedError, ValueTooLargeError } from "../errors.ts";
import { SynodMessage, type SynodRecord } from "../gen/synod.ts";
import { originalMark } from "../legacy/unmarked-synod.ts";
import { chooseSynodOptions, type SynodOptions } from "../options.ts";
import { hasBegun, openSynodFile, type SynodFile } from "./synod-file.ts";
import { obstacleOf, UndecidedError } from "./synod-timeout.ts";

type Registration = Awaited<ReturnType<NonNullable<Host["register"]>["enter"]>>;

/** An agreement on one value among a set of nodes. */
export interface Synod<Value> extends AsyncDisposable {
  /**
   * Proposes a value, and resolves with the chosen value, which may be another node's proposal. The chosen value is the same on
   * all nodes and never changes. Throws `TimeoutError` (the value may still be chosen), `ValueTooLargeError`, `StoppedError`,
   * the signal's reason, or the codec's errors.
   */
  propose(value: Value, wait?: Wait): Promise<Value>;
  /** Resolves with the chosen value once a value is chosen. Throws `TimeoutError`, `StoppedError`, or the signal's reason. */
  learn(wait?: Wait): Promise<Value>;
  /** The chosen value, if this node knows it. */
  readonly chosen: Value | undefined;
}

/** What `createSynod` resolves with. */
export type SynodHandle<Value> = Synod<Value> & Closable;

/**
 * Takes part in an agreement on one value. The node's promises and accepted proposals are stored on the host's disk. Throws
 * `OptionError` (also if the acceptors or quorums have changed), the disk's errors, and the transport's `ChannelInUseError` if this host already takes part.
 */
export async function createSynod<Value>(
  host: Host,
  options: AllowUndefined<SynodOptions<Value>>,
): Promise<SynodHandle<Value>> {
  new Checks({ OptionError }).host("createSynod", host);
  const chosen = chooseSynodOptions(options as SynodOptions<Value>);
  refuseAsync("values.encode", chosen.values.encode, OptionError);
  const { name, acceptors, quorums, distinguished, retryMs } = chosen;
  const path = `synod/${name}`;
  const channel = host.transport.open(path, SynodMessage);
  try {
    const own = quorumsText(acceptors, quorums);
    const { file, record } = await openSynodFile(host, name, acceptors, own);
    let hasWarned = false;
    const ignored = (from: string, theirs: string): void => {
      if (hasWarned) return;
      hasWarned = true;
      host.warn(
        `Agreement ${name} ignores ${from}, whose acceptors and quorums are ${theirs} instead of ${own}. Use the same options on every node.`,
      );
    };
    const { lives } = record;
    // With a wiped disk, a node counts its starts from 1 again. The random part prevents it from reusing forgotten ballots.
    const life = (host.random.uint32() % 2 ** 31) * 2 ** 21 + (lives % 2 ** 21);
    const late = new LateAnswers(host.transport, channel);
    const peers = distinguished ? [...acceptors, distinguished] : acceptors;
    const mayArrive = (askedAt: number, now: number): boolean =>
      now - askedAt < file.attemptMs ||
      peers.some((peer) => peer !== host.id && late.mayArrive(peer, askedAt, retryMs, now));
    const parts = { id: host.id, life, lives, acceptors, learners: acceptors, quorums, retryMs, mayArrive };
    const isReplaced = (mark: number): boolean => registration?.isReplaced?.(mark) === true;
    const core: SynodCore = new SynodCore(
      { ...parts, ignored, isReplaced, distinguished: distinguished || undefined },
      host.random.fork(path),
      record,
    );
    const hasHistory = (): boolean => hasBegun(core);
    // A node that has only waited knows nothing, and must not hold up a founding after it has closed.
    const ids = hasHistory() ? acceptors : [];
    const registration = await host.register?.enter(path, { ids, voters: acceptors, hasHistory });
    if (acceptors.includes(host.id))
      registration?.keepRecord(acceptors, { asksPeers: record.seat.mark !== originalMark });
    return closable(new SynodNode(host, chosen, core, file, channel, registration));
  } catch (error) {
    channel[Symbol.dispose]();
    throw error;
  }
}

/** A record contains a value twice, as the accepted and as the chosen value, and must fit into an atomic file. */
const valueBytesMax = 524_000;

/** A codec may share its bytes with the caller, who may overwrite them. */
const copyOf = (bytes: Uint8Array): Uint8Array => raw.decode(bytes);

const description: MetricsDescription = {
  prefix: "synod",
  gauges: {
    chosen: "1 if this node knows the chosen value, otherwise 0.",
    pending_calls: "Calls that are waiting for the chosen value.",
  },
  counters: {},
};

/** One node that takes part in an agreement. Runs the node's core, and resolves the calls that are waiting for the value. */
class SynodNode<Value> implements Synod<Value> {
  readonly #options: Chosen<SynodOptions<Value>>;
  readonly #host: Host;
  readonly #core: SynodCore;
  readonly #driver: Driver;
  readonly #waiting: Waiting<Uint8Array>;
  readonly #file: SynodFile;
  readonly #unmeasure: (() => void) | undefined;
  readonly #registration: Registration | undefined;
  /** When each acceptor last sent a message. */
  readonly #heardAt: Map<string, number> = new Map();
  #next = 1;
  #isClosed = false;

  constructor(
    host: Host,
    options: ReturnType<typeof chooseSynodOptions<Value>>,
    core: SynodCore,
    file: SynodFile,
    channel: Channel<SynodMessage>,
    registration: Registration | undefined,
  ) {
    this.#host = host;
    this.#options = options;
    this.#core = core;
    this.#file = file;
    this.#waiting = new Waiting(host.clock);
    this.#registration = registration;
    const quorums = quorumsText(options.acceptors, options.quorums);
    const receive = channel.receive.bind(channel);
    channel.receive = (receiver) =>
      receive((from, message) => {
        if (message.quorums === quorums && options.acceptors.includes(from))
          this.#heardAt.set(from, host.clock.now());
        receiver(from, message);
      });
    core.start(host.clock.now());
    this.#driver = drive<SynodMessage, SynodRecord, OwnEffect>(host, {
      name: "synod",
      core,
      channel,
      persist: (records) => {
        registration?.noteMembers(options.acceptors);
        return file.store(records.at(-1)!);
      },
      perform: (effect) =>
        effect.type === "chosen"
          ? this.#waiting.answerUpTo(this.#next, effect.value)
          : this.#askPeers(effect.marks),
      stopped: () => this.#stop(),
    });
    this.#unmeasure = host.measure(`synod:${options.name}`, () => ({}), {
      ...description,
      label: ["agreement", options.name],
      values: () => ({ chosen: Number(core.chosen !== undefined), pending_calls: this.#waiting.size }),
    });
  }

  get chosen(): Value | undefined {
    const { chosen } = this.#core;
    return chosen && this.#options.values.decode(copyOf(chosen));
  }

  /** The acceptor's state and the chosen value, for invariant checks. */
  inspect(): Pick<SynodCore, "acceptor" | "chosen" | "seat"> {
    return this.#core;
  }

  async propose(value: Value, wait: Wait = {}): Promise<Value> {
    const encoded = syncResult("values.encode", this.#options.values.encode(value), OptionError);
    if (!ArrayBuffer.isView(encoded))
      throw new OptionError(`values.encode must return a Uint8Array, not a value of type ${typeof encoded}.`);
    const bytes = copyOf(encoded);
    if (bytes.length > valueBytesMax) throw new ValueTooLargeError(bytes.length, valueBytesMax);
    return this.#answer(wait, "A proposal", true, (now) => this.#core.propose(bytes, now));
  }

  learn(wait: Wait = {}): Promise<Value> {
    return this.#answer(wait, "What was chosen", false, (now) => this.#core.learn(now));
  }

  async #answer(wait: Wait, what: string, mayCommit: boolean, ask: (now: number) => void): Promise<Value> {
    if (this.#isClosed) throw this.#stopped(false);
    refuseUnknown(mayCommit ? "propose" : "learn", wait, ["signal", "timeoutMs"], OptionError);
    wait.signal?.throwIfAborted();
    const { name, values, timeoutMs, acceptors } = this.#options;
    const askedAt = this.#host.clock.now();
    const timedOut = (_: number, afterMs: number): Error => {
      const { seat, replaced } = this.#core;
      // An acceptor that has accepted nothing does not answer a learner.
      const isAsked = mayCommit || (!seat.isBound && acceptors.includes(this.#host.id));
      const silent = acceptors.filter((id) => isAsked && (this.#heardAt.get(id) ?? -Infinity) < askedAt);
      const peers = this.#registration?.awaited;
      const obstacle = obstacleOf(this.#host, { acceptors, isBound: seat.isBound, silent, replaced, peers });
      return new UndecidedError(`${what} in agreement "${name}"`, afterMs, mayCommit, obstacle);
    };
    ask(askedAt);
    this.#driver.touch();
    const known = this.#core.chosen;
    if (known !== undefined) return values.decode(copyOf(known));
    return values.decode(
      copyOf(await this.#waiting.wait(this.#next++, wait, wait.timeoutMs ?? timeoutMs, { timedOut })),
    );
  }

  #askPeers(marks: string): void {
    const found = (): void => {
      this.#core.found(marks, this.#host.clock.now());
      this.#driver.touch();
    };
    if (this.#registration === undefined || this.#core.seat.isAdopted) found();
    else this.#registration.askPeers(this.#options.acceptors, found);
  }

  #stopped(mayCommit: boolean): Error {
    return new StoppedError(mayCommit, { cause: this.#host.failed.reason });
  }

  #stop(): void {
    this.#isClosed = true;
    this.#registration?.[Symbol.dispose]();
    this.#waiting.refuseAll(() => this.#stopped(true));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop();
    this.#unmeasure?.();
    this.#driver[Symbol.dispose]();
    await this.#file.settled();
  }
}
