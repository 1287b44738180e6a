import { type LeaderInspection, nextInstant } from "@coterie/log-engine";
import { urgent } from "@coterie/log-engine/internal";
import type { Host } from "@coterie/node-kit";
import type { Cancel, Channel, NodeId, Transport } from "@coterie/ports";
import type { SuccessorHints } from "../core/leader-options.ts";
import type { Choice, Lineup } from "../core/placement/lineups.ts";
import { Placement } from "../core/placement/placement.ts";
import type { Body, Readings } from "../core/placement/survey.ts";
import { TestPace } from "../core/placement/test-pace.ts";
import { PlacementMessage } from "../gen/placement.ts";

/** A member of one group, as the placement sees it. */
export interface PlacedMember {
  readonly group: string;
  inspect(): LeaderInspection;
  /** Whether a member responds to this leader and receives its entries. */
  follows(member: NodeId): boolean;
  transfer(to: NodeId): Promise<void>;
  /** The metrics of the journal, which all members of one placement share. */
  journal(): Readonly<Record<string, number>>;
}

/** What a cluster adds to the measurements. */
export interface PlacementPolicy {
  /** Whether this node is in the zone that should lead. */
  readonly isPreferred: boolean;
  isLeaving(): boolean;
  /** Gets a line for each handover, in place of the host's warnings. */
  log(text: string, isProblem: boolean): void;
}

type PlacementHost = Pick<Host, "id" | "clock" | "transport" | "health" | "warn">;

const roundMs = 1_000;
const transfersPerRound = 1_000;
/** New commands wait during each attempt, so attempts must be rare. */
const retryMs = 4_000;
const namesMax = 5;

/** Groups with their own journals have their own placements, but their load tests use the same links. */
const paces: WeakMap<Transport, TestPace> = new WeakMap();

/** Hands the leadership of a node's groups over to clearly better voters. It has a channel and a timer only while it has members. */
export class LeaderPlacement {
  readonly #host: PlacementHost;
  readonly #channelName: string;
  readonly #placement: Placement<PlacedMember>;
  /** When the next transfer may begin, and the entries that a successor must hold by then. */
  readonly #attempts: WeakMap<PlacedMember, { readonly at: number; readonly index: number }> = new WeakMap();
  /** A member that is being closed still changes its role. */
  readonly #removed: WeakSet<PlacedMember> = new WeakSet();
  #policy: PlacementPolicy | undefined;
  #channel: Channel<PlacementMessage> | undefined;
  #cancelRound: Cancel | undefined;
  #syncMsTotal = 0;

  /** Without `group`, it serves the groups that share a host. */
  constructor(host: PlacementHost, protocol: string, group?: string) {
    if (!paces.has(host.transport)) paces.set(host.transport, new TestPace());
    this.#host = host;
    this.#channelName = `placement/${protocol}${group === undefined ? "" : `/${group}`}`;
    this.#placement = new Placement(host.id, (to, body) => this.#send(to, body), paces.get(host.transport)!);
  }

  follow(policy: PlacementPolicy): void {
    this.#policy = policy;
    this.#placement.isPreferred = policy.isPreferred;
  }

  /** Called when a member's role or configuration has changed. */
  update(member: PlacedMember): void {
    if (this.#removed.has(member)) return;
    const { members, role } = member.inspect();
    this.#placement.lineups.set(member, members, role === "leader");
    if (this.#channel === undefined) this.#open();
    if (this.#cancelRound === undefined && members.all.length > 1) this.#schedule();
  }

  remove(member: PlacedMember): void {
    this.#removed.add(member);
    this.#placement.lineups.delete(member);
    if (!this.#placement.lineups.isEmpty) return;
    this.#cancelRound?.();
    this.#channel?.[Symbol.dispose]();
    this.#cancelRound = this.#channel = undefined;
  }

  hintsFor(member: PlacedMember): SuccessorHints {
    return {
      isPoorLeader: (voter) => this.#placement.isPoorLeader(member, member.inspect().members, voter),
      wasDrained: (voter) => this.#placement.survey.peers.get(voter)?.report?.wasDrained === true,
      roundTripMs: (voter) => this.#placement.survey.peers.get(voter)?.answerMs ?? 0,
    };
  }

  /** Called when a caller has moved a leadership away from this node. */
  drained(): void {
    this.#placement.drained(this.#host.clock.now());
  }

  #open(): void {
    const { transport, health, clock } = this.#host;
    this.#channel = transport.open(this.#channelName, PlacementMessage);
    this.#channel.receive((from, { body }) => {
      const isUnfit = Boolean(health?.problems.length) || this.#policy?.isLeaving() === true;
      if (body !== undefined) this.#placement.receive(from, body, isUnfit, clock.now());
    });
  }

  #send(to: NodeId, body: Body): boolean {
    const isLoad = body.$case === "padding" || body.$case === "loadEnd";
    return this.#channel?.send(to, { body }, isLoad ? undefined : urgent) ?? false;
  }

