import { sleep } from "@coterie/node-kit";
import type { ClusterRecord } from "../../core/record.ts";
import { ClusterBackupError } from "../../errors.ts";
import { addFence, hasFence, isOf1x } from "../../legacy/backup-fence.ts";
import type { Archive } from "../format/archive.ts";
import { type Branch, openBranches, openRecent, routesTo } from "../format/branches.ts";
import { type BranchStart, heirName, type Link } from "../format/layout.ts";
import { isDamage } from "../format/objects.ts";
import { timeText } from "../format/times.ts";
import { lineOf } from "../retention/ancestors.ts";
import type { UploaderParts, Writer } from "../upload/uploader-parts.ts";
import { answerMs, defaultBranch, isOwn, lookEveryMs, placeOf, roleIn } from "./policy.ts";
import { ask, awaitAnswer } from "./takeover.ts";

/** How a cluster begins a branch. */
export interface Fork extends Pick<BranchStart, "parent" | "replaces"> {
  readonly cause: "restored" | "moved" | "recovered" | "returned";
  /** The parent's segment that the cluster's logs should continue. */
  readonly link: Link | undefined;
  readonly generation: number;
  /** The time of the replaced branch's last segment. */
  readonly time: number | undefined;
}

interface Beginning {
  readonly id: number;
  readonly isCopy: boolean;
}

/** Where a cluster writes. Without `own` and `fork`, its branch has no intact segment. */
export interface Standing {
  readonly own?: Branch;
  readonly fork?: Fork;
  /** Whether a base of an earlier branch leads there. */
  readonly isCovered: boolean;
}

/** The backup has writes of this cluster that its folders lack. */
export class BehindError extends ClusterBackupError {}

/** Another cluster has become the backup's writer. */
export class ReplacedError extends BehindError {}

/** A branch that a header names as its `rival` settles at this age. A cluster that still runs has dropped that name by then. */
const rivalSettlesMs = 86_400_000;

const advice =
  "This folder may have writes that the backup lacks. To keep them, give the cluster another COTERIE_BACKUP_URL. To continue with the backup's data instead, move the folders aside and restore it.";

const isUnchanged = ({ head, last }: Branch): boolean =>
  head?.number === last && head.header.isUnchanged === true;

/** The lowest segment of the branch `id` that a branch without a base continues. Those that ended before `since` do not count. */
function neededIn(branches: readonly Branch[], id: number, since: number): number {
  const needy = new Set<number>();
  let lowest = Number.POSITIVE_INFINITY;
  for (const child of branches.toReversed()) {
    const { run, time = 0 } = child.head?.header ?? {};
    if (!run?.parent || child.bases.length > 0 || (time < since && !needy.has(child.id))) continue;
    needy.add(run.parent.branch);
    if (run.parent.branch === id) lowest = Math.min(lowest, run.parent.number);
  }
  return lowest;
}

/** Finds a cluster's branch of the backup, and watches the other branches. */
export class Ownership {
  readonly #parts: UploaderParts;
  readonly #writer: Writer;
  readonly #root: Archive;
  readonly #signal: AbortSignal;
  #branches: readonly Branch[] = [];
  /** The branch to which this uploader has written. */
  #knownId: number | undefined;
  #newestClaim = 1;
  #lookAt = 0;
  /** A segment tells the author of a claim that this cluster still runs. */
  owesAnswer = false;
  #isSurveyDue = false;
  /** Whether this cluster goes on although another one has become the backup's writer. */
  #hasSuccessor = false;
  /** The successor's end at which it has left a claim unanswered. */
  #silent: Pick<Branch, "id" | "last"> | undefined;
  /** This cluster's branch, if it is the backup's writer. */
  written: Branch | undefined;
  problem: string | undefined;

  constructor(parts: UploaderParts, writer: Writer, root: Archive, signal: AbortSignal) {
    this.#signal = signal;
    this.#parts = parts;
    this.#writer = writer;
    this.#root = root;
  }

  behind(time: number): Error {
    return new BehindError(
      `This folder is behind its backup: ${this.#root.url} has writes until ${timeText(time)} that it lacks. ${advice}`,
    );
  }

