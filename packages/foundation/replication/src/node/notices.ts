import type { ConsensusEvents } from "@coterie/log-engine";
import type { Events, Host } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { ConsensusProtocol, MessageBody } from "../consensus-protocol.ts";
import type { LeaderEffect, Notice } from "../core/replication-state.ts";
import type { MemberHealth } from "./member-health.ts";
import {
  adoptedItselfWarning,
  joinWarning,
  oldNodeWarning,
  otherHistoryWarning,
} from "./operator-warnings.ts";
import { warnForAll } from "./voter-warnings.ts";

export interface NoticesParts {
  readonly host: Omit<Host, "epoch">;
  readonly group: string;
  readonly errors: ConsensusProtocol<MessageBody>["errors"];
  readonly events: Pick<Events<ConsensusEvents>, "emit" | "count">;
  readonly health: Pick<MemberHealth, "wentBack">;
  /** Whether the host has many groups. */
  readonly isOneOfMany: boolean;
  readonly commitIndex: () => number;
  /** Why the group has no leader, unless an ordinary election will do. */
  readonly obstacle: () => string | undefined;
  readonly fail: (error: Error) => void;
}

/** Turns what the core has noticed about folders and peers into warnings, events and errors. */
export class Notices {
  readonly #parts: NoticesParts;
  /** The nodes from before a recovery or from another history that the operator was warned of. */
  readonly #oldNodes: Set<NodeId> = new Set();
  #hasReportedLostDisk = false;

  constructor(parts: NoticesParts) {
    this.#parts = parts;
  }

  disagreement({ with: member, here, there, stops }: Extract<LeaderEffect, { type: "disagreement" }>): void {
    const { events, errors, fail } = this.#parts;
    events.emit("disagreement", { member, here, there, stops });
    if (stops) fail(new errors.FirstMembersError(member, here, there));
    else if (here === there) this.#warnOf(member, otherHistoryWarning);
  }

  notice(what: Notice, peer: NodeId): void {
    const { host, group, errors, health, isOneOfMany, commitIndex, obstacle, fail } = this.#parts;
    switch (what) {
      case "lost-disk":
        return this.#reportLostDisk(peer);
      case "went-back":
        return health.wentBack(peer);
      case "diverged":
        return fail(new errors.DivergedError(group, commitIndex(), [peer]));
      case "before-recovery":
        return this.#warnOf(peer, oldNodeWarning);
      case "joins":
        return host.warn(joinWarning(group, host.id, peer));
      case "adopted-itself":
        return this.#warnOfFolder(what, adoptedItselfWarning(group, host.id));
      case "stays-empty":
        if (obstacle() === undefined) return;
        return this.#warnOfFolder(what, `Group "${group}" stays empty. ${obstacle()}`);
      case "waits":
        // Other members have a `NoLeaderWarning`.
        if (!isOneOfMany || obstacle() === undefined) return;
        return this.#warnOfFolder(what, `Group "${group}" has no leader. ${obstacle()}`);
    }
  }

  #reportLostDisk(member: NodeId): void {
    if (this.#hasReportedLostDisk) return;
    this.#hasReportedLostDisk = true;
    const { host, group, errors, events } = this.#parts;
    const error = new errors.LostDiskError(group, host.id, member);
    events.emit("lost-disk", { member, error });
    if (events.count("lost-disk") === 0) this.#warnOfFolder("lost-disk", `${error.name}: ${error.message}`);
  }

  /** What happens to a folder happens to all groups of a host with many. */
  #warnOfFolder(what: Notice, text: string): void {
    const { host, group, isOneOfMany } = this.#parts;
    if (isOneOfMany) warnForAll(host, what, text);
    else host.warn(text, { group });
  }

  #warnOf(id: NodeId, warning: typeof oldNodeWarning): void {
    const { host, group } = this.#parts;
    if (!this.#oldNodes.has(id)) host.warn(warning(group, host.id, id));
    this.#oldNodes.add(id);
  }
}
