import { inspect, isDeepStrictEqual } from "node:util";
import { type Host, type Random, seededRandom } from "@coterie/node-kit";
import type { AllowUndefined } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import type { ConsensusOptions } from "@coterie/replication/internal";
import {
  type Operation,
  type Plan,
  pick,
  type Release,
  type Stage,
  shuffle,
  type World,
} from "@coterie/simulation";
import { smallJournal } from "../../test/support/small-journal.ts";
import type { Tried } from "../consensus-suites.ts";
import { allowed, type BankMember, type Change, type Command, mistakes, type View } from "./changes.ts";

/** The protocols take any state machine, although `Tried` names that of the registers. */
type Create = (
  host: Host,
  options: AllowUndefined<ConsensusOptions<Command, unknown, null, View>>,
) => Promise<BankMember>;

const wait = { timeoutMs: 3_000 };
/** Shorter and longer than the times after which a member hashes its state. */
const pausesMs = [0, 0, 20, 300, 1_200, 2_500];
const refusals = ["ChangedReplayError", "DivergedError"];
const show = (value: unknown): string => inspect(value, { depth: 9, breakLength: Infinity });

/** One run of `deploymentsSuite`. */
export class DeploymentRun {
  /** The proposals, for the report. */
  readonly #history: Operation<Command>[];
  readonly #stage: Stage<BankMember>;
  readonly #world: World<BankMember>;
  readonly #random: Random;
  readonly #change: Change;
  readonly #isMistake: boolean;
  readonly #snapshotEntries: number;
  readonly #releases = new Map<NodeId, Release>();
  /** The error with which each node's latest process has stopped. */
  readonly #stops = new Map<NodeId, Error & { token?: string }>();
  readonly #upgraded = new Set<NodeId>();
  readonly #tokens = new Map<NodeId, string>();
  /** A session is dropped when a call fails, because the limits may have ended it. */
  readonly #sessions = new WeakMap<BankMember, Awaited<ReturnType<BankMember["openSession"]>>>();
  readonly #deposits = { acknowledged: 0, tried: 0 };
  #nextCommand: "unused" | "perhaps used" | "used" = "unused";

  constructor(stage: Stage<BankMember>, { seed, settings }: Plan, history: Operation<Command>[]) {
    const name = String(settings!.change);
    this.#stage = stage;
    this.#history = history;
    this.#world = stage.world;
    this.#random = seededRandom(`deployments ${seed}`);
    this.#change = allowed[name] ?? mistakes[name]!;
    this.#isMistake = name in mistakes;
    this.#snapshotEntries = Number(settings!.snapshotEntries);
  }

