import type { ClusterRecord } from "../core/record.ts";
import { ClusterBackupError } from "../errors.ts";
import type { Archive } from "./archive.ts";
import { type Branch, openBranches } from "./branches.ts";
import { type BranchStart, branchFolder, type Link, type Rival } from "./layout.ts";
import { isDamage } from "./objects.ts";
import { routesTo, timeText } from "./points.ts";
import { defaultBranch, isOwn, lookEveryMs, placeOf, roleIn, withoutRival } from "./policy.ts";
import type { UploaderParts, Writer } from "./uploader-parts.ts";

/** How a cluster begins a branch. */
export interface Fork extends Pick<BranchStart, "parent" | "replaces"> {
  readonly cause: "restored" | "moved" | "recovered";
  /** The parent's segment that the cluster's logs should continue. */
  readonly link: Link | undefined;
  readonly generation: number;
  /** The time of the replaced branch's last segment. */
  readonly time: number | undefined;
}

/** Where a cluster writes. Without `own` and `fork`, its branch has no intact segment. */
export interface Standing {
  readonly own?: Branch;
  readonly fork?: Fork;
  /** Whether a base of an earlier branch leads there. */
  readonly isCovered: boolean;
}

/** After this time as the default, a branch stays so even if the replaced cluster returns. */
const settleMs = 86_400_000;
/** A replaced cluster that runs for less than this was probably started by mistake. */
const returnMs = 600_000;

/** Finds a cluster's branch of the backup, and watches the other branches. */
export class Ownership {
  readonly #parts: UploaderParts;
  readonly #writer: Writer;
  readonly #root: Archive;
  #branches: readonly Branch[] = [];
  /** The branch to which this uploader has written. */
  #knownId: number | undefined;
  #newestClaim = 1;
  #lookAt = 0;
  #isDefault = false;
  #rival: Rival | undefined;
  /** When a new branch learns whether the replaced cluster has answered. */
  #checkAt = Number.POSITIVE_INFINITY;
  /** A segment tells later restores that this cluster has outlived the start of another branch. */
  #owesAnswer = false;
  problem: string | undefined;

  constructor(parts: UploaderParts, writer: Writer, root: Archive) {
    this.#parts = parts;
    this.#writer = writer;
    this.#root = root;
  }

  get isCheckDue(): boolean {
    return this.#parts.host.clock.now() >= this.#checkAt;
  }

  refusal(): Error {
    return new ClusterBackupError(
      `${this.#root.url} has the backup of another cluster, or of a copy of this one. Restore that backup, or give this cluster another URL.`,
    );
  }

