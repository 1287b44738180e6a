import type { Membership } from "@coterie/gossip";
import { raiseFormat } from "@coterie/host";
import { MembersBehindError, presumeVersion } from "@coterie/log-engine";
import { limitVersion } from "@coterie/log-engine/internal";
import { Deadline, Events, endsWithin, errorText, type Host, withoutContext } from "@coterie/node-kit";
import type { DataFormat } from "@coterie/node-kit/internal";
import type { Method, Rpc } from "@coterie/node-kit/rpc";
import type { Cancel, NodeId, Wait } from "@coterie/ports";
import { nodeCall } from "@coterie/service-kit/internal/node";
import type { ClusterVersionStatus } from "../../cluster.ts";
import { type RecordLog, raising } from "../../core/record.ts";
import type { Release } from "../../core/release.ts";
import { releaseOf } from "../../peers/metadata.ts";
import type { VersionTable } from "../../services/description.ts";
import type { Origin } from "../founding/origin.ts";
import type { DecisionLog } from "../members/decision-log.ts";
import { raiseGroup } from "./raise-group.ts";

export interface VersionKeeperParts {
  readonly host: Host;
  readonly membership: Membership;
  readonly rpc: Rpc;
  readonly origin: Origin;
  readonly record: RecordLog;
  readonly log: DecisionLog;
  readonly release: Release;
}

interface Answer {
  readonly latest: number;
  /** Whether the week has passed on the node's own clock. So one wrong clock cannot end the way back. */
  readonly isDue: boolean;
}

/** Asks a node which cluster version it could use. If the caller knows a higher version, the node first marks its folder with it. */
const askVersion: Method<number, Answer> = nodeCall("version");

const weekMs = 7 * 86_400_000;
const checkMs = 30_000;
const answerMs = 3_000;
const howToRaise = "call cluster.raiseVersion() or run coterie-server raise-version";

/** Holds the cluster version while an upgrade can still be undone, and raises it at a call or after a week. */
export class VersionKeeper implements Disposable {
  readonly events: Events<{ risen: undefined }> = new Events();
  readonly #parts: VersionKeeperParts;
  readonly #stop: AbortController = new AbortController();
  readonly #cancels: Cancel[];
  #cancelCheck: Cancel | undefined;
  #hasStarted = false;
  /** The version with which this node's folder is marked. `createHost` marks it with the floor. */
  #marked: number;
  #marking: Promise<void> = Promise.resolve();
  /** Since when this node has seen only upgraded members, including itself. */
  #upgradedAt: number | undefined;
  #told: string | undefined;

  constructor(parts: VersionKeeperParts) {
    const { host, origin, record, rpc, release, membership } = parts;
    this.#parts = parts;
    this.#marked = release.floor;
    const { upgrade } = origin;
    // Every release counts its starts. So after a start that is not noted here, the node may have been rolled back.
    if (upgrade?.to === release.latest && upgrade.epoch === host.epoch - 1) this.#upgradedAt = upgrade.since;
    this.#cancels = [
      raiseGroup(host.clock, record, () => this.current, raising).stop,
      membership.on("joined", () => this.check()),
      membership.on("updated", () => this.check()),
    ];
    rpc.serve(askVersion, async (known, { signal }) => {
      if (this.recorded < known) await record.barrier({ signal });
      await this.#mark();
      return { latest: release.latest, isDue: this.#isDue };
    });
  }

  /** The version in the cluster's record. Every member has it, because it could not apply the record otherwise. */
  get recorded(): number {
    return this.#parts.record.status().requiredVersion ?? 0;
  }

  /** The version whose formats this node writes. The founders know a new cluster's version before its record does. */
  get current(): number {
    return Math.max(this.#parts.release.floor, this.recorded, this.#parts.origin.foundersVersion);
  }

  get isAboveFloor(): boolean {
    return this.current > this.#parts.release.floor;
  }

  get format(): DataFormat {
    return this.#parts.release.versions[this.current]!;
  }

  get #isHeld(): boolean {
    return this.current < this.#parts.release.latest;
  }

