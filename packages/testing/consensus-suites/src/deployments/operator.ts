import type { NodeId } from "@coterie/ports";
import { pick, type Release, shuffle } from "@coterie/simulation";
import type { BankMember } from "./bank.ts";
import { type Callers, wait } from "./callers.ts";
import { Alarm, type Folder, type Machines } from "./machines.ts";
import { type Group, mainGroup, type Site, spares } from "./site.ts";

/** Members notice a difference, and store the hash of their state, within this time. */
export const noticeMs = 6_000;
/** It stands for a day: it is longer than every timer of an idle member. */
const idleMs = 40_000;
/** A restart leaves a group without a leader for at most this time. */
const leaderlessMs = 5_000;

export const stepNames = [
  "restart",
  "restartAll",
  "replace",
  "move",
  "snapshot",
  "add",
  "remove",
  "exchange",
  "found",
  "closeOrOpen",
  "reset",
  "idle",
] as const;

export type StepName = (typeof stepNames)[number] | "deploy" | "useNextCommand";

/** The steps of an ordinary life. Each begins and ends with all nodes ready, or throws `Alarm`. */
export class Operator implements Record<StepName, () => Promise<void>> {
  /** The release that is being rolled out. A new machine gets it too. */
  target: Release = 1;
  /** Whether the second release has done harm, so that it is not deployed again. */
  isWithdrawn = false;
  readonly #site: Site;
  readonly #callers: Callers;
  readonly #machines: Machines;
  readonly #spares = [...spares];
  readonly #changes: (() => Promise<void>)[] = [];

  constructor(site: Site, callers: Callers, machines: Machines) {
    this.#site = site;
    this.#callers = callers;
    this.#machines = machines;
  }

  /** Begins, continues or rolls back a rollout, on some nodes or on all. */
  async deploy(): Promise<void> {
    const site = this.#site;
    const { random } = site;
    if (site.upgraded.size === 0 && site.program.breaks === "apply") await this.#endRareDeposits();
    const isOver = site.members.every((id) => site.releaseOf(id) === this.target);
    if (isOver || random.float() < 0.25) this.target = this.target === 1 ? 2 : 1;
    if (this.isWithdrawn) this.target = 1;
    if (site.nextCommand !== "unused") this.target = 2;
    const behind = shuffle(random, site.members).filter((id) => site.releaseOf(id) !== this.target);
    const ids = behind.slice(0, pick(random, [1, 2, 9, 9]));
    const how = pick(random, ["kept", "kept", "kept", "emptied", "together"] as const);
    if (how !== "together") return this.#restartEach(ids, how, this.target);
    await this.#machines.restartTogether(ids, () => this.target);
    await this.#machines.awaitReady(ids);
  }

