import {
  type Closable,
  closable,
  type Driver,
  drive,
  type Host,
  type MetricsDescription,
  nextOpening,
  processIdOf,
  requireHost,
  seededRandom,
  type WaitFailures,
  Waiting,
} from "@coterie/node-kit";
import { type Chosen, OptionError, refuseUnknown } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import { type AtomicFile, openAtomicFile } from "@coterie/storage";
import { MaekawaCore } from "../core/maekawa-core.ts";
import type { Algorithm, OwnEffect } from "../core/mutex-core.ts";
import { Peers } from "../core/peers.ts";
import { RicartAgrawalaCore } from "../core/ricart-agrawala-core.ts";
import { TokenRingCore } from "../core/token-ring-core.ts";
import { ExpelledError, NotEnteredError } from "../errors.ts";
import { Joined, Message } from "../gen/mutex.ts";
import { type MutexOptions, settingsOf } from "../options.ts";

/** The lock while it is held. Dispose of it to release the lock. */
export interface Held extends Disposable {
  /** Aborted if this node may no longer be the only holder: with `ExpelledError`, or the failure of its host. */
  readonly signal: AbortSignal;
}

/** One node's access to a lock. */
export interface Mutex extends AsyncDisposable {
  /**
   * Acquires the lock. Callers on one node get it in the order of their calls. Throws `NotEnteredError`, `StoppedError`, the
   * signal's reason, or `OptionError` while another node has other `nodes` or another `algorithm`.
   */
  acquire(wait?: Wait): Promise<Held>;
  /** Counters and gauges by name. */
  metrics(): Readonly<Record<string, number>>;
}

/** Participates in a lock. Throws `OptionError`, `ChannelInUseError` if the name is in use, and disk errors. */
export async function createMutex(
  host: Host,
  options: MutexOptions,
): Promise<{ acquire(wait?: Wait): Promise<Held & Closable> } & Mutex & Closable> {
  requireHost("createMutex", host);
  const settings = settingsOf(host.id, options);
  const process = host.epoch * 2 ** 30 + processIdOf(nextOpening(host, `mutex:${settings.name}`));
  const common = { ...settings, id: host.id, process };
  const hash = seededRandom(JSON.stringify([settings.algorithm, settings.nodes.toSorted()])).between(
    1,
    2 ** 30,
  );
  const silenceMs = settings.algorithm === "token-ring" ? settings.lostAfterMs : undefined;
  const open = (algorithm: Algorithm, file?: AtomicFile): MutexNode =>
    new MutexNode(host, settings, new Peers({ ...common, settings: hash, silenceMs }, algorithm), file);
  if (settings.algorithm === "maekawa") return closable(open(new MaekawaCore(common)));
  if (settings.algorithm === "ricart-agrawala") return closable(open(new RicartAgrawalaCore(common)));
  const file = await openAtomicFile(host.disk, `mutex/${settings.name}`);
  const joined = file.value ? Joined.decode(file.value).generation : 0;
  return closable(open(new TokenRingCore({ ...common, joined }), file));
}

/** Writes the token's generation again if its file was damaged, because the node could not start from that file. */
async function* verify({ health }: Host, file: AtomicFile): AsyncIterable<number> {
  const damage = await file.repair?.();
  if (damage) {
    health?.damaged(`${damage.message}.`);
    health?.repaired("The generation of the lock's token was written again from memory.");
  }
  yield file.value?.length ?? 0;
}

function checkArguments(wait: Wait, work: unknown): void {
  if (typeof wait === "function" || typeof work === "function")
    throw new OptionError(
      "acquire takes the lock, but never calls a function. Write const held = await mutex.acquire(), do the work, and call held.close() in a finally block.",
    );
  if (typeof wait !== "object")
    throw new OptionError("The argument of acquire must be { timeoutMs, signal }.");
  refuseUnknown("acquire", wait, ["timeoutMs", "signal"]);
}

const description: MetricsDescription = {
  prefix: "mutex",
  gauges: {
    held: "1 if this node holds the lock, otherwise 0.",
    waiting: "Callers on this node that are waiting for the lock.",
  },
  counters: {
    entered_total: "Times that a caller on this node got the lock.",
    messages_sent_total: "Messages sent.",
  },
};

