import type { Membership } from "@coterie/gossip";
import { nextInstant } from "@coterie/log-engine";
import { errorText, type Host, StoppedError } from "@coterie/node-kit";
import { jsonCodec } from "@coterie/node-kit/wire";
import type { Cancel, Channel, NodeId } from "@coterie/ports";
import { Reconciler } from "@coterie/service-kit/internal";
import type { Group, OpenGroups } from "@coterie/service-kit/internal/node";
import type { Decision } from "../../cluster.ts";
import { type Change, type KnownNode, nextChange, type VoterSettings } from "../../core/next-change.ts";
import type { Release } from "../../core/release.ts";
import { recordGroup } from "../../peers/groups.ts";
import { hasDisk, isUp, processOf, publish, releaseField, reportsLoss } from "../../peers/metadata.ts";
import { type DecisionLog, describeDecision } from "./decision-log.ts";
import type { ShardKeeper } from "./shard-keeper.ts";

const checkEveryMs = 1_000;
const changeMs = 30_000;

export interface MemberKeeperParts {
  readonly host: Host;
  readonly membership: Membership;
  readonly groups: OpenGroups;
  readonly shards: Pick<ShardKeeper, "names" | "mayLeave" | "plan">;
  readonly settings: VoterSettings;
  readonly version: string;
  readonly release: Release;
  readonly log: DecisionLog;
  /** Returns the nodes that were told to leave, each with the number of its process. */
  readonly leaving: () => Readonly<Record<NodeId, number>>;
  /** Removes a node from `leaving`. */
  readonly forget: (id: NodeId) => Promise<unknown>;
  /** Has a leaving node finish its work. Returns true once there is nothing to wait for. */
  readonly finishWork?: (id: NodeId) => boolean;
  /** While this returns true, no group gets other members. */
  readonly isPaused?: () => boolean;
  readonly decided: (decision: Decision) => void;
  /** Called when the leader of a group reports that this node is no longer a member. */
  readonly left: (group: string) => void;
}

/** Since when a node has been up or down. */
interface Period extends Pick<KnownNode, "isAlive" | "wasAway"> {
  readonly at: number;
}

/** The policy for the members of all groups: tells `nextChange` what gossip knows, and reports the changes. */
export class MemberKeeper implements Disposable {
  readonly #parts: MemberKeeperParts;
  readonly #process: number;
  /** Tells a leaving node which groups it is no longer a member of, as `GROUP PROCESS`. It does not get their logs any more. */
  readonly #left: Channel<string>;
  readonly #reconcilers: WeakMap<Group, Reconciler<Change>> = new WeakMap();
  readonly #since: Map<NodeId, Period> = new Map();
  /** The commit index of each group at the previous check. A member that has this entry has caught up. */
  readonly #committed: Map<string, number> = new Map();
  /** The last problem of each group, so that repetitions are not reported. */
  readonly #reported: Map<string, string | undefined> = new Map();
  #cancel: Cancel = () => {};
  #hasReportedZone = false;
  #isForgetting = false;
  #isClosed = false;

  constructor(parts: MemberKeeperParts) {
    const { transport, clock } = parts.host;
    this.#parts = parts;
    this.#process = Math.floor(clock.wall());
    this.#left = transport.open("cluster/left", jsonCodec<string>());
    this.#left.receive((_, text) => {
      const [group, process = this.#process] = text.split(" ");
      if (Number(process) === this.#process) parts.left(group!);
    });
    this.#check();
  }

  /** Whether the current process of a node was told to leave. */
  isLeaving(id: NodeId): boolean {
    const leaving = this.#parts.leaving();
    if (!Object.hasOwn(leaving, id)) return false;
    const member = this.#parts.membership.member(id);
    // A process that has not published its number yet has just started.
    return processOf(member) === leaving[id] ? leaving[id] !== 0 || !isUp(member) : member === undefined;
  }

  /** Call this when the record has changed, so that an idle node can leave at the next check. */
  prepareLeavers(): void {
    const { host, leaving } = this.#parts;
    for (const id of Object.keys(leaving()))
      if (
        this.isLeaving(id) &&
        (id === host.id || this.#groups.some(([, group]) => group.status().leader === host.id))
      )
        this.#prepareToLeave(id);
  }

  /** Returns whether the groups may drop a leaving node. Its shards may take long to move, so it works until then. */
  #prepareToLeave(id: NodeId): boolean {
    const { shards, membership, finishWork } = this.#parts;
    return shards.mayLeave(id, membership.member(id)) && !this.#isNeeded(id) && (finishWork?.(id) ?? true);
  }

