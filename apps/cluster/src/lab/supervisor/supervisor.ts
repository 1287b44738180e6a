import { type Status, statusOf } from "../../client/ask-node.ts";
import { NodeStartError } from "../../errors.ts";
import { type LabNodeSettings, type LayoutOptions, layOut } from "./layout.ts";
import { type Ending, Member } from "./member.ts";

export interface SupervisorOptions {
  /**
   * The delay before a killed node is restarted. A node that exits with an error, such as a corrupt file, is not restarted,
   * because it would fail again. Default: never.
   */
  readonly restartAfterMs?: number;
  /** Called for every node that ended unexpectedly. */
  readonly onEnded?: (member: Member, ending: Ending) => void;
  /** Whether the nodes record their messages for the page. Default: false. */
  readonly isTraced?: boolean;
  /** The time limit for electing a leader. Default: 60,000. */
  readonly readyTimeoutMs?: number;
}

/** A link in one direction. */
export type Pair = readonly [from: string, to: string];

/** Starts, monitors and stops the nodes of one cluster. Disposing of it stops all processes. */
export class Supervisor implements AsyncDisposable {
  members: readonly Member[];
  readonly #options: SupervisorOptions;
  readonly #restarts = new Set<NodeJS.Timeout>();
  readonly #expected = new Set<Member>();
  /** The cut links, as `FROM TO`. */
  readonly #cut = new Set<string>();
  /** The added delay of each slow link in milliseconds. The keys are `FROM TO`. */
  readonly #slow = new Map<string, number>();
  #page: string | undefined;
  #stopping = false;

  private constructor(members: readonly Member[], options: SupervisorOptions) {
    this.members = members;
    this.#options = options;
    this.#configure();
  }

  static async create(layout: LayoutOptions, options: SupervisorOptions = {}): Promise<Supervisor> {
    return new Supervisor(
      (await layOut(layout)).map((settings) => new Member(settings)),
      options,
    );
  }

  /** Adds a node without starting it. */
  add(settings: LabNodeSettings): Member {
    const member = new Member(settings);
    this.members = [...this.members, member];
    this.#configure();
    return member;
  }

  /** Kills a node, if it runs, and removes it from the members, with the faults of its links. */
  async drop(member: Member): Promise<void> {
    await this.kill(member);
    this.members = this.members.filter((one) => one !== member);
    for (const links of [this.#cut, this.#slow])
      for (const pair of links.keys()) if (pair.split(" ").includes(member.id)) links.delete(pair);
    this.#configure();
  }

  /** Whether a node was killed or stopped through this supervisor since its last start. */
  isStoppedOnPurpose(member: Member): boolean {
    return this.#expected.has(member);
  }

  get running(): Member[] {
    return this.members.filter((member) => member.running);
  }

  /** Starts every stopped node, and waits until there is a leader. Throws `NodeStartError`. */
  async start(): Promise<Status> {
    await Promise.all(this.members.map((member) => this.startMember(member)));
    return this.leader();
  }

  /** Waits for a leader, and resolves with its status. Throws `NodeStartError` after `readyTimeoutMs`. */
  async leader(): Promise<Status> {
    const timeoutMs = this.#options.readyTimeoutMs ?? 60_000;
    for (const began = Date.now(); Date.now() - began < timeoutMs;) {
      if (this.running.length === 0) throw new NodeStartError("no node is running");
      const leaders = (await this.statuses()).filter((status) => status?.role === "leader");
      const newest = leaders.sort((a, b) => b!.term - a!.term)[0];
      if (newest) return newest;
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
    throw new NodeStartError(
      `the nodes found no leader within ${timeoutMs} ms: see their logs, ${this.#logs()}`,
    );
  }

  /** The status of each running node; undefined if the node does not respond. */
  statuses(): Promise<(Status | undefined)[]> {
    return Promise.all(this.running.map((member) => statusOf(member.url)));
  }

  member(id: string): Member {
    const found = this.members.find((member) => member.id === id);
    if (!found) throw new Error(`there is no node ${id}`);
    return found;
  }

  /** Kills a node. The node stays down until it is started again. */
  async kill(member: Member): Promise<void> {
    this.#expected.add(member);
    await member.kill();
  }

  /** Stops a node cleanly. The node stays down until it is started again. */
  async stopMember(member: Member): Promise<void> {
    this.#expected.add(member);
    await member.stop();
  }

  /** Stops a node cleanly, if it is running, and starts it again. Throws `NodeStartError`. */
  async restart(member: Member): Promise<void> {
    await this.stopMember(member);
    await this.startMember(member);
  }

  /** Makes the nodes redirect browsers to the page of the whole cluster. */
  showAt(page: string): void {
    this.#page = page;
    this.#configure();
  }

  get cuts(): Pair[] {
    return Array.from(this.#cut, (pair) => pair.split(" ") as [string, string]);
  }

  /** The links with an added delay in milliseconds. */
  get slowed(): (readonly [...Pair, ms: number])[] {
    return Array.from(this.#slow, ([pair, ms]) => [...(pair.split(" ") as [string, string]), ms] as const);
  }

  /** Delays messages on these links; 0 removes the delay. */
  slow(pairs: readonly Pair[], ms: number): void {
    for (const pair of pairs)
      if (ms > 0) this.#slow.set(pair.join(" "), ms);
      else this.#slow.delete(pair.join(" "));
    this.#configure();
  }

  /** Drops all messages on these links, without an error at either end. */
  cut(pairs: readonly Pair[]): void {
    for (const pair of pairs) this.#cut.add(pair.join(" "));
    this.#configure();
  }

  heal(pairs: readonly Pair[]): void {
    for (const pair of pairs) this.#cut.delete(pair.join(" "));
    this.#configure();
  }

  #configure(): void {
    const { cuts, slowed } = this;
    for (const member of this.members) {
      const cut = cuts.flatMap(([from, to]) => (from === member.id ? [to] : []));
      const slow = Object.fromEntries(
        slowed.flatMap(([from, to, ms]) => (from === member.id ? [[to, ms] as const] : [])),
      );
      member.configure({ page: this.#page, cut, slow, trace: this.#options.isTraced ?? false });
    }
  }

  async stop(): Promise<void> {
    this.#stopping = true;
    for (const timer of this.#restarts) clearTimeout(timer);
    await Promise.all(this.members.map((member) => member.stop()));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  /** Starts a node if it is not running, and resolves once the node listens. Throws `NodeStartError`. */
  async startMember(member: Member): Promise<void> {
    if (member.running) return;
    this.#expected.delete(member);
    await member.start();
    void member.ended.then((ending) => this.#onEnded(member, ending));
  }

  #onEnded(member: Member, ending: Ending): void {
    if (this.#stopping || this.#expected.has(member)) return;
    this.#options.onEnded?.(member, ending);
    const { restartAfterMs } = this.#options;
    if (restartAfterMs === undefined || ending.signal === null) return;
    const timer = setTimeout(() => {
      this.#restarts.delete(timer);
      this.startMember(member).catch((error: Error) =>
        this.#options.onEnded?.(member, { code: 1, signal: null, lastError: error.message }),
      );
    }, restartAfterMs);
    this.#restarts.add(timer);
  }

  #logs(): string {
    return this.members.map((member) => member.logFile).join(", ");
  }
}
