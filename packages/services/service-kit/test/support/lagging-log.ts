import { TimeoutError } from "@coterie/host";

/** A replicated log whose members apply its commands at different times. Its first member leads. */
export class LaggingLog {
  entries = [];
  members = new Map();
  /** How long a command takes to reach the log, or a member. */
  delayMs = () => 0;
  /** Called before and after a command reaches the log. If it returns true, the proposal fails. */
  fails = () => false;
  /** Called with each command and its member. It may wait, throw, or return a result in place of the log. */
  before = () => undefined;
  /** Called when a member has applied its own command. The result waits for this call. */
  after = () => undefined;
  /** The commands that members have proposed, whether or not they have reached the log. */
  proposed = [];

  open(host, machine) {
    const member = new Member(this, host, machine);
    this.members.set(host.id, member);
    member.learn();
    return member;
  }
}

class Member {
  applied = 0;
  /** While this is true, the member applies nothing. Call `learn` afterwards. */
  isHeld = false;
  isClosed = false;
  #waiting = [];

  constructor(log, host, machine) {
    Object.assign(this, { log, host, machine });
  }

  #after(act) {
    const { clock } = this.host;
    clock.wake(clock.now() + this.log.delayMs(), act);
  }

  learn() {
    const { entries } = this.log;
    const { length } = entries;
    this.#after(() => {
      while (this.applied < length && !this.isHeld && !this.isClosed) {
        const entry = entries[this.applied++];
        const result = this.machine.apply(entry.command, { index: this.applied, time: entry.time, term: 1 });
        if (entry.from === this) entry.result = result;
      }
      const ready = this.#waiting.filter(({ index }) => index <= this.applied);
      this.#waiting = this.#waiting.filter(({ index }) => index > this.applied);
      for (const { resolve } of ready) resolve();
    });
  }

  /** Ends a call at its timeout or with its signal. Its command may still reach the log. */
  async #within({ signal, timeoutMs = 10_000 } = {}, mayCommit, call) {
    signal?.throwIfAborted();
    const { clock } = this.host;
    const { promise, resolve, reject } = Promise.withResolvers();
    const abort = () => reject(signal.reason);
    const cancel = clock.wake(clock.now() + timeoutMs, () =>
      reject(new TimeoutError("Too late.", { mayCommit })),
    );
    signal?.addEventListener("abort", abort);
    call().then(resolve, reject);
    return promise.finally(() => [cancel(), signal?.removeEventListener("abort", abort)]);
  }

  barrier(wait) {
    return this.#within(wait, false, () => this.#catchUp());
  }

  propose(command, wait) {
    return this.#within(wait, true, () => this.#propose(command));
  }

  async #catchUp() {
    const index = this.log.entries.length;
    if (index > this.applied) await new Promise((resolve) => this.#waiting.push({ index, resolve }));
  }

  async #propose(command) {
    const { log } = this;
    log.proposed.push(command);
    const replaced = await log.before(command, this);
    if (replaced) return replaced;
    const lost = () => new TimeoutError("The log has not answered.", { mayCommit: true });
    await new Promise((resolve) => this.#after(resolve));
    if (log.fails(command)) throw lost();
    const entry = { command, from: this, time: Math.floor(this.host.clock.now()) };
    log.entries.push(entry);
    for (const member of log.members.values()) member.learn();
    if (log.fails(command)) throw lost();
    await this.#catchUp();
    await log.after(command, this);
    return entry.result;
  }

  async read(query, options = {}) {
    if (options.consistency !== "stale") await this.barrier(options);
    return this.machine.query(query);
  }

  status() {
    const [leader] = this.log.members.keys();
    const { length } = this.log.entries;
    return { id: this.host.id, leader, appliedIndex: this.applied, commitIndex: length, lastIndex: length };
  }

  metrics() {
    return {};
  }

  async [Symbol.asyncDispose]() {
    this.isClosed = true;
  }
}