  /** Proposes the second release's command, also in the middle of a rollout. */
  async useNextCommand(): Promise<void> {
    const site = this.#site;
    const ids = site.members.filter((id) => site.releaseOf(id) === 2);
    if (!site.program.hasCommand || ids.length === 0) return;
    const id = pick(site.random, ids);
    const isMixed = ids.length < site.members.length;
    const isUnguarded = site.program.breaks === "version";
    const group = pick(site.random, site.openGroups);
    site.note(`proposes the new command to ${group.name} on ${id}`);
    this.target = 2;
    site.mayDiverge ||= isMixed && isUnguarded;
    await this.#machines.persist("the new command fails", async () => {
      const command = this.#callers.command("next");
      const before = site.nextCommand;
      if (before === "unused") site.nextCommand = "perhaps used";
      const { error } = await this.#callers.propose(id, group, command);
      if (error?.name === "MembersBehindError") site.nextCommand = before;
      if (error) return !isMixed && error;
      group.books.mark(command.id, site.world.now);
      if (group.name === mainGroup) site.nextCommand = "used";
      if (!isUnguarded && !site.members.every((one) => site.upgraded.has(one)))
        site.violate("early command", "a new command was applied, although a member was never upgraded");
      return undefined;
    });
    if (!isMixed) return;
    await site.sleep(noticeMs);
    if (isUnguarded || site.isAlarmed) throw new Alarm();
  }

  restart(): Promise<void> {
    return this.#restartEach(this.#some(), "kept");
  }

  async restartAll(): Promise<void> {
    const site = this.#site;
    await this.#machines.restartTogether(site.members, (id) => site.releaseOf(id));
    await this.#machines.awaitReady(site.members);
  }

  replace(): Promise<void> {
    return this.#restartEach(this.#some(), "emptied");
  }

  move(): Promise<void> {
    return this.#restartEach(this.#some(), pick(this.#site.random, ["moved", "copied twice"] as const));
  }

  async snapshot(): Promise<void> {
    const id = pick(this.#site.random, this.#site.members);
    await this.#onGroups(id, `takes snapshots on ${id}`, (member) => member.takeSnapshot(wait));
  }

  async add(): Promise<void> {
    const site = this.#site;
    if (site.members.length > 3 || this.#spares.length === 0) return;
    await this.openAll();
    await this.#planJoin(pick(site.random, site.members));
    await this.changeMembers();
  }

  async remove(): Promise<void> {
    const site = this.#site;
    if (site.members.length === 1) return;
    await this.openAll();
    const [leaving, other] = shuffle(site.random, site.members) as [NodeId, NodeId];
    this.#planLeave(leaving, other);
    await this.changeMembers();
  }

  /** Stops a machine for good, and puts one with a new id in its place. */
  async exchange(): Promise<void> {
    const site = this.#site;
    if (site.members.length < 3 || this.#spares.length === 0) return;
    await this.openAll();
    const [leaving, other] = shuffle(site.random, site.members) as [NodeId, NodeId];
    await this.#machines.stop(leaving);
    await this.#planJoin(other);
    this.#planLeave(leaving, other);
    await this.changeMembers();
  }

  /** The program opens one more group. */
  async found(): Promise<void> {
    const site = this.#site;
    if (site.groups.size < 3) await this.#open(site.define(`group-${site.groups.size}`));
  }

  async closeOrOpen(): Promise<void> {
    const site = this.#site;
    const group = await this.#sideGroup();
    if (!group.isOpen) return this.#reopen(group);
    await this.#vacate([group]);
    await this.#machines.awaitReady(site.members, [group]);
    site.note(`closes ${group.name}`);
    group.isOpen = false;
    await this.#onAll(this.#gapMs(), (id) => site.call(id, (node) => node.close(group.name)));
    // Most groups stay closed for longer than their machines last.
    if (site.random.float() < 0.5) await pick(site.random, [this.replace, this.move]).call(this);
  }

  /** Each host destroys a group, and opens its name again. */
  async reset(): Promise<void> {
    const group = await this.#sideGroup();
    // Only a host with many groups can destroy one that is closed.
    if (!group.isOpen && this.#site.settings.shape !== "groups") await this.#reopen(group);
    await this.#vacate([group]);
    await this.#destroyAndOpen(group.name);
  }

  /** Nothing happens for a long time, and then nodes restart. A deadline in log time must pass all the same. */
  async idle(): Promise<void> {
    const site = this.#site;
    const groups = site.openGroups;
    const group = pick(site.random, groups);
    await this.#vacate(groups);
    const beganAt = await this.#logTime(group);
    site.note("leaves the cluster idle");
    await site.sleep(idleMs);
    // Only a member that keeps running can know how long the group has had a leader.
    const ids = site.members.length > 1 ? this.#some() : [];
    for (const id of ids) {
      await this.#machines.restart(id, site.releaseOf(id));
      // A killed member learns it again from a heartbeat, which may come after its first read.
      await site.sleep(200);
    }
    const spanMs = (await this.#logTime(group)) - beganAt;
    if (spanMs < idleMs - leaderlessMs)
      site.violate(
        "lost time",
        `the log time of ${group.name} has advanced by ${spanMs} ms in ${idleMs} ms with a leader`,
      );
  }

  async openAll(): Promise<void> {
    for (const group of this.#site.groups.values()) if (!group.isOpen) await this.#reopen(group);
  }

  /** One member, or all in any order. */
  #some(): NodeId[] {
    const { random, members } = this.#site;
    return shuffle(random, members).slice(0, pick(random, [1, members.length]));
  }

  #gapMs(): number {
    return pick(this.#site.random, [0, 5, 100, 1_500]);
  }

  async #restartEach(ids: readonly NodeId[], folder: Folder, release?: Release): Promise<void> {
    const site = this.#site;
    for (const id of ids) {
      await this.#machines.restart(id, release ?? site.releaseOf(id), folder);
      await site.sleep(pick(site.random, [0, 500, 3_000]));
      if (site.isAlarmed) throw new Alarm();
    }
  }

  /** Afterwards, a mistaken `apply` meets its command only in a replay, unless the world goes on with it. */
  async #endRareDeposits(): Promise<void> {
    const site = this.#site;
    this.#callers.usesRareAccount = false;
    await this.#vacate(site.openGroups);
    await site.sleep(noticeMs);
    for (const group of site.openGroups) group.isInUse = true;
    this.#callers.usesRareAccount = site.settings.keepsRareDeposits === true;
  }

  async #vacate(groups: readonly Group[]): Promise<void> {
    if (!(await this.#callers.leave(groups))) throw new Alarm();
  }

  async #logTime(group: Group): Promise<number> {
    const id = pick(this.#site.random, this.#site.members);
    let time = 0;
    await this.#machines.persist(`${group.name} takes no deposit on ${id}`, async () => {
      const { error } = await this.#callers.depositOn(id, group, this.#callers.command("deposit"));
      const read = error ? { error } : await this.#callers.read(id, group, "ledger");
      time = Math.max(...(read.value?.ledger.map((entry) => entry.time) ?? []));
      return read.error;
    });
    return time;
  }

  async #onGroups(id: NodeId, what: string, act: (member: BankMember) => Promise<unknown>): Promise<void> {
    const site = this.#site;
    site.note(what);
    for (const { name } of site.openGroups)
      await this.#machines.persist(
        `the operator ${what} in vain, in ${name}`,
        async () => (await site.call(id, ({ members }) => act(members.get(name)!))).error,
      );
  }

  /** The order reaches one member after the other, without waiting for the last. */
  async #onAll(gapMs: number, act: (id: NodeId) => Promise<unknown>): Promise<void> {
    const site = this.#site;
    await Promise.all(
      shuffle(site.random, site.members).map((id, i) => site.sleep(i * gapMs).then(() => act(id))),
    );
  }

  /** Makes the planned changes of members. After an alarm, it continues with the one that was interrupted. */
  async changeMembers(): Promise<void> {
    while (this.#changes.length > 0) {
      await this.#changes[0]!();
      this.#changes.shift();
    }
  }

  async #planJoin(through: NodeId): Promise<void> {
    const id = this.#spares.shift()!;
    this.#site.members.push(id);
    this.#site.changing.add(id);
    await this.#machines.start(id, this.target);
    this.#changes.push(async () => {
      await this.#onGroups(through, `adds ${id}`, (member) => member.addVoter(id, undefined, wait));
      this.#site.changing.delete(id);
      await this.#machines.awaitReady([id]);
    });
  }

  #planLeave(id: NodeId, through: NodeId): void {
    const site = this.#site;
    site.serving.delete(id);
    site.changing.add(id);
    this.#changes.push(async () => {
      await this.#onGroups(through, `removes ${id}`, (member) => member.removeVoter(id, wait));
      if (site.world.isUp(id)) await this.#machines.stop(id);
      site.members.splice(site.members.indexOf(id), 1);
      site.removed.push(id);
    });
  }

  async #sideGroup(): Promise<Group> {
    const site = this.#site;
    if (site.groups.size === 1) await this.found();
    return pick(site.random, [...site.groups.values()].slice(1));
  }

  async #openMembers(group: Group): Promise<void> {
    const site = this.#site;
    site.note(`opens ${group.name}`);
    group.isOpen = true;
    await this.#onAll(this.#gapMs(), (id) => site.call(id, (node) => node.open(group.name, group.founders)));
  }

  async #open(group: Group): Promise<void> {
    await this.#openMembers(group);
    await this.#machines.awaitReady(this.#site.members, [group]);
    await this.#logTime(group);
  }

  /** If half of its folders were emptied or moved in the meantime, the group may wait. It must not answer without its data. */
  async #reopen(group: Group): Promise<void> {
    const site = this.#site;
    const mayWait = 2 * group.displaced.size >= site.members.length;
    group.displaced.clear();
    if (!mayWait) return this.#open(group);
    await this.#openMembers(group);
    await site.sleep(noticeMs);
    const reads = await Promise.all(site.members.map((id) => this.#callers.read(id, group, "ledger")));
    if (reads.some(({ error }) => error)) site.stage.except("closed-group-waits");
    await this.#destroyAndOpen(group.name);
  }

  async #destroyAndOpen(name: string): Promise<void> {
    const site = this.#site;
    const [gapMs, pauseMs] = [this.#gapMs(), pick(site.random, [0, 0, 300, 8_000])];
    site.note(`destroys ${name} on hosts ${gapMs} ms apart, and each opens it ${pauseMs} ms later`);
    const group = site.define(name);
    await this.#onAll(gapMs, async (id) => {
      const { error } = await site.call(id, (node) => node.destroy(name));
      site.violate("refused", error && `${id} cannot destroy ${name}: ${error}`);
      await site.sleep(pauseMs);
      await site.call(id, (node) => node.open(name, group.founders));
    });
    await this.#machines.awaitReady(site.members, [group]);
    await this.#logTime(group);
  }
}