class MutexNode implements Mutex {
  readonly #host: Host;
  readonly #core: Peers;
  readonly #driver: Driver;
  readonly #timeoutMs: number;
  readonly #waiting: Waiting<Held>;
  /** The numbers of the waiting callers, in order. */
  readonly #queue: Set<number> = new Set();
  /** When a caller gives up, removes it immediately, so that it does not get the lock. */
  readonly #without: WaitFailures = {
    timedOut: (number, timeoutMs) => {
      this.#queue.delete(number);
      return new NotEnteredError(timeoutMs);
    },
    aborted: (number) => void this.#queue.delete(number),
  };
  #asked = 0;
  #entered = 0;
  #wantsLock = false;
  #held: AbortController | undefined;

  constructor(host: Host, { name, timeoutMs }: Chosen<MutexOptions>, core: Peers, file?: AtomicFile) {
    this.#host = host;
    let endScrub: (() => void) | undefined;
    this.#core = core;
    this.#timeoutMs = timeoutMs;
    this.#waiting = new Waiting(host.clock);
    this.#driver = drive<Message, Joined, OwnEffect>(host, {
      name: `mutex:${name}`,
      core,
      channel: host.transport.open(`mutex:${name}`, Message),
      // Generations only increase, so the last record is enough.
      persist: (records) => file!.replace(Joined.encode(records.at(-1)!).finish()),
      perform: (effect) => this.#perform(effect),
      metrics: () => this.metrics(),
      description: { ...description, label: ["mutex", name] },
      stopped: (error) => {
        endScrub?.();
        this.#waiting.refuseAll(() => error);
        this.#held?.abort(error);
      },
    });
    if (file) endScrub = host.health?.scrub(() => verify(host, file));
  }

  #perform(effect: OwnEffect): void {
    if (effect.type === "stored") this.#core.stored(effect.generation, this.#host.clock.now());
    else if (effect.type === "entered") this.#grantToFirst();
    else if (effect.type === "expelled") this.#end(new ExpelledError());
    else {
      for (const number of this.#queue) this.#waiting.refuse(number, this.#differentError());
      this.#queue.clear();
    }
  }

  /** Nodes with different lists can each find a quorum of their own. */
  #differentError(): OptionError {
    return new OptionError(
      `The lock has other nodes or another algorithm on ${this.#core.different.join(", ")}. Open it with the same options on all nodes, also on one that has stopped since.`,
    );
  }

  async acquire(wait: Wait = {}, work?: unknown): Promise<Held> {
    checkArguments(wait, work);
    this.#driver.demandRunning();
    if (this.#core.different.length > 0) throw this.#differentError();
    wait.signal?.throwIfAborted();
    const number = ++this.#asked;
    this.#queue.add(number);
    this.#want();
    try {
      return await this.#waiting.wait(number, wait, wait.timeoutMs ?? this.#timeoutMs, this.#without);
    } finally {
      this.#queue.delete(number);
      // Withdraw the request if no caller waits, so that other nodes need not wait for this node.
      if (this.#queue.size === 0 && this.#held === undefined) this.#leave();
    }
  }

  #want(): void {
    if (this.#wantsLock) return;
    this.#wantsLock = true;
    this.#core.enter(this.#host.clock.now());
    this.#driver.touch();
  }

  #leave(): void {
    if (!this.#wantsLock) return;
    this.#wantsLock = false;
    this.#core.leave(this.#host.clock.now());
    this.#driver.touch();
  }

  /** Gives the lock to the first waiting caller. */
  #grantToFirst(): void {
    const [first] = this.#queue;
    if (first === undefined) return this.#leave();
    this.#entered++;
    const controller = new AbortController();
    this.#held = controller;
    this.#queue.delete(first);
    const release = (): void => {
      if (this.#held === controller) this.#end();
    };
    this.#waiting.answer(first, closable({ signal: controller.signal, [Symbol.dispose]: release }));
  }

  /** Releases the lock. Other nodes get their turn before the next caller on this node. */
  #end(reason?: Error): void {
    const held = this.#held;
    this.#held = undefined;
    if (reason) this.#wantsLock = false;
    else this.#leave();
    if (reason) held?.abort(reason);
    if (this.#queue.size > 0) this.#want();
  }

  metrics(): Readonly<Record<string, number>> {
    return {
      held: this.#held ? 1 : 0,
      waiting: this.#waiting.size,
      entered_total: this.#entered,
      messages_sent_total: this.#core.sent,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#leave();
    // Send the release before closing the channel.
    await undefined;
    this.#driver[Symbol.dispose]();
  }
}
