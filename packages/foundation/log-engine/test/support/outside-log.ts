// For tests of the services on a replicated log, with `faultAtEveryStep`.
import { type Host, TimeoutError, type Wait } from "@coterie/host";
import { outsideStep } from "@coterie/simulation";
import { sleep } from "@coterie/simulation/test/waiting";
import { OutcomeUnknownError } from "../../src/errors.ts";

/** How long other nodes take to learn of a command. */
const lagMs = 0.3;

/**
 * A replicated log outside the world, which never loses a command. A real log repeats lost messages, so a service sees few of the
 * faults below it. With this log, each command and each read is a step: it may fail before or after its effect, or take effect
 * after its timeout. A slow step holds back the node's later calls, or its copy of the state. A run also takes far fewer events.
 */
export class OutsideLog {
  readonly entries = [];
  readonly members = new Map<string, Member>();
  readonly nameOf;
  /** Set it once the world exists. */
  world;

  /** `nameOf` returns the name of a command's or a query's step. */
  constructor(nameOf = ({ type, queue = "" }) => `${type} ${queue}`.trim()) {
    this.nameOf = nameOf;
  }

  /** The `log` option of a service. `host` is the host that the world has passed to `start`. */
  on(host: Host) {
    return async (_, options) => {
      const member = new Member(this, host, options);
      this.members.set(host.id, member);
      member.learn();
      return member;
    };
  }
}

class Member {
  readonly #log: OutsideLog;
  readonly #host: Host;
  readonly #options;
  #applied = 0;
  /** These resolve once the earlier calls have reached the log, and once their answers have come back. */
  #sent = Promise.resolve();
  #received = Promise.resolve();

  constructor(log: OutsideLog, host: Host, options) {
    this.#log = log;
    this.#host = host;
    this.#options = options;
  }

  async propose(command, wait: Wait = {}) {
    const { entries, members, nameOf, world } = this.#log;
    const entry = { bytes: this.#options.stateMachine.commands.encode(command).slice(), from: this };
    await this.#call(nameOf(command), wait, () => {
      entries.push(Object.assign(entry, { time: Math.floor(world.now) }));
      for (const member of members.values()) member.learn();
    });
    return entry.result;
  }

  async read(query, options = {}) {
    if (options.consistency !== "stale") await this.#call(`read ${this.#log.nameOf(query)}`, options);
    return this.#options.stateMachine.query(query);
  }

  barrier(wait: Wait = {}): Promise<void> {
    return this.#call("barrier", wait);
  }

  /** Applies the log's commands a moment later. */
  learn(): void {
    const { length } = this.#log.entries;
    void sleep(this.#host, lagMs)
      .then(() => this.#received)
      .then(() => this.#applyUpTo(length));
  }

  #applyUpTo(index: number): void {
    const { stateMachine } = this.#options;
    while (this.#applied < index) {
      const entry = this.#log.entries[this.#applied++];
      const at = { index: this.#applied, time: entry.time, term: 1 };
      const result = stateMachine.apply(stateMachine.commands.decode(entry.bytes.slice()), at);
      if (entry.from === this) entry.result = result;
    }
  }

  async #call(name: string, wait: Wait, effect?: () => void): Promise<void> {
    const { signal, timeoutMs = this.#options.timeoutMs ?? 10_000 } = wait;
    const { clock } = this.#host;
    signal?.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers();
    const timedOut = () => new TimeoutError("The log has not answered.", { mayCommit: effect !== undefined });
    const failed = () => (effect ? new OutcomeUnknownError() : timedOut());
    const abort = () => reject(signal.reason);
    signal?.addEventListener("abort", abort);
    const cancel = clock.wake(clock.now() + timeoutMs, () => reject(timedOut()));
    void this.#travel(name, effect).then((hasFailed) => (hasFailed ? reject(failed()) : resolve()));
    await promise.finally(() => {
      cancel();
      signal?.removeEventListener("abort", abort);
    });
  }

  /** Resolves with whether the call or its answer was lost. */
  async #travel(name: string, effect = () => {}): Promise<boolean> {
    const [sent, received] = [Promise.withResolvers(), Promise.withResolvers()];
    const earlierCalls = this.#sent;
    let earlierAnswers = this.#received;
    this.#sent = earlierCalls.then(() => sent.promise);
    const index = await outsideStep(this.#host, name, async () => {
      await earlierCalls;
      effect();
      sent.resolve();
      earlierAnswers = this.#received;
      this.#received = earlierAnswers.then(() => received.promise);
      return this.#log.entries.length;
    }).catch(() => undefined);
    sent.resolve();
    received.resolve();
    if (index === undefined) return true;
    await earlierAnswers;
    this.#applyUpTo(index);
    return false;
  }

  /** The first running node leads. */
  status() {
    const { world, members, entries } = this.#log;
    const leader = world.ids.find((id) => members.has(id) && world.isUp(id));
    const { id } = this.#host;
    return {
      id,
      leader,
      commitIndex: entries.length,
      appliedIndex: this.#applied,
      lastIndex: entries.length,
    };
  }

  metrics() {
    return {};
  }

  async [Symbol.asyncDispose](): Promise<void> {}
}