  #replaced(): Error {
    return new ReplacedError(
      `Another instance of this cluster has continued the backup at ${this.#root.url}, so this one stops. ${advice}`,
    );
  }

  /** Reads the ends of the newest branches. `known` is the last segment that the caller has seen in the branch `id`. */
  async survey(id: number, known: Link | undefined): Promise<void> {
    const newest = await this.#root.newestClaim();
    const heads = new Map(this.#branches.map((branch) => [branch.id, branch.head]));
    this.#branches = await openRecent(this.#root, known ? heads.set(id, known) : heads, known && id);
    this.#knownId = known && id;
    this.owesAnswer ||= newest > this.#newestClaim;
    this.#newestClaim = newest;
    [this.#isSurveyDue, this.#hasSuccessor, this.written] = [false, false, undefined];
  }

  /** `record` must be read after the survey. Throws `ClusterBackupError` if this cluster may not write. */
  async standing(record: ClusterRecord, marks: readonly string[]): Promise<Standing> {
    const after = record.backup?.restoredAfter;
    // A restored cluster has no branch before its parent.
    const isRecent = this.#branches.some(
      ({ id, head }) =>
        id === (after && "parent" in after ? after.parent.branch : 1) ||
        (head && roleIn(head.header, record, marks) !== "stranger"),
    );
    if (!isRecent && this.#branches.length > 0)
      this.#branches = await openBranches(this.#root, { opened: this.#branches });
    const branches = this.#branches;
    if (this.#knownId !== undefined && !branches.some(({ id, head }) => id === this.#knownId && head))
      return { isCovered: false };
    for (const branch of branches.toReversed()) {
      // A base still says whose branch has lost all its segments.
      const author =
        branch.head?.header ?? (branch.bases[0] && (await branch.base(branch.bases.at(-1)!))?.author);
      const role = author ? roleIn(author, record, marks) : "stranger";
      if ((role === "owner" || role === "moved") && this.#isReplaced(branch)) {
        const heirs = branches.filter(({ id, head }) => id > branch.id && !head?.header.branch?.isCopy);
        const heir = heirs.at(-1);
        if (heir && branch.head && heirs.every((one) => one.isClosed && isUnchanged(one)))
          return this.#fork("returned", branch, placeOf(branch.id, branch.head), {
            branch: heir.id,
            number: heir.last,
          });
        if (!(await this.#outlasts(branch, heirs))) throw this.#replaced();
        await this.#root.noteSurvivor(branch.id);
        this.#hasSuccessor = true;
      }
      if (role === "owner") {
        this.#judge(branch);
        return {
          own: branch,
          isCovered: branch.bases.length === 0 && (await this.#reaches(branch, branch.head)),
        };
      }
      if (role !== "stranger" && branch.head) return this.#forkAtEnd(role, branch);
    }
    const kin = branches.findLast(({ head }) =>
      head?.header.marks.some((mark) => record.backup?.marks?.includes(mark)),
    );
    if (kin && record.backup?.url === this.#root.url) {
      const { idsFrom = 0, time } = kin.head!.header;
      const { to = 0, history } = record.jump ?? {};
      if (to > idsFrom && history === undefined) return this.#forkAtEnd("recovered", kin);
      throw this.behind(time);
    }
    if (branches.length === 0) return { isCovered: false };
    if (after) {
      const { parent, replaces } =
        "run" in after ? { parent: { ...after, branch: 1 }, replaces: { ...after, branch: 1 } } : after;
      const branch = branches.find(({ id }) => id === parent.branch);
      const link = (await branch?.linkUpTo(parent.number)) ?? branch?.head;
      if (link?.header.run.id === parent.run)
        return this.#fork("restored", branch!, parent, replaces, !("run" in after));
    }
    const [damage] = branches.findLast(({ head }) => !head)?.damage.values() ?? [];
    if (damage) throw damage;
    // Two new instances have found the bucket empty.
    if (this.#parts.isAuto && Object.keys(record.services).length === 0) throw this.#replaced();
    throw new ClusterBackupError(
      `${this.#root.url} has the backup of another cluster, or of a copy of this one. To keep this cluster's data, give it another URL. To continue with that backup's data instead, restore it.`,
    );
  }

  #forkAtEnd(cause: Fork["cause"], branch: Branch): Promise<Standing> {
    return this.#fork(cause, branch, placeOf(branch.id, branch.head!), {
      branch: branch.id,
      number: branch.last,
    });
  }

  async #fork(
    cause: Fork["cause"],
    branch: Branch,
    parent: Fork["parent"],
    replaces: Fork["replaces"],
    mayLink = true,
  ): Promise<Standing> {
    const found = await branch.linkUpTo(parent.number);
    const link = mayLink && found?.number === parent.number ? found : undefined;
    const { header } = this.#branches.find(({ id }) => id === replaces.branch)?.head ?? branch.head!;
    const generation = header.run.generation + Number(cause === "restored");
    return {
      fork: { cause, parent, replaces, link, generation, time: header.time },
      isCovered: await this.#reaches(branch, link),
    };
  }

  async #reaches(branch: Branch, link: Link | undefined): Promise<boolean> {
    if (link) for await (const _ of routesTo(this.#branches, { ...link, branch })) return true;
    return false;
  }

  #isReplaced(own: Branch): boolean {
    return this.#branches.some(({ id, head }) => {
      const start = head?.header.branch;
      if (!start || id <= own.id || head.header.cluster !== this.#parts.cluster) return false;
      const isHeir = start.replaces.branch === own.id;
      // An heir without `isCopy` has let its parent go on, and an upgrade must not stop that.
      const hasGoneOn = own.last > start.replaces.number && !own.head?.header.rival;
      if (isHeir && hasGoneOn && start.isCopy === undefined) return false;
      if (start.isSettled) return isHeir || own.head?.header.branch?.isSettled;
      // A branch that is not settled has begun before a running writer could answer.
      return isHeir && this.#knownId === undefined && start.replaces.number >= own.last;
    });
  }

  get #hasSeveralVoters(): boolean {
    return this.#parts.record.status().voters.length > 1;
  }

  /** Whether a replaced cluster goes on. Several voters that serve yield only to a successor that runs and has writes. */
  async #outlasts(own: Branch, heirs: readonly Branch[]): Promise<boolean> {
    if (!this.#hasSeveralVoters) return false;
    const hasGoneOn = own.last > (heirs[0]?.head?.header.branch?.replaces.number ?? own.last);
    if (!this.#writer.hasClusterServed && !hasGoneOn) return heirs.every(isUnchanged);
    const heir = heirs.at(-1);
    if (!heir || heir.isClosed || isUnchanged(heir)) return true;
    if (this.#silent?.id === heir.id && this.#silent.last === heir.last) return true;
    await ask(this.#root);
    const end = await awaitAnswer(this.#root, heir, { clock: this.#parts.host.clock, signal: this.#signal });
    if (end.last > heir.last && !end.isClosed) return false;
    this.#silent = end;
    return true;
  }

  /** A cluster with another name than the backup's writer never replaces that. */
  get #hasWritersName(): boolean {
    const headers = this.#branches.flatMap(({ head }) => head?.header ?? []);
    return (
      (headers.findLast(({ branch }) => branch?.isSettled) ?? headers[0])?.cluster === this.#parts.cluster
    );
  }

  /** Reports a branch that restores pass over. */
  #judge(own: Branch): void {
    const next = { id: own.id, last: own.last + 1, head: own.head };
    const usual = defaultBranch(
      this.#branches.map((one) => (one === own ? next : one)),
      this.#parts.cluster,
    )!;
    const { branch, ageMs = 0 } = own.head?.header ?? {};
    const isContested =
      ageMs < rivalSettlesMs && this.#branches.some(({ head }) => head?.header.rival?.branch === own.id);
    if (usual === next && own.head && !branch?.isCopy && !isContested && this.#hasWritersName)
      this.written = own;
    this.problem =
      usual === next
        ? undefined
        : `This cluster writes to branch ${own.id} of ${this.#root.url}, but a restore takes branch ${usual.id}, which another cluster has written. Give this cluster its own URL (COTERIE_BACKUP_URL). Until then, a restore of its data needs restore.branch (COTERIE_RESTORE_BRANCH) set to ${own.id}.`;
  }

  get #retainedSince(): number {
    return this.#parts.host.clock.wall() - this.#parts.settings.retentionMs;
  }

  neededIn(id: number): number {
    return neededIn(this.#branches, id, this.#retainedSince);
  }

  /** The writer's branch with its ancestors, unless none of them can have expired. It reads all branches, so no start waits for it. */
  async ancestry(): Promise<{ line: readonly Branch[]; neededIn: (id: number) => number } | undefined> {
    const [own, opened, since] = [this.written, this.#branches, this.#retainedSince];
    if (!own?.head?.header.branch) return undefined;
    const [oldest] = await this.#root.bases();
    if (oldest && oldest.time > since && oldest.time <= own.head.header.branch.time) return undefined;
    const branches = await openBranches(this.#root, { opened });
    return { line: lineOf(branches, own), neededIn: (id) => neededIn(branches, id, since) };
  }

  /** Decides for good whether a new branch replaces the backup's writer, or is a copy. Throws `ReplacedError`. */
  async begin(fork: Fork, record: ClusterRecord, marks: readonly string[]): Promise<Beginning> {
    const beginning = await this.#decide(fork, record, marks);
    const replaced = this.#branches.find(({ id }) => id === fork.replaces.branch)?.head;
    // A fence counts only above the last branch.
    if (
      (!beginning.isCopy && replaced && isOf1x(replaced.header)) ||
      (await hasFence(this.#root, this.#branches.at(-1)!.id, beginning.id))
    )
      await this.fence();
    return beginning;
  }

  /** Keeps 1.x from beginning a branch. */
  async fence(): Promise<void> {
    const claim = this.#newestClaim + 1;
    if (!(await addFence(this.#root, claim))) throw new Error("Another process has claimed the backup.");
    this.#newestClaim = claim;
  }

  async #decide(
    { replaces, cause }: Fork,
    record: ClusterRecord,
    marks: readonly string[],
  ): Promise<Beginning> {
    const [root, { host, cluster, isAuto, tell }] = [this.#root, this.#parts];
    const signal = this.#signal;
    const id =
      (replaces.claim ?? 0) > this.#branches.at(-1)!.id ? replaces.claim! : await this.#claim(record, marks);
    if (!this.#hasWritersName) return { id, isCopy: true };
    const endedIn = (branches: readonly Branch[]): Branch | undefined => {
      if (branches.some((one) => one.id === id)) throw new Error("Another process has begun the branch.");
      const usual = defaultBranch(branches, cluster);
      return usual?.id === replaces.branch && usual.last <= replaces.number ? usual : undefined;
    };
    let ended = endedIn(this.#branches);
    if (ended && !replaces.claim && !ended.isClosed) {
      tell(`${host.id} waits to learn whether another cluster still writes to ${root.url}.`);
      await awaitAnswer(root, ended, { clock: host.clock, signal });
      ended = endedIn(await openRecent(root));
    }
    if (ended && !(await root.create(heirName(ended.id), [Buffer.from(this.#writer.id)]))) {
      // The other heir begins its branch now, unless it has failed.
      await sleep(host.clock, answerMs, signal);
      ended = endedIn(await openRecent(root));
    }
    if (!ended && cause === "returned") throw new Error("Another process has appended to the backup.");
    // Only `auto` leaves a claim, and what it has restored never serves as a copy.
    const mayGoOn = !replaces.claim && this.#writer.isServing && this.#hasSeveralVoters;
    if (!ended && isAuto && cause === "restored" && !mayGoOn) throw this.#replaced();
    return { id, isCopy: !ended };
  }

  /** Reserves the number of a new branch. Two leaders of one cluster get the same number. */
  async #claim(record: ClusterRecord, marks: readonly string[]): Promise<number> {
    const used = this.#branches.at(-1)?.id ?? 1;
    for (let id = used + 1; id <= this.#newestClaim; id++) {
      const claim = await this.#root.claimOf(id).catch((error: unknown) => {
        if (!isDamage(error)) throw error;
      });
      if (claim && isOwn(claim, record.backup, marks)) return id;
    }
    const id = Math.max(used, this.#newestClaim) + 1;
    if (!(await this.#root.claim(id, { writer: this.#writer.id, marks })))
      throw new Error("Another process has begun a branch of the backup.");
    this.#newestClaim = id;
    return id;
  }

  /** Looks for a new claim, and for an heir of the branch `id`. Resolves with whether a round is due. */
  async look(id: number): Promise<boolean> {
    const [root, now, next] = [this.#root, this.#parts.host.clock.now(), this.#newestClaim + 1];
    if (now >= this.#lookAt) {
      this.#lookAt = now + lookEveryMs;
      if (this.#hasSuccessor || (await root.isClaimed(next))) this.#isSurveyDue = true;
      else if (next > id + 1 && (await root.has(heirName(id))))
        this.#isSurveyDue ||= (await root.branchIds(id)).at(-1) !== this.#branches.at(-1)?.id;
    }
    return this.#isSurveyDue;
  }
}