  async start({ create }: Tried, host: Host): Promise<BankMember> {
    const release = this.#releaseOf(host.id);
    if (release === 2) this.#upgraded.add(host.id);
    // These warnings are expected, so only the report needs them. With the simulator's own function, they are also printed.
    const warn = host.warn.bind(host);
    host.warn = (text) => warn(text);
    const stopped = (error: Error): void => {
      this.#stops.set(host.id, error);
      const isTooOld = error.name === "NewerDataError" && release === 1 && this.#nextCommand !== "unused";
      if (!isTooOld && !(this.#isMistake && error.name === "ChangedReplayError"))
        this.#stage.violate("stopped", `${host.id} has stopped on release ${release}: ${error}`);
    };
    const member = await (create as unknown as Create)(host, {
      ...smallJournal,
      group: "bank",
      voters: this.#world.ids,
      stateMachine: this.#change.machine(release, host),
      snapshotEntries: this.#snapshotEntries,
      trailingEntries: 2,
      acceptReplay: this.#tokens.get(host.id),
      sessions: this.#change.sessions?.(release),
    }).catch((error: Error) => {
      stopped(error);
      throw error;
    });
    member.on("failed", ({ error }) => stopped(error));
    member.on("diverged", ({ index, members }) => {
      if (!this.#isMistake) this.#stage.violate("diverged", `${host.id} differs from ${members} at ${index}`);
    });
    return member;
  }

  async run(): Promise<void> {
    const [random, { ids }] = [this.#random, this.#world];
    await this.#world.call(ids[0]!, (member) => member.read(null));
    await this.#work();
    for (const release of ([2, 1, 2] as const).slice(0, random.between(1, 3))) {
      const nodes = shuffle(random, ids).slice(0, pick(random, [3, 3, 3, 2, 1]));
      const isAtOnce = random.float() < 0.25;
      for (const id of nodes) {
        await this.#restart(id, release);
        if (!isAtOnce) await this.#work();
      }
      await this.#work();
    }
    await this.#finish();
    if (this.#nextCommand === "used") await this.#rollBackTooLate(pick(random, ids));
    if (this.#isMistake) await this.#editAgain();
  }

  #releaseOf(id: NodeId): Release {
    return this.#releases.get(id) ?? 1;
  }

  /** Calls, snapshots and restarts. The operator upgrades a member that is too old, and may accept a changed replay. */
  async #work(): Promise<void> {
    const random = this.#random;
    for (let left = random.between(1, 6); left > 0 && !this.#stage.stop(); left--) {
      const id = pick(random, this.#world.ids);
      const step = pick(random, [
        "deposit",
        "deposit",
        "deposit",
        "next",
        "forget",
        "read",
        "snapshot",
        "restart",
      ]);
      if (this.#stops.has(id)) await this.#revive(id);
      else if (step === "restart") await this.#restart(id);
      else if (step === "read") await this.#read(id);
      else if (step === "snapshot") await this.#call(id, (member) => member.takeSnapshot(wait));
      else await this.#propose(id, step as Command["op"]);
      await this.#pause(pick(random, pausesMs));
    }
  }

  async #revive(id: NodeId): Promise<void> {
    const { token } = this.#stops.get(id)!;
    if (token) this.#tokens.set(id, token);
    await this.#restart(id, token ? this.#releaseOf(id) : 2);
  }

  async #restart(id: NodeId, release: Release = this.#releaseOf(id)): Promise<void> {
    const how = pick(this.#random, ["close", "process", "power"] as const);
    if (how === "close") await this.#call(id, (member) => member.close());
    this.#stage.count(how);
    this.#world.crash(id, how === "power" ? how : "process");
    this.#stops.delete(id);
    this.#releases.set(id, release);
    // The others go on, so that this member may need their snapshot.
    const other = this.#world.ids.find((one) => one !== id);
    if (other && this.#random.float() < 0.2)
      for (let i = 0; i < 4; i++) await this.#propose(other, "deposit");
    this.#world.start(id);
  }

  async #propose(id: NodeId, wanted: Command["op"]): Promise<void> {
    const isKnown = wanted !== "next" || (this.#change.hasCommand && this.#releaseOf(id) === 2);
    const op = isKnown ? wanted : "deposit";
    const before = this.#nextCommand;
    if (op === "deposit") this.#deposits.tried++;
    if (op === "next" && before === "unused") this.#nextCommand = "perhaps used";
    const account = pick(this.#random, ["ada", "bob", "eve"]);
    const begun = {
      process: String(this.#history.length),
      input: { op, account },
      invokedAt: this.#world.now,
    };
    const { value: output, error } = await this.#call(id, (member) => this.#send(member, begun.input));
    this.#history.push(
      error
        ? { ...begun, outcome: "unknown" }
        : { ...begun, outcome: "ok", completedAt: this.#world.now, output },
    );
    if (op === "deposit" && !error) this.#deposits.acknowledged++;
    if (op !== "next") return;
    if (error?.name === "MembersBehindError") this.#nextCommand = before;
    if (error) return;
    this.#nextCommand = "used";
    if (!this.#world.ids.every((one) => this.#upgraded.has(one)))
      this.#stage.violate("early command", "a new command was applied, although a member was never upgraded");
  }

  async #send(member: BankMember, command: Command): Promise<unknown> {
    if (!this.#change.sessions) return member.propose(command, wait);
    const session = this.#sessions.get(member) ?? (await member.openSession(wait));
    this.#sessions.delete(member);
    const result = await session.propose(command, wait);
    this.#sessions.set(member, session);
    return result;
  }

  /** Undefined if the member gives no answer. */
  async #read(id: NodeId): Promise<unknown> {
    const { value } = await this.#call(id, (member) => member.read(null, wait));
    const { acknowledged, tried } = this.#deposits;
    if (value && !(value.deposits >= acknowledged && value.deposits <= tried))
      this.#stage.violate("history", `${id} has ${value.deposits} deposits, not ${acknowledged} to ${tried}`);
    return value;
  }

  async #call<Value>(
    id: NodeId,
    act: (member: BankMember) => Promise<Value>,
  ): Promise<{ value?: Value; error?: Error }> {
    const world = this.#world;
    await world.until(() => world.node(id) !== undefined || this.#stops.has(id) || !world.isUp(id), 10_000);
    if (world.node(id) === undefined) return { error: new Error("not started") };
    try {
      return { value: await world.call(id, act) };
    } catch (thrown) {
      const error = thrown as Error;
      if (!this.#isMistake && refusals.includes(error.name))
        this.#stage.violate("refused", `${id} has refused a call: ${error}`);
      return { error };
    }
  }

  #pause(ms: number): Promise<void> {
    return this.#world.run(this.#world.now + ms, () => this.#stage.stop());
  }

  /** Members compare nothing across releases, so the deployment ends with one release everywhere. */
  async #finish(): Promise<void> {
    const { ids } = this.#world;
    const release = this.#nextCommand === "unused" ? this.#releaseOf(pick(this.#random, ids)) : 2;
    for (const id of ids) if (this.#releaseOf(id) !== release) await this.#restart(id, release);
    await this.#pause(3_000);
    for (const id of ids) if (this.#stops.has(id)) await this.#revive(id);
    await this.#propose(ids[0]!, "deposit");
    await this.#pause(5_000);
    const answers = await this.#answers();
    if (!this.#isMistake && answers.length < ids.length)
      this.#stage.violate("no progress", show(ids.map((id) => this.#world.node(id)?.status())));
    this.#demandEqual(answers);
  }

  async #answers(): Promise<unknown[]> {
    const answers = [];
    for (const id of this.#world.ids) answers.push(await this.#read(id));
    return answers.filter((answer) => answer !== undefined);
  }

  #demandEqual(answers: readonly unknown[]): void {
    if (!answers.every((answer) => isDeepStrictEqual(answer, answers[0])))
      this.#stage.violate("different answers", answers.map(show).join("\n"));
  }

  async #rollBackTooLate(id: NodeId): Promise<void> {
    await this.#restart(id, 1);
    if ((await this.#read(id)) !== undefined || !(await this.#world.until(() => this.#stops.has(id), 10_000)))
      this.#stage.violate("late rollback", `${id} runs the first release after a command of the second`);
    await this.#restart(id, 2);
    await this.#finish();
  }

  /** A restart, also with the other release, must not change what was answered before. */
  async #editAgain(): Promise<void> {
    const before = await this.#answers();
    const release = pick(this.#random, [1, 2] as const);
    this.#tokens.clear();
    for (const id of this.#world.ids) this.#world.crash(id, "process");
    for (const id of this.#world.ids) {
      this.#stops.delete(id);
      this.#releases.set(id, release);
      this.#world.start(id);
    }
    await this.#pause(5_000);
    this.#demandEqual([...before, ...(await this.#answers())]);
  }
}