  get #isDue(): boolean {
    return this.#upgradedAt !== undefined && this.#parts.host.clock.wall() >= this.#upgradedAt + weekMs;
  }

  get #others(): NodeId[] {
    const { voters, learners } = this.#parts.record.status();
    return [...voters, ...learners].filter((id) => id !== this.#parts.host.id);
  }

  /** The members that are known to lack the latest version. */
  get #behind(): NodeId[] {
    const { membership, release } = this.#parts;
    const latestOf = (id: NodeId): number => releaseOf(membership.member(id))?.latest ?? release.latest;
    return this.#others.filter((id) => latestOf(id) < release.latest).sort();
  }

  /** Call this once the node has the current record. Throws the signal's reason. */
  async start(signal: AbortSignal): Promise<void> {
    const { host, record, release } = this.#parts;
    // The leader does the same, but this node must not serve before that.
    if (this.recorded < release.floor)
      await record.propose(raising(release.floor), { signal, timeoutMs: 2 ** 30 });
    this.#hasStarted = true;
    const noted = this.#isHeld && this.#noteUpgrade(true);
    this.check();
    // A script may end before the first check.
    const raised = this.#raiseIfDue();
    // A node must start even if its disk is full.
    await endsWithin(host.clock, Promise.all([noted, raised, this.#marking]), { timeoutMs: 1_000 });
  }

  /** Call this when the record has changed. */
  check(): void {
    const { host, release } = this.#parts;
    if (!this.#hasStarted || this.#stop.signal.aborted || this.#marked >= release.latest) return;
    void this.#mark();
    if (this.#isHeld) void this.#noteUpgrade(false);
    this.#tell();
    this.#cancelCheck ??= host.clock.wake(host.clock.now() + checkMs, () => {
      this.#cancelCheck = undefined;
      this.check();
      void withoutContext(() => this.#raiseIfDue());
    });
  }

  status(): ClusterVersionStatus {
    const [{ current }, { latest }] = [this, this.#parts.release];
    const canRollBack = this.#isHeld;
    const risesAt = this.#isHeld && this.#upgradedAt !== undefined ? this.#upgradedAt + weekMs : undefined;
    const { release } = this.format;
    const wayBack = canRollBack
      ? `You can still roll back to Coterie ${release}.`
      : `You cannot roll back to a release before ${release}.`;
    const when =
      risesAt === undefined
        ? `a week after the upgrade of ${this.#behind.join(", ") || "the last node"}`
        : `after ${new Date(risesAt).toISOString()} once all members are up, or when you ${howToRaise}`;
    const outlook = this.#isHeld ? ` The version rises to ${latest} ${when}.` : "";
    const text = `The cluster version is ${current}. ${wayBack}${outlook}`;
    return { current, latest, canRollBack, ...(risesAt !== undefined && { risesAt }), text };
  }

  /** Lets a group accept the commands of the cluster version while a member is down, and refuse all later ones. */
  limit(stateMachine: object, table: VersionTable): void {
    presumeVersion(stateMachine, () => table[Math.max(this.#parts.release.floor, this.recorded)] ?? 0);
    limitVersion(stateMachine, (version, wait) => {
      const needed = Number(Object.entries(table).find(([, allowed]) => allowed >= version)?.[0] ?? 0);
      return needed > this.current ? this.#demand(needed, wait) : undefined;
    });
  }

  /** Throws `MembersBehindError` unless the cluster has this version. */
  async #demand(version: number, wait: Wait): Promise<void> {
    // Another node may have raised it a moment ago.
    await this.#parts.record.barrier(wait);
    if (this.current >= version) return;
    throw new MembersBehindError(
      version,
      this.#behind,
      `This call needs cluster version ${version}, and the cluster has version ${this.current}. Upgrade all nodes, and then ${howToRaise}. After that, you cannot roll back.`,
    );
  }

  /** Throws `MembersBehindError`, `TimeoutError`, or the signal's reason. */
  async raise(deadline: Deadline, onlyIfDue: boolean = false): Promise<void> {
    const { record, release } = this.#parts;
    const { latest } = release;
    await record.barrier(deadline.rest());
    if (this.recorded < latest) {
      // What gossip knows is not enough: a member that is down may be in the middle of its rollback.
      const answers = await this.#askAll(deadline);
      const behind = this.#others.filter((id) => (answers.get(id)?.latest ?? 0) < latest);
      const needed = release.versions[latest]!.release;
      const reasons = behind.map((id) =>
        answers.has(id) || this.#behind.includes(id)
          ? `${id} runs a release before ${needed}`
          : `${id} does not answer`,
      );
      if (behind.length > 0)
        throw new MembersBehindError(
          latest,
          behind,
          `The cluster version stays ${this.current}, because ${reasons.join(", and ")}. Upgrade, start or remove each such member, and try again.`,
        );
      // Spares may come and go every day, so their weeks do not count.
      if (onlyIfDue && record.status().voters.some((id) => answers.get(id)?.isDue === false)) return;
      await record.propose(raising(latest), deadline.rest());
      await this.#askAll(deadline);
    }
    await deadline.race(this.#mark(), "The version has risen, but this node's disk does not answer.");
  }

  async #raiseIfDue(): Promise<void> {
    const { host, record } = this.#parts;
    if (!this.#isHeld || !this.#isDue || record.status().role !== "leader") return;
    // The status says that all members must be up, and the next check tries again.
    await this.raise(new Deadline(host.clock, { signal: this.#stop.signal, timeoutMs: checkMs }), true).catch(
      () => {},
    );
  }

  /** Leaves out the members that do not answer. */
  async #askAll(deadline: Deadline): Promise<Map<NodeId, Answer>> {
    const wait = { ...deadline.rest(), silenceMs: answerMs, retryMs: answerMs / 3 };
    const answers = new Map<NodeId, Answer>();
    const ask = async (id: NodeId): Promise<unknown> =>
      answers.set(id, await this.#parts.rpc.call(id, askVersion, this.recorded, wait));
    await Promise.allSettled(this.#others.map(ask));
    wait.signal?.throwIfAborted();
    return answers;
  }

  /** Marks the folder, so that a release without this version refuses it before it changes anything. Never rejects. */
  #mark(): Promise<void> {
    const { host, release } = this.#parts;
    const mark = async (): Promise<void> => {
      const version = this.current;
      if (version <= this.#marked || this.#stop.signal.aborted) return;
      this.#tell();
      this.events.emit("risen", undefined);
      await raiseFormat(host, this.format);
      this.#marked = version;
      if (version >= release.latest) this.#cancelCheck?.();
    };
    this.#marking = this.#marking.then(mark).catch((error: unknown) => {
      host.warn(
        `Node ${host.id} could not note the cluster version in its folder, and will try again: ${errorText(error)}`,
      );
    });
    return this.#marking;
  }

  /** The time is in the node's own file, because a member that is rolled back could not apply a command about it. */
  async #noteUpgrade(isStart: boolean): Promise<void> {
    const { host, origin, release } = this.#parts;
    const since = this.#behind.length > 0 ? undefined : (this.#upgradedAt ?? host.clock.wall());
    if (since === this.#upgradedAt && !isStart) return;
    this.#upgradedAt = since;
    // The origin reports its own errors.
    await origin.update({ upgrade: { to: release.latest, since, epoch: host.epoch } }).catch(() => {});
  }

  /** Logs each step of an upgrade. */
  #tell(): void {
    const { host, log, release } = this.#parts;
    if (!this.#hasStarted || (this.#told === undefined && !this.#isHeld)) return;
    const { text } = this.status();
    if (text !== this.#told) log.write(`${host.id} runs Coterie ${release.name}. ${text}`);
    this.#told = text;
  }

  [Symbol.dispose](): void {
    this.#stop.abort();
    this.#cancelCheck?.();
    for (const cancel of this.#cancels) cancel();
  }
}
