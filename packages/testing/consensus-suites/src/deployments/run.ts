import { inspect, isDeepStrictEqual } from "node:util";
import type { NodeId } from "@coterie/ports";
import { type Operation, pick, type Release, shuffle } from "@coterie/simulation";
import type { Command, View } from "./bank.ts";
import { Callers, wait } from "./callers.ts";
import { Alarm, Machines } from "./machines.ts";
import { noticeMs, Operator, type StepName, stepNames } from "./operator.ts";
import { type Group, mainGroup, type Site } from "./site.ts";

/** How often the operator answers an alarm in a row before the mistake counts as incurable. */
const curesMax = 4;
const show = (value: unknown): string => inspect(value, { depth: 9, breakLength: Infinity });

/** One run of `deploymentsSuite`: draws the operator's steps, takes the way out of each mistake, and audits the end. */
export class DeploymentRun {
  readonly #site: Site;
  readonly #callers: Callers;
  readonly #machines: Machines;
  readonly #operator: Operator;

  constructor(site: Site, history: Operation<Command>[]) {
    this.#site = site;
    this.#callers = new Callers(site, history);
    this.#machines = new Machines(site, this.#callers);
    this.#operator = new Operator(site, this.#callers, this.#machines);
  }

  async run(): Promise<void> {
    const { world, stage } = this.#site;
    let isOver = false;
    const life = Promise.race([this.#live(), this.#callers.run(), this.#callers.run()]);
    const end = (): boolean => (isOver = true);
    life.then(end, end);
    await world.run(Infinity, () => isOver || stage.stop());
    if (isOver) await life;
  }

  async #live(): Promise<void> {
    const site = this.#site;
    const { random, program } = site;
    await this.#step(() => this.#machines.awaitReady(site.members));
    // A world has only a few kinds of steps, so that it repeats and combines them.
    const kinds = shuffle(random, stepNames).slice(0, 3);
    const steps: StepName[] = Array.from({ length: random.between(2, 4) }, () => pick(random, kinds));
    for (let left = random.between(1, 3); left > 0; left--) steps.push("deploy");
    if (program.breaks === "apply") steps.push("snapshot", "snapshot");
    for (const name of shuffle(random, steps)) {
      await this.#step(() => this.#operator[name]());
      if (name === "deploy" && random.float() < (program.breaks === "version" ? 1 : 0.5))
        await this.#step(() => this.#operator.useNextCommand());
    }
    // Whatever has happened, a new group must be able to begin.
    await this.#step(() => this.#operator.found(), 0);
    for (let tries = 0; !(await this.#step(() => this.#audit(), 0)); tries++)
      if (tries === curesMax) site.violate("no way out", "the members keep reporting a mistake");
    if (site.nextCommand === "used" && program.breaks === undefined) await this.#rollBackTooLate();
  }

  /** Takes a step, and then lets the callers work. Returns false if an alarm has interrupted it. */
  async #step(
    act: () => Promise<void>,
    workMs = pick(this.#site.random, [500, 2_000, 4_000]),
  ): Promise<boolean> {
    const site = this.#site;
    const isDone = await this.#endsWithoutAlarm(async () => {
      await act();
      for (const group of site.openGroups) group.isInUse = true;
      await site.sleep(workMs);
    });
    for (let cures = 0; !isDone && !(await this.#endsWithoutAlarm(() => this.#takeWayOut())); cures++)
      if (cures === curesMax)
        site.violate("no way out", `the mistake stays: ${[...site.stops.values()].join(" ")}`);
    return isDone;
  }

  async #endsWithoutAlarm(act: () => Promise<void>): Promise<boolean> {
    try {
      await act();
      return !this.#site.isAlarmed;
    } catch (error) {
      if (error instanceof Alarm) return false;
      throw error;
    }
  }

  /** Goes back from a mistaken `apply`. After a new command, it keeps that command's effect, and finishes the rollout. */
  async #takeWayOut(): Promise<void> {
    const site = this.#site;
    const isEdit = site.program.breaks === "apply";
    const release: Release = isEdit && site.nextCommand === "unused" ? 1 : 2;
    site.note(
      `is alarmed by ${[...site.stops].map(([id, { name }]) => `${name} on ${id}`).join(", ") || "a divergence"}`,
    );
    this.#operator.target = release;
    this.#operator.isWithdrawn ||= isEdit && site.mayDiverge;
    this.#callers.usesRareAccount = false;
    if (site.program.breaks === "version" && site.diverged.size > 0) await this.#keepNewEffect();
    if (isEdit && site.diverged.size > 0) await this.#compareDiverged();
    // Only a history that both releases have written needs the operator's decision.
    if (site.mayDiverge)
      for (const [id, { token }] of site.stops)
        if (token && site.releaseOf(id) === release) site.tokens.set(id, token);
    const running = site.members.filter((id) => site.world.isUp(id) || site.stops.has(id));
    const others = running.filter((id) => !site.stops.has(id) && site.releaseOf(id) !== release);
    for (const id of [...site.stops.keys(), ...others]) {
      await this.#machines.replaceProcess(id, release);
      await site.sleep(2_000);
    }
    if (site.mayDiverge) await site.sleep(noticeMs);
    if (site.mayDiverge && isEdit && site.stops.size === 0) await this.#chooseStates(site.members);
    site.diverged.clear();
    await this.#machines.awaitReady(running.filter((id) => !site.changing.has(id)));
    await this.#operator.changeMembers();
    for (const group of site.openGroups) group.isInUse = true;
  }

  #demandWarning(cause: string): void {
    const site = this.#site;
    if (!site.world.warnings.some(({ text }) => text.includes(cause)))
      site.violate("unnamed mistake", `no warning names the ${cause} as the cause`);
  }

