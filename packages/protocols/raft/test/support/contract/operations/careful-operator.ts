// The fault model: an operator who does only what the manual allows.
//
// - Removed members are emptied, and return in any role, with `voters: []` or with their original list. With `createGroups`, they
//   are destroyed instead, and the program may open its groups again in the same process.
// - A witness is added only to two or more voters.
// - One member at a time is emptied before its removal, if the other voters know its folder and form a majority. A witness may
//   then start as a full member.
// - All voters are restored from one cold backup. Learners keep the abandoned history, and all other nodes are emptied.
// - With the setting `restoresMinority`, fewer than half of the voters are restored, each from a cold backup of any age, and so
//   are learners. Removed nodes stay stopped until the restored ones have caught up. See minority-restore.ts. A sole voter's
//   folder is also moved while its learners run. No backup is older than the last emptying of its folder. These groups have
//   no witness, because a full member may then have the only copy of a write.
// - `recoverQuorum` and `beginFrom` begin a new history on one node, while the old members run behind a partition that heals.
//   They are all emptied before the new group grows.
import type { NodeId, Random } from "@coterie/host";
import type { Members } from "@coterie/log-engine";
import { pick } from "@coterie/simulation";
import { type StateMachine, stateMachine } from "@coterie/state-machine";
import { fallBehind, lasts } from "./disturbances.ts";
import { type DiskCopy, FolderCopies } from "./folder-copies.ts";
import { MinorityRestore } from "./minority-restore.ts";
import type { KnownRows } from "./rows.ts";
import { type Folder, group, type Site } from "./site.ts";

const shutDownMs = 3_000;
/** Only fills the journal. */
const ignoring: StateMachine<string, number> = stateMachine({ initial: {}, apply: () => 0 });

/** A leader without a change of members in progress. */
interface Settled {
  readonly leader: NodeId;
  readonly members: Members;
}

interface Backup {
  readonly history: KnownRows;
  readonly disks: ReadonlyMap<NodeId, DiskCopy>;
  readonly takenAt: number;
  /** The learners that have neither been emptied nor promoted since. */
  readonly learners: Set<NodeId>;
}

/** Changes the members and the folders of a site, one procedure at a time. */
export class CarefulOperator {
  readonly copies: FolderCopies = new FolderCopies();
  readonly #site: Site;
  /** The first folders, while an emptied node may still be started with their options. */
  #firstFolders: ReadonlyMap<NodeId, Folder>;
  /** The node that was last emptied with its original list. Two such nodes could begin a second group. */
  #refounder: NodeId | undefined;
  /** The index of the last configuration whose voters were all running and confirmed. */
  #wholeAt: number | undefined;
  #backup: Backup | undefined;
  #minority: MinorityRestore | undefined;
  #failuresSeen = 0;

  constructor(site: Site) {
    this.#site = site;
    this.#firstFolders = new Map(Number(site.settings.founders) > 2 ? site.folders : []);
  }

