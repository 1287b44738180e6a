import type { NodeId } from "@coterie/ports";
import { type Operation, pick } from "@coterie/simulation";
import { type Command, closedAccount, type Query, rareAccount, type View } from "./bank.ts";
import { refusals } from "./changes.ts";
import type { Calls } from "./node.ts";
import { type Attempt, type Group, guest, patienceMs, type Site } from "./site.ts";

export const wait = { timeoutMs: 3_000 };
/** Shorter and longer than the times after which a member hashes its state. */
const pausesMs = [0, 20, 300, 300, 1_200, 2_500];
/** A restart explains these errors, and the caller repeats its call. */
const passing = ["Error", "TimeoutError", "StoppedError", "OutcomeUnknownError", "SessionExpiredError"];

/** Steady calls. A caller repeats a failed call on any node that serves, and checks each result against the group's books. */
export class Callers {
  /** Whether deposits go to the account that a mistaken `apply` treats differently. */
  usesRareAccount = true;
  readonly #site: Site;
  /** The proposals, for the report. */
  readonly #history: Operation<Command>[];
  /** The acknowledged deposits of each group, which a caller may send again with their keys. */
  readonly #sent = new WeakMap<Group, Command[]>();
  readonly #busy = new Set<{ readonly group: Group }>();
  #commands = 0;

  constructor(site: Site, history: Operation<Command>[]) {
    this.#site = site;
    this.#history = history;
  }

  /** One caller. It never ends. */
  async run(): Promise<never> {
    const { random, groups } = this.#site;
    for (;;) {
      await this.#site.sleep(pick(random, pausesMs));
      const used = [...groups.values()].filter(({ isInUse }) => isInUse);
      if (used.length === 0) continue;
      const call = { group: pick(random, used) };
      this.#busy.add(call);
      await this.#callOnce(call.group);
      this.#busy.delete(call);
    }
  }

  /** Takes the callers off these groups. Returns false if the operator must first answer an alarm. */
  async leave(groups: readonly Group[]): Promise<boolean> {
    for (const group of groups) group.isInUse = false;
    const isIdle = (): boolean => !this.#busy.values().some(({ group }) => groups.includes(group));
    await this.#site.until(() => isIdle() || this.#site.isAlarmed, 2 * patienceMs);
    return !this.#site.isAlarmed;
  }

