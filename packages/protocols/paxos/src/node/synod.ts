import {
  type AllowUndefined,
  type Channel,
  type Closable,
  type Driver,
  drive,
  type Host,
  type MetricsDescription,
  type Wait,
  Waiting,
} from "@coterie/host";
import { Checks } from "@coterie/log-engine";
import {
  type Chosen,
  closable,
  LateAnswers,
  refuseAsync,
  refuseUnknown,
  syncResult,
} from "@coterie/node-kit";
import { bytes as raw } from "@coterie/state-machine";
import { type Disk, openAtomicFile, readAtomicFile } from "@coterie/storage";
import { type ChosenEffect, quorumsText, SynodCore } from "../core/synod/synod-core.ts";
import { OptionError, StoppedError, TimeoutError, ValueTooLargeError } from "../errors.ts";
import { SynodMessage, SynodRecord } from "../gen/paxos.ts";
import { chooseSynodOptions, type SynodOptions } from "../options.ts";
import { SynodFile } from "./synod-file.ts";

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
 * `OptionError`, the disk's errors, and the transport's `ChannelInUseError` if this host already takes part.
 */
export async function createSynod<Value>(
  host: Host,
  options: AllowUndefined<SynodOptions<Value>>,
): Promise<SynodHandle<Value>> {
  new Checks({ OptionError }).host("createSynod", host);
  const chosen = chooseSynodOptions(options as SynodOptions<Value>);
  refuseAsync("values.encode", chosen.values.encode, OptionError);
  const { name, acceptors, quorums, distinguished, retryMs } = chosen;
  const channel = host.transport.open(`synod/${name}`, SynodMessage);
  try {
    const stored = await openAtomicFile(host.disk, `synod/${name}`);
    const record = stored.value && SynodRecord.decode(stored.value);
    const own = quorumsText(acceptors, quorums);
    const votedWith = ((record?.accepted ?? record?.chosen) && record?.quorums) || own;
    if (votedWith !== own)
      host.warn(
        `Agreement ${name} has the acceptors and quorums ${own}, but this node has voted with ${votedWith}. Nodes may therefore get different values. Restore the earlier options, or use a new name.`,
      );
    let hasWarned = false;
    const ignored = (from: string, theirs: string): void => {
      if (hasWarned) return;
      hasWarned = true;
      host.warn(
        `Agreement ${name} ignores ${from}, whose acceptors and quorums are ${theirs} instead of ${own}. Use the same options on every node.`,
      );
    };
    const file = new SynodFile(stored, host.clock, votedWith);
    const lives = (record?.lives ?? 0) + 1;
    const known: SynodRecord = { promised: undefined, accepted: undefined, ...record, lives };
    await file.store(known);
    // With a wiped disk, a node counts its starts from 1 again. The random part prevents it from reusing forgotten ballots.
    const life = (host.random.uint32() % 2 ** 31) * 2 ** 21 + (lives % 2 ** 21);
    if (!record?.accepted && !record?.chosen) holdBackWhileObstructed(host, channel);
    const late = new LateAnswers(host.transport, channel);
    const peers = distinguished ? [...acceptors, distinguished] : acceptors;
    const mayArrive = (askedAt: number, now: number): boolean =>
      now - askedAt < file.attemptMs ||
      peers.some((peer) => peer !== host.id && late.mayArrive(peer, askedAt, retryMs, now));
    const parts = { id: host.id, life, lives, acceptors, learners: acceptors, quorums, retryMs, mayArrive };
    const core = new SynodCore(
      { ...parts, ignored, distinguished: distinguished || undefined },
      host.random.fork(`synod/${name}`),
      record,
    );
    return closable(new SynodNode(host, chosen, core, file, channel));
  } catch (error) {
    channel[Symbol.dispose]();
    throw error;
  }
}

/**
 * An acceptor with an empty folder helps to choose no value while a refused peer may know the chosen one. It can still learn that
 * value. A host that runs only agreements never settles, so it names an obstacle for a used folder too.
 */
function holdBackWhileObstructed(host: Host, channel: Channel<SynodMessage>): void {
  const receive = channel.receive.bind(channel);
  let isUsed: boolean | undefined;
  channel.receive = (receiver) =>
    receive((from, message) => {
      const isVote = message.body?.$case === "prepare" || message.body?.$case === "accept";
      if (!isVote || isUsed || host.foundingObstacle?.() === undefined) return receiver(from, message);
      if (isUsed !== undefined) return;
      isUsed = false;
      // The proposer repeats its request.
      void hasAcceptedAny(host.disk).then((has) => {
        isUsed = has;
      });
    });
}

/** Whether this folder has accepted a value in any agreement. A file that cannot be read proves nothing. */
async function hasAcceptedAny(disk: Disk): Promise<boolean> {
  for (const name of await disk.list("synod").catch(() => [])) {
    const record = await readAtomicFile(disk, `synod/${name}`)
      .then((value) => value && SynodRecord.decode(value))
      .catch(() => undefined);
    if (record?.accepted) return true;
  }
  return false;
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
  #next = 1;
  #isClosed = false;

  constructor(
    host: Host,
    options: Chosen<SynodOptions<Value>>,
    core: SynodCore,
    file: SynodFile,
    channel: Channel<SynodMessage>,
  ) {
    this.#host = host;
    this.#options = options;
    this.#core = core;
    this.#file = file;
    this.#waiting = new Waiting(host.clock);
    this.#driver = drive<SynodMessage, SynodRecord, ChosenEffect>(host, {
      name: "synod",
      core,
      channel,
      persist: (records) => file.store(records.at(-1)!),
      perform: ({ value }) => this.#waiting.answerUpTo(this.#next, value),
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
  inspect(): Pick<SynodCore, "acceptor" | "chosen"> {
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
    const { id, transport } = this.#host;
    const lacksAddress = (peer: string): boolean => peer !== id && !!transport.link && !transport.link(peer);
    const timedOut = (_: number, afterMs: number): Error =>
      new UndecidedError(
        `${what} in agreement "${name}"`,
        afterMs,
        acceptors,
        mayCommit,
        acceptors.filter(lacksAddress),
        this.#host.foundingObstacle?.(),
      );
    ask(this.#host.clock.now());
    this.#driver.touch();
    const known = this.#core.chosen;
    if (known !== undefined) return values.decode(copyOf(known));
    return values.decode(
      copyOf(await this.#waiting.wait(this.#next++, wait, wait.timeoutMs ?? timeoutMs, { timedOut })),
    );
  }

  #stopped(mayCommit: boolean): Error {
    return new StoppedError(mayCommit, { cause: this.#host.failed.reason });
  }

  #stop(): void {
    this.#isClosed = true;
    this.#waiting.refuseAll(() => this.#stopped(true));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop();
    this.#unmeasure?.();
    this.#driver[Symbol.dispose]();
    await this.#file.settled();
  }
}

/** This node did not learn a chosen value in time. */
class UndecidedError extends TimeoutError {
  constructor(
    what: string,
    timeoutMs: number,
    acceptors: readonly string[],
    mayCommit: boolean,
    missing: readonly string[],
    obstacle: string | undefined,
  ) {
    super(what, timeoutMs, null, mayCommit);
    const retry = mayCommit ? " The value may still be chosen: propose again to learn which one is." : "";
    this.message = `${what} was not answered within ${Math.round(timeoutMs)} ms: are most of the acceptors up, ${acceptors.join(", ")}?${retry}`;
    if (missing.length > 0)
      this.message += ` This host has no address for ${missing.join(", ")}: pass peers to createHost.`;
    if (obstacle !== undefined) this.message += ` ${obstacle}`;
  }
}