  #where(fits: (folder: Folder, id: NodeId) => boolean | undefined): NodeId[] {
    return this.#site.world.ids.filter((id) => fits(this.#site.folder(id), id));
  }

  get #leftovers(): NodeId[] {
    return this.#where(({ history }) => history !== this.#site.history);
  }

  get #lost(): NodeId[] {
    return this.#where(({ isLost }) => isLost);
  }

  /** Whether a restored minority has neither caught up nor been emptied yet. */
  get isRestoring(): boolean {
    return this.#minority !== undefined;
  }

  /** Finds the leader of the current history, and has it confirmed by a majority. */
  async settle(): Promise<Settled | undefined> {
    const site = this.#site;
    const find = (): NodeId | undefined =>
      site.leaders.find((id) => site.folder(id).history === site.history && !this.#minority?.isBehind(id));
    for (let i = 0; i < 10 && find() === undefined; i++) await site.rest(100);
    const leader = find();
    if (leader === undefined || !(await site.ask(leader, (member, wait) => member.barrier(wait), 500)))
      return;
    const { role, members, commitIndex } = site.member(leader)?.inspect() ?? {};
    if (role !== "leader" || members!.isJoint || members!.index > commitIndex!) return;
    const diverged = this.#minority?.outcome(leader);
    if (diverged) return (await this.#endRestore(this.#minority!, diverged)) ? this.settle() : undefined;
    for (const id of this.#lost) site.folder(id).isLost = members!.all.includes(id);
    if (this.#isWhole(members!)) this.#wholeAt = members!.index;
    return { leader, members: members! };
  }

  #isWhole(members: Members): boolean {
    const site = this.#site;
    return members.voters.every(
      (id) =>
        site.hasStored(id, members) && !site.member(id)!.inspect().isUnconfirmed && !site.folder(id).isLost,
    );
  }

  /** The members may change once all founders have begun, no node of an earlier history is left, and no restore is under way. */
  async ready(): Promise<Settled | undefined> {
    const settled = this.#leftovers.length === 0 ? await this.settle() : undefined;
    return this.#wholeAt === undefined || this.isRestoring ? undefined : settled;
  }

  async change(leader: NodeId, call: ChangeCall, id: NodeId): Promise<boolean> {
    this.#site.note(leader, `${call}(${id})`);
    if (call === "addVoter") this.#backup?.learners.delete(id);
    return this.#site.ask(leader, (member, wait) =>
      call === "remove" ? member.remove(id, wait) : member[call](id, undefined, wait),
    );
  }

  /** Adds a node in any role that its options allow, or promotes a learner. */
  async add(random: Random): Promise<void> {
    const site = this.#site;
    const settled = await this.ready();
    if (settled === undefined) return;
    const { leader, members } = settled;
    if (this.#lost.length > 0) return this.mend(settled, random);
    const hasWitness = members.all.some((id) => members.isWitness(id));
    const fits = ({ witness, mayStopWith }: Folder, id: NodeId): boolean =>
      site.world.isUp(id) &&
      !members.isVoter(id) &&
      !(witness === id && (hasWitness || members.voters.length === 1)) &&
      mayStopWith !== "DivergedError";
    const id = site.choose(random, this.#where(fits));
    if (id === undefined) return;
    const { witness } = site.folder(id);
    // In a small group, each vote matters most.
    if (members.voters.length > 2 && members.all.includes(id) && random.float() < 0.7) return;
    const asLearner = !members.all.includes(id) && random.float() < Number(site.settings.learnerShare);
    await this.change(leader, witness === id ? "addWitness" : asLearner ? "addLearner" : "addVoter", id);
  }

  /** Removes or readmits a member whose folder was replaced. */
  async mend({ leader, members }: Settled, random: Random): Promise<void> {
    const site = this.#site;
    const id = site.choose(random, this.#lost);
    if (id === undefined) return;
    const folder = site.folder(id);
    const mayReturn = members.isVoter(id) && !members.isWitness(id) && folder.mayStopWith === undefined;
    const call = mayReturn && random.float() < 0.5 ? "addVoter" : "remove";
    if (await this.change(leader, call, id)) folder.isLost = false;
  }

  /** Removes a member, or replaces it with another node. Its folder is often emptied next. */
  async remove(random: Random): Promise<void> {
    const site = this.#site;
    const settled = await this.ready();
    if (settled === undefined) return;
    const { leader, members } = settled;
    if (this.#lost.length > 0) return this.mend(settled, random);
    const spares = this.#where(
      ({ witness, mayStopWith }, id) =>
        site.world.isUp(id) && !members.all.includes(id) && witness !== id && mayStopWith === undefined,
    );
    const id = site.choose(random, members.all)!;
    // A voter that misses the change keeps the earlier members in its folder.
    const others = members.voters.filter((voter) => voter !== id && voter !== leader);
    if (others.length > 0 && members.voters.every((voter) => site.world.isUp(voter)) && random.float() < 0.5)
      site.world.crash(pick(random, others));
    if (spares.length > 0 && members.isVoter(id) && random.float() < 0.6) {
      const joining = pick(random, spares);
      site.note(leader, `replace(${id}, ${joining})`);
      this.#backup?.learners.delete(joining);
      await site.ask(leader, (member, wait) => member.replace(id, joining, undefined, wait));
    } else await this.change(leader, "remove", id);
    if (random.float() < 0.8) await this.empty(random, id);
  }

  /** Empties a node's folder, and starts the node again. */
  async empty(random: Random, chosen?: NodeId): Promise<void> {
    const site = this.#site;
    const settled = await this.ready();
    if (settled === undefined) return;
    const { leader, members } = settled;
    const hasWitness = members.voters.some((id) => members.isWitness(id));
    const mayLoseVoter =
      this.#wholeAt === members.index && members.voters.length > 2 && this.#lost.length === 0;
    // With a witness, a full member may have the only copy of a write.
    const mayEmpty = (id: NodeId): boolean =>
      id !== leader && (!members.isVoter(id) || (mayLoseVoter && (!hasWitness || members.isWitness(id))));
    const among = random.float() < 0.7 ? members.all : site.world.ids;
    const id = chosen ?? site.choose(random, among.filter(mayEmpty));
    if (id === undefined || !mayEmpty(id)) return;
    const isLost = members.all.includes(id);
    const first = this.#firstFolders.get(id);
    const fitsRole = !isLost || (first?.witness === id) === members.isWitness(id);
    const mayRefound = first?.voters.includes(id) && fitsRole && (this.#refounder ?? id) === id;
    let folder: Folder = { history: site.history, voters: [], isLost };
    if (this.#refounder === id) this.#refounder = undefined;
    if (mayRefound && random.float() < (isLost ? 0.2 : 0.7)) {
      this.#refounder = id;
      folder = { ...folder, voters: first!.voters, witness: first!.witness };
    } else if (random.float() < 0.25 && !site.settings.restoresMinority && (!isLost || members.isWitness(id)))
      folder = { ...folder, witness: id };
    else if (members.isWitness(id)) folder.mayStopWith = "GroupStateError";
    // The manual allows `destroy` only after the removal.
    if (site.world.node(id)?.groups && !isLost) await this.#destroy(id, folder, random);
    else this.#wipe(id, folder);
  }

  #wipe(id: NodeId, folder: Folder): void {
    const { world, stage, folders } = this.#site;
    stage.count("wipe");
    this.#site.note(id, `starts empty with voters [${folder.voters}], witness ${folder.witness}`);
    this.#backup?.learners.delete(id);
    // The simulator counts a node's starts since its last wipe, and could not show that an older backup is a copy.
    if (this.#backup?.disks.has(id)) this.#backup = undefined;
    this.copies.discard((copy) => copy.id === id);
    world.crash(id, "process");
    world.wipe(id);
    folders.set(id, folder);
    world.start(id);
  }

  /** Destroys a member. Another group may then write for a while, and the program may open its groups again. */
  async #destroy(id: NodeId, folder: Folder, random: Random): Promise<void> {
    const site = this.#site;
    const [writes, reopens] = [random.float() < 0.7, random.float() < 0.7];
    site.stage.count("destroy");
    site.note(id, `destroy(), then voters [${folder.voters}], witness ${folder.witness}`);
    this.#backup?.learners.delete(id);
    this.copies.discard((copy) => copy.id === id);
    const isDone = await site.ask(id, async (_member, _wait, node) => {
      node.member = undefined;
      await node.groups!.destroy(group);
      site.folders.set(id, folder);
      if (writes) {
        const options = { voters: [id], stateMachine: ignoring, snapshotEntries: 10, trailingEntries: 0 };
        const other = await node.groups!.open(`other-${id}`, options);
        for (let round = 0; round < 15; round++)
          await Promise.all(Array.from({ length: 10 }, () => other.propose("-".repeat(900))));
        await node.groups!.close(`other-${id}`);
      }
      if (reopens) {
        await node.groups!.close();
        await site.openGroups(node);
      }
      await site.open(node);
    });
    if (!isDone) this.#wipe(id, folder);
  }

  /** Stops all voters, copies their folders, and starts them again. */
  async backUp(): Promise<void> {
    const site = this.#site;
    const { world } = site;
    const { members } = (await this.ready()) ?? {};
    // The group can stay without a leader if a witness's copy is ahead.
    if (members === undefined || !this.#isWhole(members) || members.all.some((id) => members.isWitness(id)))
      return;
    site.stage.count("backup");
    for (const id of members.voters) world.crash(id, "process");
    this.#backup = {
      history: site.history.fork(site.history.length),
      disks: new Map(members.voters.map((id) => [id, world.backUp(id)])),
      takenAt: world.now,
      learners: new Set(members.learners.filter((id) => !site.folder(id).isLost)),
    };
    for (const [id, disk] of this.#backup.disks) this.copies.add({ id, disk, members, takenAt: world.now });
    for (const id of members.voters) world.start(id);
  }

  async restoreMinority(random: Random): Promise<void> {
    const site = this.#site;
    const { members } = (await this.ready()) ?? {};
    if (members === undefined || this.#lost.length > 0) return;
    if (!(await site.world.until(() => this.#isWhole(members), 1_000))) return;
    const copies = this.copies.drawMinority(random, members);
    if (copies.length === 0) return;
    this.#minority = new MinorityRestore(site, copies, members);
    await this.#minority.begin(random);
  }

  /** Ends the restore of a minority, and empties the nodes that have continued from a copy. */
  async #endRestore(minority: MinorityRestore, diverged: readonly NodeId[]): Promise<boolean> {
    if (!(await minority.isStored(diverged))) return false;
    await this.#shutDown(diverged);
    this.judgeStops();
    for (const id of diverged) this.#wipe(id, { history: this.#site.history, voters: [], isLost: true });
    minority.end();
    this.#minority = undefined;
    return true;
  }

  /** Stops nodes until their last messages have arrived. An emptied node would join the history of such a message. */
  async #shutDown(ids: readonly NodeId[]): Promise<void> {
    const { world } = this.#site;
    const isAnyUp = (): boolean => ids.some((id) => world.isUp(id));
    do for (const id of ids) world.crash(id, "process");
    while (ids.length > 0 && (await world.until(isAnyUp, shutDownMs)));
  }

  async restore(random: Random): Promise<void> {
    const site = this.#site;
    const { world, folders } = site;
    if (this.#backup === undefined || this.isRestoring) return;
    const { disks, learners, takenAt, history: backedUp } = this.#backup;
    this.copies.discard((copy) => copy.takenAt > takenAt);
    site.stage.count("restore");
    await this.#shutDown(world.ids);
    const history = this.#begin(backedUp.fork(backedUp.length));
    for (const id of world.ids) {
      if (disks.has(id)) world.restore(id, disks.get(id)!);
      const isKept = learners.has(id) && { mayStopWith: "DivergedError" };
      if (disks.has(id) || isKept) folders.set(id, { history, voters: [], ...isKept });
      else this.#wipe(id, { history, voters: [], isLost: true });
      lasts(site, pick(random, disks.has(id) ? [0, 0, 500] : [0, 3_000]), () => world.start(id));
    }
  }

  #begin(history: KnownRows): KnownRows {
    this.#site.history = history;
    this.#firstFolders = new Map();
    this.#wholeAt = undefined;
    return history;
  }

  /** Gives up all nodes but one, which goes on alone with `folder`. The others are only cut off. */
  #abandonOthers(id: NodeId, folder: Folder, random: Random): void {
    const site = this.#site;
    const { world } = site;
    this.#begin(folder.history);
    this.#backup = undefined;
    site.folders.set(id, folder);
    const others = world.ids.filter((other) => other !== id);
    lasts(site, random.between(300, 2_000), world.partition([id], others));
    world.start(id);
  }

  async recoverQuorum(random: Random): Promise<void> {
    const site = this.#site;
    if (site.settings.sharesHost || this.#leftovers.length > 0) return;
    if (site.settings.fallBehind && random.float() < 0.7) await fallBehind(site, random);
    const survivors = this.#where(({ isLost, mayStopWith, witness }, id) => {
      const is = site.member(id)?.inspect();
      if (is === undefined || isLost || mayStopWith || witness === id) return false;
      const isStored = is.stableIndex >= Math.max(1, is.members.index);
      return isStored && is.members.all.includes(id) && !is.members.isWitness(id);
    });
    const id = site.choose(random, survivors);
    if (id === undefined) return;
    site.stage.count("recoverQuorum");
    site.note(id, "recoverQuorum");
    site.world.crash(id, "process");
    const prepare: Folder["prepare"] = ({ disk }) =>
      site.operated.recoverQuorum(disk, { group, id, acceptLoss: true });
    this.#abandonOthers(id, { history: site.history.fork(0), voters: [], prepare }, random);
    await site.rest(pick(random, [0, 8_000, 8_000]));
  }

  async beginFrom(random: Random): Promise<void> {
    const site = this.#site;
    const settled = site.settings.sharesHost ? undefined : await this.ready();
    if (settled === undefined) return;
    const history = site.history.fork(site.history.length);
    const chunks: Uint8Array[] = [];
    const isExported = await site.ask(settled.leader, async (member, wait) => {
      for await (const chunk of member.exportSnapshot(wait)) chunks.push(new Uint8Array(chunk));
    });
    if (!isExported) return;
    const id = site.choose(random)!;
    site.stage.count("beginFrom");
    site.note(id, "beginFrom");
    async function* exported(): AsyncIterable<Uint8Array> {
      yield* chunks;
    }
    const prepare: Folder["prepare"] = (host) => site.operated.beginFrom(host, group, exported());
    // A sole voter stops when it hears the leader of another group, and keeps its folder.
    const folder: Folder = { history, voters: [id], prepare, mayStopWith: "FirstMembersError" };
    this.#wipe(id, folder);
    this.#abandonOthers(id, folder, random);
    // After a crash in the middle, the operator begins again with an empty folder.
    while (folder.prepare !== undefined && !site.stage.stop()) {
      if (!site.world.isUp(id)) this.#wipe(id, folder);
      await site.world.until(() => folder.prepare === undefined || !site.world.isUp(id), 1_000);
    }
  }

  /** Empties all nodes of earlier histories. */
  async retire(): Promise<void> {
    const { history } = this.#site;
    await this.#shutDown(this.#leftovers);
    for (const id of this.#leftovers) this.#wipe(id, { history, voters: [] });
  }

  /** Judges the stops since the last call. A restarted node may have repeated its error before the operator could empty it. */
  judgeStops(): void {
    const { world, stage } = this.#site;
    const judged = new Set<string>();
    for (const { node, how, error } of world.failures.slice(this.#failuresSeen)) {
      const stop = `${node} ${(error as Error).name}`;
      if (judged.has(stop)) continue;
      judged.add(stop);
      if (node === undefined || !this.#onStopped(node, error as Error))
        stage.violate("node failed", `${node} ${how}: ${error}`);
    }
    this.#failuresSeen = world.failures.length;
  }

  /** Follows the advice of an error that the manual allows. Returns false for any other error. */
  #onStopped(id: NodeId, error: Error): boolean {
    const { name } = error;
    const { history, mayStopWith } = this.#site.folder(id);
    if (history !== this.#site.history) return name === "FirstMembersError";
    if (name !== mayStopWith) return this.#minority?.onStopped(id, error) ?? false;
    if (name !== "FirstMembersError")
      this.#wipe(id, { history, voters: [], isLost: true, mayStopWith: undefined });
    return true;
  }
}

type ChangeCall = "addVoter" | "addLearner" | "addWitness" | "remove";