  /** Whether a group has no majority without this node. Its removal may then stall, and its program must not end yet. */
  #isNeeded(id: NodeId): boolean {
    const runs = (node: NodeId): boolean => isUp(this.#parts.membership.member(node));
    return this.#groups.some(([, group]) => {
      const { voters } = group.status();
      const staying = voters.filter((voter) => runs(voter) && !this.isLeaving(voter));
      return runs(id) && voters.includes(id) && staying.length * 2 <= voters.length;
    });
  }

  /** Holds back a change that would drop a leaving node before its work has ended. The node needs no vote for that work. */
  #afterWork(change: Change, group: Group, nodes: readonly KnownNode[]): Change | undefined {
    if (change.type !== "remove" && change.type !== "replace") return change;
    const id = change.type === "replace" ? change.leaving : change.node;
    if (!this.isLeaving(id) || !isUp(this.#parts.membership.member(id)) || this.#prepareToLeave(id))
      return change;
    if (change.type !== "replace" || !this.#isNeeded(id)) return undefined;
    const { joining, reason } = change;
    const { voters, commitIndex } = group.status();
    const record = this.#parts.groups.get(recordGroup)!;
    // Unlike `replace`, this change would not wait for a successor that has just died. One that has the removal's entry was up.
    const isReady =
      group === record
        ? group.inspect().matchIndex(joining) >= commitIndex
        : !record.status().voters.includes(id) &&
          nodes.some((node) => node.id === joining && node.hasCaughtUp);
    if (!isReady) return undefined;
    return { type: "voters", voters: voters.map((voter) => (voter === id ? joining : voter)), reason };
  }

  /** The groups of which every node is a member. */
  get #groups(): [string, Group][] {
    const { groups, shards } = this.#parts;
    const { names } = shards;
    return [...groups].filter(([name]) => !names.includes(name));
  }

  #check(): void {
    const { host } = this.#parts;
    this.#cancel = host.clock.wake(nextInstant(host.clock.now(), checkEveryMs), () => this.#check());
    this.#publish();
    this.#observe();
    this.prepareLeavers();
    if (this.#parts.isPaused?.()) return;
    for (const [name, group] of this.#groups) {
      if (!this.#reconcilers.has(group)) this.#reconcilers.set(group, this.#reconcilerOf(name, group));
      void this.#reconcilers.get(group)!.step();
      this.#committed.set(name, group.status().commitIndex);
    }
  }

  /** Publishes the groups of which this node has heard nothing yet, so that their leaders wake up. */
  #publish(): void {
    const { membership, version, release } = this.#parts;
    const lost = this.#groups
      .flatMap(([name, group]) => (group.status().voters.length === 0 ? [name] : []))
      .join(" ");
    const epoch = String(this.#process);
    const { metadata } = membership.self;
    if (metadata.epoch !== epoch || metadata.lost !== lost)
      publish(membership, { ...metadata, epoch, lost, version, coterie: releaseField(release) });
  }

  /** A member that gossip does not know has failed before this node's start, or long ago. */
  #observe(): void {
    const { host, membership, groups, leaving, settings } = this.#parts;
    const now = host.clock.now();
    const ids = new Set([...membership.members().map(({ id }) => id), ...Object.keys(leaving())]);
    const removed = new Set(Object.keys(leaving()));
    for (const group of groups.values()) {
      const { voters, learners } = group.status();
      for (const id of [...voters, ...learners]) {
        ids.add(id);
        removed.delete(id);
      }
    }
    for (const id of removed) this.#removeFromGossip(id);
    for (const id of ids) {
      const isAlive = isUp(membership.member(id));
      const before = this.#since.get(id);
      if (before?.isAlive === isAlive) continue;
      const wasLong = before !== undefined && now - before.at >= settings.replaceAfterMs;
      this.#since.set(id, { isAlive, at: now, wasAway: wasLong ? isAlive : before?.wasAway });
    }
    for (const id of this.#since.keys()) if (!ids.has(id)) this.#since.delete(id);
  }

  /** Otherwise, gossip would look for a removed node for a day. */
  #removeFromGossip(id: NodeId): void {
    const { membership } = this.#parts;
    if (membership.member(id)?.state !== "failed" || !this.isLeaving(id)) return;
    try {
      membership.remove?.(id);
    } catch (error) {
      // This node has left too, so the others remove that one.
      if (!(error instanceof StoppedError)) throw error;
    }
  }

  #nodes(name: string, group: Group): KnownNode[] {
    const { host, membership } = this.#parts;
    const now = host.clock.now();
    const inspection = group.inspect();
    // After a restart, the previous check may have known no commit at all.
    const { membersIndex } = group.status();
    const committed = Math.max(this.#committed.get(name) ?? inspection.commitIndex, membersIndex);
    return [...this.#since].flatMap(([id, { isAlive, at, wasAway }]) => {
      const { metadata = {} } = membership.member(id) ?? {};
      const isMember = inspection.members.isVoter(id) || inspection.members.learners.includes(id);
      // A node publishes the number of its process once it has opened the record's group.
      if (isAlive && !isMember && metadata.epoch === undefined) return [];
      return {
        id,
        isAlive,
        forMs: now - at,
        isLeaving: this.isLeaving(id),
        hasCaughtUp: inspection.matchIndex(id) >= committed,
        hasDisk: hasDisk(membership.member(id)),
        zone: metadata.zone,
        wasAway,
        isLeader: id === host.id,
      };
    });
  }

  #reconcilerOf(name: string, group: Group): Reconciler<Change> {
    const { membership } = this.#parts;
    return new Reconciler(group, {
      timeoutMs: changeMs,
      addressOf: (id) => membership.member(id)?.address,
      next: () => this.#next(name, group),
      ended: (change, error) => {
        const problem = error && `${change.type} ${errorText(error)}`;
        if (problem !== undefined && this.#reported.get(name) === problem) return;
        this.#reported.set(name, problem);
        this.#report({ group: name, change, ...(error && { error }) });
      },
    });
  }

  #next(name: string, group: Group): Change | undefined {
    const { membership, groups, shards, settings } = this.#parts;
    const { voters, learners } = group.status();
    const known = this.#nodes(name, group);
    const isMember = ({ id }: KnownNode): boolean => voters.includes(id) || learners.includes(id);
    if (name === recordGroup) shards.plan(known.filter(isMember), settings);
    const nodes = known.map((node) => ({
      ...node,
      isLeaving: node.isLeaving && (!isMember(node) || shards.mayLeave(node.id, membership.member(node.id))),
    }));
    // A node with an empty disk does not know the leader, and a quiet leader does not contact it. A read wakes the group.
    if (membership.alive().some((member) => reportsLoss(member, name))) void group.barrier().catch(() => {});
    const removed = nodes.filter((node) => !isMember(node));
    for (const { id, isAlive, isLeaving } of removed)
      if (isAlive && isLeaving) this.#left.send(id, `${name} ${this.#parts.leaving()[id]}`);
    const preferred = name === recordGroup ? undefined : groups.get(recordGroup)!.status().voters;
    const change = nextChange({ voters, learners }, nodes, settings, preferred);
    if (change === undefined && name === recordGroup) void this.#review(known, voters);
    return change && this.#afterWork(change, group, nodes);
  }

  #report(decision: Decision): void {
    if (this.#isClosed) return;
    this.#parts.log.write(describeDecision(decision), decision.error !== undefined, undefined, {
      group: decision.group,
    });
    this.#parts.decided(decision);
  }

  #reviewPreferredZone(nodes: readonly KnownNode[]): void {
    const { preferredZone, replaceAfterMs } = this.#parts.settings;
    if (!preferredZone || this.#hasReportedZone) return;
    if (nodes.some(({ zone, forMs }) => zone === preferredZone || forMs < replaceAfterMs)) return;
    this.#hasReportedZone = true;
    this.#parts.log.write(
      `No node is in the preferred zone ${preferredZone}, so any node may lead. Compare preferredZone (COTERIE_PREFERRED_ZONE) with each node's zone (COTERIE_ZONE).`,
      true,
    );
  }

  /** Reports voters that cannot be replaced, and removes outdated entries from the list of leaving nodes. */
  async #review(nodes: readonly KnownNode[], voters: readonly NodeId[]): Promise<void> {
    const { settings, log, leaving, forget, membership } = this.#parts;
    const downFor = (node: KnownNode, ms: number): boolean => !node.isAlive && node.forMs >= ms;
    const failed = nodes.filter((node) => voters.includes(node.id) && downFor(node, settings.replaceAfterMs));
    const names = failed.map(({ id }) => id).join(", ");
    if (names !== "" && this.#reported.get(recordGroup) !== names)
      log.write(`No spare node can take the vote of ${names}. Start it again, or add a node.`, true);
    this.#reported.set(recordGroup, names);
    this.#reviewPreferredZone(nodes);

    const hasRestarted = ({ id, isLeaving }: KnownNode): boolean =>
      !isLeaving && processOf(membership.member(id)) > leaving()[id]!;
    const outdated = nodes.find(
      (node) =>
        Object.hasOwn(leaving(), node.id) && (hasRestarted(node) || downFor(node, settings.forgetAfterMs)),
    );
    if (outdated === undefined || this.#isForgetting) return;
    this.#isForgetting = true;
    // After a failure, the next check tries again.
    await forget(outdated.id).catch(() => {});
    this.#isForgetting = false;
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#cancel();
    this.#left[Symbol.dispose]();
  }
}