  /** Reads the ends of all branches. `known` is the last segment that the caller has seen in the branch `id`. */
  async survey(id: number, known: Link | undefined): Promise<void> {
    const newest = await this.#root.newestClaim();
    const heads = new Map(this.#branches.map((branch) => [branch.id, branch.head]));
    this.#branches = await openBranches(this.#root, known ? heads.set(id, known) : heads);
    this.#knownId = known && id;
    this.#owesAnswer ||= newest > this.#newestClaim;
    this.#newestClaim = newest;
    if (this.isCheckDue) this.#checkAt = Number.POSITIVE_INFINITY;
  }

  /** `record` must be read after the survey. Throws `ClusterBackupError` if this cluster may not write. */
  async standing(record: ClusterRecord, marks: readonly string[]): Promise<Standing> {
    const branches = this.#branches;
    if (this.#knownId !== undefined && !branches.some(({ id, head }) => id === this.#knownId && head))
      return { isCovered: false };
    for (const branch of branches.toReversed()) {
      // A base still says whose branch has lost all its segments.
      const author =
        branch.head?.header ?? (branch.bases[0] && (await branch.base(branch.bases.at(-1)!))?.author);
      const role = author ? roleIn(author, record, marks) : "stranger";
      if (role === "owner") {
        this.#judge(branch);
        return {
          own: branch,
          isCovered: branch.bases.length === 0 && (await this.#reaches(branch, branch.head)),
        };
      }
      if (role !== "stranger" && branch.head)
        return this.#fork(role, branch, placeOf(branch.id, branch.head), {
          branch: branch.id,
          number: branch.last,
        });
    }
    if (branches.length === 0) return { isCovered: false };
    const after = record.backup?.restoredAfter;
    if (after) {
      const { parent, replaces } =
        "run" in after ? { parent: { ...after, branch: 1 }, replaces: { ...after, branch: 1 } } : after;
      const branch = branches.find(({ id }) => id === parent.branch);
      const link = (await branch?.linkUpTo(parent.number)) ?? branch?.head;
      if (link?.header.run.id === parent.run)
        return this.#fork("restored", branch!, parent, replaces, !("run" in after));
    }
    const [damage] = branches.findLast(({ head }) => !head)?.damage.values() ?? [];
    throw damage ?? this.refusal();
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

  /** Reports a branch that restores pass over, and branches that no cluster prunes. */
  #judge(own: Branch): void {
    const { host, settings, tell, cluster } = this.#parts;
    const [{ url }, before] = [this.#root, defaultBranch(this.#branches)!];
    const next = { id: own.id, last: own.last + 1, head: withoutRival(own.head) };
    const afterNext = this.#branches.map((branch) => (branch === own ? next : branch));
    const usual = defaultBranch(afterNext)!;
    this.#isDefault = usual === next;
    this.#owesAnswer ||= this.#isDefault && before !== own;
    if (this.#knownId === undefined) {
      const { rival, ageMs = 0 } = own.head?.header ?? {};
      const hasReturned = this.#isDefault && before.id > own.id;
      if (hasReturned && !this.#rival)
        tell(
          `Another cluster has continued the backup at ${url} as branch ${before.id}. This cluster now becomes the default of a restore again. If the other one has replaced it, stop this cluster within ten minutes.`,
          true,
        );
      this.#rival = hasReturned
        ? { untilAgeMs: ageMs + returnMs, ...rival, branch: before.id, number: before.last }
        : rival;
    }
    this.problem =
      this.#isDefault || defaultBranch(afterNext, cluster) === next
        ? undefined
        : `This cluster writes to branch ${own.id} of ${url}, but a restore takes branch ${usual.id}, which another cluster has written. Give this cluster its own URL, or restore it with restore.branch (COTERIE_RESTORE_BRANCH) set to ${own.id}.`;
    if (!this.#isDefault || own.bases.length === 0) return;
    for (const { id, head } of this.#branches) {
      if (id === own.id || !head || head.header.time > host.clock.wall() - settings.retentionMs) continue;
      if (this.#writer.reportedBranches.has(id)) continue;
      this.#writer.reportedBranches.add(id);
      const folders = id === 1 ? "folders bases/, log/, merged/ and parts/" : `folder ${branchFolder(id)}`;
      tell(
        `Branch ${id} of the backup ended at ${timeText(head.header.time)}, before the retention period. This cluster neither needs nor prunes it. To free its space, delete the ${folders} in ${url}.`,
        true,
      );
    }
  }

  /** Whether the branch, which has this age, now stays the default. */
  settles(ageMs = 0): boolean {
    return this.#isDefault && ageMs >= settleMs;
  }

  /** The rival that a segment of this age names. */
  async rivalAt(ageMs = 0): Promise<Rival | undefined> {
    const rival = this.#rival;
    if (!rival || ageMs >= rival.untilAgeMs) this.#rival = undefined;
    else
      this.#rival = {
        ...rival,
        number: (await this.#root.branch(rival.branch).lastNumber(rival.number)) ?? 0,
      };
    return this.#rival;
  }

  /** The lowest segment of the branch `id` that a branch without a base continues. Those that ended before the retention do not count. */
  neededIn(id: number): number {
    const since = this.#parts.host.clock.wall() - this.#parts.settings.retentionMs;
    const needy = new Set<number>();
    let lowest = Number.POSITIVE_INFINITY;
    for (const child of this.#branches.toReversed()) {
      const { run, time = 0 } = child.head?.header ?? {};
      if (!run?.parent || child.bases.length > 0 || (time < since && !needy.has(child.id))) continue;
      needy.add(run.parent.branch);
      if (run.parent.branch === id) lowest = Math.min(lowest, run.parent.number);
    }
    return lowest;
  }

  /** Reserves the number of a new branch. Two leaders of one cluster get the same number. */
  async claim(record: ClusterRecord, marks: readonly string[]): Promise<number> {
    this.#checkAt = this.#parts.host.clock.now() + 2 * lookEveryMs;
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

  /** Whether an idle cluster must show that it still runs. */
  async isAnswerDue(): Promise<boolean> {
    const now = this.#parts.host.clock.now();
    if (this.#owesAnswer || now < this.#lookAt) return this.#owesAnswer;
    this.#lookAt = now + lookEveryMs;
    const known = this.#rival?.number;
    this.#owesAnswer = (await this.rivalAt(this.#writer.clock.read(now)?.ms))?.number !== known;
    if (await this.#root.isClaimed(this.#newestClaim + 1))
      [this.#owesAnswer, this.#newestClaim] = [true, this.#newestClaim + 1];
    return this.#owesAnswer;
  }

  lookNow(): void {
    this.#lookAt = 0;
  }

  noteSegment(): void {
    [this.#owesAnswer, this.#lookAt] = [false, this.#parts.host.clock.now() + lookEveryMs];
  }
}