  #schedule(): void {
    const { clock } = this.#host;
    const at = nextInstant(clock.now() + roundMs / 2, roundMs);
    this.#cancelRound = clock.wake(at, () => {
      const now = clock.now();
      this.#schedule();
      const lineups = this.#placement.endRound(this.#read(now - at), now);
      if (lineups.length > 0) void this.#handOver(lineups, now);
    });
  }

  #read(lateMs: number): Readings {
    const [member] = this.#placement.lineups.all[0]!.groups;
    const { syncMsTotal = 0, syncMsLast = 0, syncMsNow = 0, bytes = 0 } = member!.journal();
    const hasWritten = syncMsNow > 0 || syncMsTotal !== this.#syncMsTotal;
    this.#syncMsTotal = syncMsTotal;
    // If the transport measures nothing, the journal tells how much a leader sends.
    const written = { deliveredBytes: bytes, receivedBytes: 0, bytesPerSecond: undefined };
    return {
      lateMs: Math.max(0, lateMs),
      diskMs: hasWritten ? Math.max(syncMsLast, syncMsNow) : undefined,
      traffic: (peer) => this.#host.transport.link?.(peer) ?? written,
    };
  }

  async #handOver(lineups: readonly Lineup<PlacedMember>[], now: number): Promise<void> {
    const transfers: Promise<void>[] = [];
    const moved = new Map<string, { readonly choice: Choice; readonly groups: string[] }>();
    for (const { led, decision } of lineups)
      for (const member of led) {
        const choice = transfers.length < transfersPerRound && this.#readyOf(member, decision!.choices, now);
        if (!choice) continue;
        const key = `${choice.to} ${choice.kind}`;
        if (!moved.has(key)) moved.set(key, { choice, groups: [] });
        transfers.push(this.#transfer(member, choice, moved.get(key)!.groups));
      }
    await Promise.all(transfers);
    for (const { choice, groups } of moved.values()) {
      if (groups.length === 0) continue;
      const text = handoverText(this.#host.id, groups, choice);
      if (this.#policy) this.#policy.log(text, choice.kind !== "zone");
      else this.#host.warn(text);
    }
  }

  /** The best successor that is at most one round behind. */
  #readyOf(member: PlacedMember, choices: readonly Choice[], now: number): Choice | undefined {
    const { commitIndex, matchIndex } = member.inspect();
    const { at = now, index = commitIndex } = this.#attempts.get(member) ?? {};
    if (now < at) return undefined;
    this.#attempts.set(member, { at: now, index: commitIndex });
    const needed = now - at < 2 * roundMs ? index : commitIndex;
    return choices.find(({ to }) => member.follows(to) && matchIndex(to) >= needed);
  }

  async #transfer(member: PlacedMember, choice: Choice, moved: string[]): Promise<void> {
    const { clock } = this.#host;
    this.#attempts.set(member, { at: Number.POSITIVE_INFINITY, index: 0 });
    // The successor must hear of this early, or a priority would make it hand back at once.
    this.#placement.handsOver(choice, clock.now());
    // A later round repeats a transfer that has failed.
    await member.transfer(choice.to).catch(() => {});
    const { role, commitIndex } = member.inspect();
    if (role !== "leader") moved.push(member.group);
    this.#attempts.set(member, { at: clock.now() + retryMs, index: commitIndex });
  }
}

/** What a member needs from a placement. */
export type MemberPlacement = Pick<LeaderPlacement, "update" | "remove" | "hintsFor" | "drained">;

/** For `leaderPlacement: false`. It measures nothing, and never hands over. */
export const noPlacement: MemberPlacement = {
  update() {},
  remove() {},
  drained() {},
  hintsFor: () => ({ isPoorLeader: () => false, roundTripMs: () => 0 }),
};

function handoverText(id: NodeId, groups: readonly string[], choice: Choice): string {
  const { to, kind, stranded, leaderMs, otherMs } = choice;
  const names = groups.map((group) => `"${group}"`).join(", ");
  const what =
    groups.length > namesMax ? `${groups.length} groups` : `group${groups.length > 1 ? "s" : ""} ${names}`;
  const times = `A write takes about ${Math.ceil(leaderMs)} ms under ${id}, and ${Math.ceil(otherMs)} ms under ${to}`;
  const reasons = {
    links: `its links are slow or lose messages. ${times}`,
    disk: `its disk is slow. ${times}`,
    reach: `it has no working link with ${stranded.join(", ")}, and ${to} has`,
    zone: `${to} is in the preferred zone`,
  };
  return `Node ${id} has handed the leadership of ${what} over to ${to}, because ${reasons[kind]}.`;
}