  /** Members that know of their difference must not go on giving different answers. */
  async #compareDiverged(): Promise<void> {
    const site = this.#site;
    await site.sleep(noticeMs);
    for (const [name, ids] of [...site.diverged]) {
      const reads = await Promise.all(
        ids.map((id) => this.#callers.read(id, site.groups.get(name)!, "ledger")),
      );
      const fees = reads.flatMap(({ value }) =>
        value ? show(value.ledger.filter(({ fee }) => fee > 0)) : [],
      );
      if (new Set(fees).size > 1)
        site.violate(
          "different answers",
          [`${ids} differ in ${name}, but go on answering:`, ...fees].join("\n"),
        );
    }
  }

  /** Chooses the state of an upgraded member that refuses calls. If only old members refuse, they give up their states. */
  async #keepNewEffect(): Promise<void> {
    const site = this.#site;
    // A member gives the missing reports some time before it refuses calls.
    await site.sleep(noticeMs);
    this.#demandWarning("version");
    await this.#chooseStates(site.members.filter((id) => site.releaseOf(id) === 2));
    for (const id of site.members)
      if (site.releaseOf(id) === 1 && site.openGroups.some(({ name }) => this.#refuses(id, name))) {
        await this.#machines.replaceProcess(id, 2, "emptied");
        await site.sleep(noticeMs);
      }
  }

  #refuses(id: NodeId, group: string): boolean {
    return this.#site.world.node(id)?.members.get(group)?.status().isDiverged === true;
  }

  /** In each group, chooses the state of the first of these members that refuses calls. */
  async #chooseStates(ids: readonly NodeId[]): Promise<void> {
    const site = this.#site;
    for (const { name } of site.openGroups) {
      const id = ids.find((one) => this.#refuses(one, name));
      if (id === undefined) continue;
      site.note(`chooses the state of ${id} for ${name}`);
      site.stage.except("chosen-state");
      await site.call(id, ({ members }) => members.get(name)!.chooseState(wait));
      await site.sleep(noticeMs);
    }
  }

  /** Members compare nothing across releases, so a life ends with one release everywhere. All members must then agree. */
  async #audit(): Promise<void> {
    const site = this.#site;
    const { target } = this.#operator;
    for (const id of site.members)
      if (site.releaseOf(id) !== target) await this.#machines.restart(id, target);
    await this.#operator.openAll();
    if (!(await this.#callers.leave(site.openGroups))) throw new Alarm();
    for (const group of site.openGroups)
      for (const id of site.members)
        await this.#machines.persist(`${group.name} fails on ${id}`, async () => {
          const { error } = await this.#callers.depositOn(id, group, this.#callers.command("deposit"));
          return error ?? (await this.#callers.read(id, group, "ranking")).error;
        });
    await site.sleep(noticeMs);
    if (site.isAlarmed) throw new Alarm();
    for (const group of site.openGroups) await this.#auditGroup(group);
    if (site.program.breaks === "query" && target === 2) this.#demandWarning("query");
  }

  async #auditGroup(group: Group): Promise<void> {
    const site = this.#site;
    const answers = new Map<NodeId, View | undefined>();
    for (const id of site.members)
      await this.#machines.persist(`${group.name} gives no answer on ${id}`, async () => {
        const { value, error } = await this.#callers.read(id, group, "ledger", true);
        answers.set(id, value);
        return error;
      });
    const [first, ...others] = answers.values();
    if (!others.every((answer) => isDeepStrictEqual(answer, first))) {
      const lines = [...answers].map(
        ([id, answer]) => `${id}: ${show({ ...answer, ledger: answer!.ledger.filter(({ fee }) => fee) })}`,
      );
      site.violate("different answers", [`the members of ${group.name} differ:`, ...lines].join("\n"));
    }
    if (site.settings.shape === "service") await this.#auditFeed(group);
  }

  /** The feed has one event for each deposit, in the ledger's order. */
  async #auditFeed({ name, books }: Group): Promise<void> {
    const site = this.#site;
    const { value, error } = await site.call(pick(site.random, site.members), async ({ calls }) => {
      const ids: number[] = [];
      for await (const { event } of calls.get(name)!.changes!(wait))
        if (ids.push(event.id) === books.order.length) break;
      return ids;
    });
    if (!isDeepStrictEqual(value, books.order))
      site.violate(
        "wrong answer",
        `the feed of ${name} gives ${error ?? value}, but the deposits are ${books.order}`,
      );
  }

  /** After the new command, the first release must stop without an answer, and the second must start again. */
  async #rollBackTooLate(): Promise<void> {
    const site = this.#site;
    const id = pick(site.random, site.members);
    await this.#machines.replaceProcess(id, 1);
    const { error } = await site.call(id, ({ members }) => members.get(mainGroup)!.barrier(wait));
    if (!error || !(await site.until(() => site.stops.has(id), 10_000)))
      site.violate("late rollback", `${id} runs the first release after a command of the second`);
    await this.#machines.restart(id, 2);
  }
}
