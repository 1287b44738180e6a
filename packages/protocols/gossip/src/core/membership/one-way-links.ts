import type { NodeId } from "@coterie/ports";
import { State } from "../../gen/membership.ts";
import type { DetectorContext } from "../failure-detector/failure-detector.ts";
import type { Links } from "../links.ts";
import { ringNeighbours } from "../overlay.ts";
import { isInService, type Member } from "./member-list.ts";
import type { MemberStates } from "./member-states.ts";

/** Maximum number of links that are looked at in one period. */
const linksMax = 32;
/** The transport closes a connection ten minutes after its last use, even if the peer has no other way to this node. */
const renewMs = 240_000;
/** A busy member closes an unused connection after eight seconds. This node's link may need longer to give up dialing. */
const askAgainMs = 4_000;

/** A member that cannot dial another sends over that one's connection. Neighbors keep such connections, and this opens the others. */
export class OneWayLinks {
  readonly #states: MemberStates;
  readonly #context: DetectorContext;
  readonly #links: Links;
  #unvisited: Iterator<Member, undefined> | undefined;
  /** A member that cannot dial this node. While there is one, others may have the same problem. */
  #example: Member | undefined;
  #exampleSince = 0;
  readonly #pingedAt: WeakMap<Member, number> = new WeakMap();
  readonly #askedAt: WeakMap<Member, number> = new WeakMap();

  constructor(states: MemberStates, context: DetectorContext, links: Links) {
    this.#states = states;
    this.#context = context;
    this.#links = links;
  }

  /** Call once in each period. Attends to one member at most, so that it opens connections no faster than random probes. */
  tend(now: number): void {
    if (this.#states.neighbors === undefined) return;
    this.#unvisited ??= this.#states.members.values();
    for (let count = 0; count < linksMax; count++) {
      const member = this.#unvisited.next().value;
      if (member === undefined) this.#unvisited = undefined;
      if (this.#unvisited === undefined || this.#visit(member!, now)) return;
    }
  }

  /** Returns whether it has sent anything. */
  #visit(member: Member, now: number): boolean {
    const { id, state } = member.record;
    const link = isInService(member) ? this.#links(id) : undefined;
    if (this.#example === undefined) this.#exampleSince = now;
    if (link?.cannotDialBack) this.#example = member;
    else if (this.#example === member) this.#example = undefined;
    if (state !== State.ALIVE || !this.#states.isStranger(id)) return false;
    if (link?.cannotConnect && now - (this.#askedAt.get(member) ?? Number.NEGATIVE_INFINITY) >= askAgainMs) {
      this.#askedAt.set(member, now);
      this.#askForPing(id);
      return true;
    }
    const pingedAt = this.#pingedAt.get(member) ?? Number.NEGATIVE_INFINITY;
    const isUntried = this.#example !== undefined && pingedAt < Math.max(member.since, this.#exampleSince);
    if (!isUntried && !(link?.cannotDialBack && now - pingedAt >= renewMs)) return false;
    this.#pingedAt.set(member, now);
    this.#context.send(id, {
      $case: "ping",
      value: { sequence: this.#context.sequence(), introduce: false },
    });
    return true;
  }

  /** This node surely reaches its own neighbors, and the target's neighbors surely reach the target. So it asks both kinds. */
  #askForPing(target: NodeId): void {
    const { members, neighbors, own } = this.#states;
    const ids = members.successors(own.id, members.inService);
    const theirs = ringNeighbours(ids, target).map((id) => members.get(id)!);
    const value = { sequence: this.#context.sequence(), target, wantsPing: true };
    for (const { record } of [...members.sample(1, target, neighbors), ...members.sample(2, target, theirs)])
      this.#context.send(record.id, { $case: "pingRequest", value });
  }
}