  /** The ids are unique, and their order differs from that of the commands. */
  command(op: Command["op"], account = "ada"): Command {
    return { op, id: this.#site.random.between(1, 99) * 10_000 + ++this.#commands, account };
  }

  /** Repeats a deposit until it is acknowledged. Without a key, each attempt is a deposit of its own. */
  deposit(group: Group, first: Command): Promise<void> {
    let command: Command | undefined;
    return this.#repeat(group, (id) => {
      command = command && !this.#hasKeys ? { ...first, id: this.command("deposit").id } : first;
      return this.depositOn(id, group, command);
    });
  }

  async depositOn(id: NodeId, group: Group, command: Command): Promise<Attempt<unknown>> {
    const site = this.#site;
    const isEdited =
      command.account === rareAccount && site.program.breaks === "apply" && site.mayMeetSecondRelease;
    site.mayDiverge ||= isEdited;
    group.books.try(command.id, site.world.now, isEdited);
    const attempt = await this.propose(id, group, command);
    if (attempt.error) return attempt;
    const result = attempt.value as number | { readonly position: number };
    const position = typeof result === "number" ? result : result.position;
    this.#judge(id, group, group.books.checkResult(command.id, position, site.world.now));
    this.#sent.getOrInsert(group, []).push(command);
    return attempt;
  }

  async propose(id: NodeId, group: Group, command: Command): Promise<Attempt<unknown>> {
    const { world } = this.#site;
    const begun = {
      process: `${id}.${command.id}`,
      input: { ...command, memo: group.name },
      invokedAt: world.now,
    };
    const options = this.#hasKeys ? { ...wait, key: `key-${command.id}` } : wait;
    const attempt = await this.#call(id, group, (calls) => calls.propose(command, options));
    this.#history.push(
      attempt.error
        ? { ...begun, outcome: "unknown" }
        : { ...begun, outcome: "ok", completedAt: world.now, output: attempt.value },
    );
    return attempt;
  }

  /** `isSettled`: the members have had time to notice a mistake, so it excuses nothing. */
  async read(id: NodeId, group: Group, query: Query, isSettled = false): Promise<Attempt<View>> {
    const { world, program } = this.#site;
    const { books } = group;
    const askedAt = world.now;
    const attempt = await this.#call(id, group, (calls) => calls.read(query, wait));
    const { value } = attempt;
    if (!value) return attempt;
    const excused = isSettled ? undefined : program.breaks;
    const wrong =
      books.checkDeposits(value, askedAt) ??
      (excused === "version" ? undefined : books.checkMarks(value, askedAt)) ??
      (excused === "query" && query === "ledger" ? undefined : books.checkOrder(value, query));
    this.#judge(id, group, wrong);
    return attempt;
  }

  get #hasKeys(): boolean {
    return this.#site.settings.shape === "service";
  }

  #callOnce(group: Group): Promise<void> {
    const { random } = this.#site;
    const kinds = ["deposit", "deposit", "deposit", "forget", "ledger", "ranking"] as const;
    const kind = pick(random, this.#hasKeys ? ([...kinds, "refused", "again"] as const) : kinds);
    if (kind === "ledger" || kind === "ranking")
      return this.#repeat(group, (id) => this.read(id, group, kind));
    if (kind === "forget") return this.#repeat(group, (id) => this.propose(id, group, this.command(kind)));
    if (kind === "refused") return this.#beRefused(group);
    const sent = kind === "again" ? this.#sent.get(group)?.slice(-20) : undefined;
    if (sent)
      return this.deposit(
        group,
        pick(random, sent.filter(({ account }) => account !== rareAccount).concat(this.command("deposit"))),
      );
    return this.deposit(
      group,
      this.command("deposit", pick(random, ["ada", this.usesRareAccount ? rareAccount : "bob"])),
    );
  }

  #beRefused(group: Group): Promise<void> {
    const command = this.command("deposit", closedAccount);
    return this.#repeat(group, async (id) => {
      const { error } = await this.propose(id, group, command);
      if (error && error.name !== "RefusedError") return { error };
      const { reason = "" } = (error ?? {}) as { readonly reason?: string };
      if (!refusals.includes(reason))
        this.#judge(id, group, `a deposit to a closed account gives ${error ?? "a result"}`);
      return {};
    });
  }

  async #repeat(group: Group, attempt: (id: NodeId) => Promise<Attempt<unknown>>): Promise<void> {
    const site = this.#site;
    const endMs = site.world.now + patienceMs;
    let last = "no node serves";
    while (site.world.now < endMs) {
      const ids = [...site.serving, guest].filter((id) => site.world.node(id)?.calls.has(group.name));
      if (ids.length > 0) {
        const id = pick(site.random, ids);
        const { error } = await attempt(id);
        if (!error) return;
        last = `${error}`;
        if (!this.#isExplained(error))
          site.violate("refused", `${id} has refused a call to ${group.name}: ${error}`);
      }
      await site.sleep(250);
    }
    site.violate("no progress", `a repeated call to ${group.name} has failed for ${patienceMs} ms: ${last}`);
  }

  #isExplained({ name }: Error): boolean {
    const { mayDiverge, program, nextCommand } = this.#site;
    return (
      passing.includes(name) ||
      // A service passes a member's `DivergedError` on as a `MemberRefusedError`.
      (["DivergedError", "MemberRefusedError"].includes(name) && mayDiverge) ||
      (["ChangedReplayError", "DivergedError"].includes(name) && program.breaks === "apply") ||
      (name === "NewerDataError" && nextCommand !== "unused")
    );
  }

  #call<Value>(id: NodeId, { name }: Group, act: (calls: Calls) => Promise<Value>): Promise<Attempt<Value>> {
    return this.#site.call(id, ({ calls }) =>
      calls.has(name) ? act(calls.get(name)!) : Promise.reject(new Error(`${name} is not open on ${id}`)),
    );
  }

  #judge(id: NodeId, { name }: Group, wrong: string | undefined): void {
    this.#site.violate("wrong answer", wrong && `${name} on ${id}: ${wrong}`);
  }
}
