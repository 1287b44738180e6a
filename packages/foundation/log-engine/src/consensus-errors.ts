import { shareClass } from "@coterie/options";
import { GroupError } from "./errors.ts";

// Errors of logs that elect a leader, in addition to those of any log. Protocols extend these classes.

/**
 * Members of one group were bootstrapped with different `voters`, `witness`, `commitQuorum` or `weights`, so they would
 * count votes differently. Or a founder has lost its disk and has begun the group a second time.
 * The node has stopped; if several groups share the host, only this group has stopped.
 * - May have happened: not applicable
 * - What to do: Keep the data folder of the node that holds your data. Start the other nodes with empty data folders and `voters: []`,
 *   then add them with `addVoter`.
 */
export class FirstMembersError extends GroupError {
  readonly code: string = "LOG_FIRST_MEMBERS";
  override readonly name = "FirstMembersError";
  /** The member that disagrees. */
  readonly member: string;
  /** The initial members according to this member's options or log. */
  readonly here: string;
  /** The initial members according to the other member. */
  readonly there: string;
  constructor(member: string, here: string, there: string) {
    super(
      here === there
        ? `This node's group and that of ${member} both began with ${here}, but have different histories. Probably the group has begun again, or one side was restored and adopted. Keep the folders that have your data. Start each other node with an empty folder and voters: [], and call addVoter for it on a node that you keep. The commands that such a node has acknowledged are only in its old folder.`
        : `This node's group began with ${here}, but that of ${member} began with ${there}. So they are two groups with the same name. Changing voters does not add a node to a group. Find out which node has the data to keep, and do not change its folder. Start each other node with an empty folder and voters: [], and call addVoter for it on the node that you keep. If there is no data yet, give all nodes the same voters, witness and commitQuorum, and empty folders.`,
    );
    this.member = member;
    this.here = here;
    this.there = there;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    FirstMembersError,
    "log-engine.FirstMembersError",
  );
}

/**
 * A voter has started with an empty data folder. It has lost its earlier votes and acknowledgements, so it does not count until it
 * has caught up. The leader then gives it the vote back.
 * - May have happened: not applicable
 * - What to do: Keep the other voters running, and replace no other folder until `status().lostDiskSeenBy` is gone.
 */
export class LostDiskError extends Error {
  readonly code: string = "LOG_LOST_DISK";
  override readonly name = "LostDiskError";
  constructor(group: string, id: string, member: string) {
    super(
      `${id} has an empty folder for group ${group}, but ${member} knows that it had another one before. It gets its vote back once it has caught up with a leader. Replace no other folder until then.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(LostDiskError, "log-engine.LostDiskError");
}

/**
 * Only the leader can perform this operation, and this member is not the leader.
 * - May have happened: no
 * - What to do: Repeat the call on the member named in `leader`. If `leader` is `null`, wait until a leader is elected.
 */
export class NotLeaderError extends Error {
  readonly code: string = "LOG_NOT_LEADER";
  override readonly name = "NotLeaderError";
  readonly mayCommit = false;
  /** The leader, as far as this member knows. */
  readonly leader: string | null;
  constructor(what: string, leader: string | null) {
    super(
      `Only the leader can ${what}. ${leader === null ? "No leader is known now." : `The leader is ${leader}: ask it.`}`,
    );
    this.leader = leader;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(NotLeaderError, "log-engine.NotLeaderError");
}

const refusals = {
  "in-progress":
    "Another change of members is under way, or this leader has not committed anything yet. Try again soon.",
  changed: "The members have changed since you read them. Read them again, then decide.",
  "no-such-configuration": "A group needs at least one voter, and may list each member only once.",
  witnesses:
    "A group can have one witness, and needs another voter that can lead. Add a witness only once the group has two voters.",
  quorum:
    "commitQuorum must not exceed the number of voters, and cannot be combined with a witness. Pass a suitable `commitQuorum` with the change.",
  "other-kind":
    "A full member cannot become a witness, nor a witness a full member. Remove it and add a new node.",
  "is-witness": "It is a witness: it holds no commands, and cannot lead.",
  "is-voter": "It is already a voter.",
  "no-voter": "It is not a voter of the group.",
  "no-learner": "It is not a learner of the group. Add it first.",
  behind: "It has not caught up in time. It stays a learner; promote it later.",
  "leadership-lost":
    "This member lost the leadership. The next leader completes or drops the change. Check the members before you retry.",
} as const;

/**
 * Programs may have a `switch` over all values of `reason`, so newer refusals use the reason `quorum` and put their own name in
 * `detail`.
 */
const details = {
  weights:
    "Either all voters have a weight or none, and one weight must be above 0. Weights cannot be combined with a witness or a `commitQuorum`. Pass `weights` with the change.",
  unreachable: "The group would be left without a reachable majority.",
  "other-group":
    "It has another group of this name, so it refuses this one. Find out which group has the data to keep, and make the call there. Start the nodes of the other group with empty folders and voters: [].",
} as const;

type Refusal = keyof typeof refusals;
type Detail = keyof typeof details;

function isDetail(reason: Refusal | Detail): reason is Detail {
  return reason in details;
}

/**
 * A membership change was rejected, or the leader lost its leadership during the change. `reason` identifies the cause.
 * - May have happened: check `mayCommit`
 * - What to do: Follow the advice in the message. If `mayCommit` is true, check the current members before you retry.
 */
export class MembersChangeError extends Error {
  readonly code: string = "LOG_MEMBERS_CHANGE";
  override readonly name = "MembersChangeError";
  readonly reason: Refusal;
  /** Distinguishes newer refusals that share a `reason`. */
  readonly detail: Detail | undefined;
  readonly mayCommit: boolean;
  constructor(reason: Refusal | Detail, id?: string, more?: string) {
    const text = isDetail(reason) ? details[reason] : refusals[reason];
    super(`${id === undefined ? "" : `${id}: `}${text}${more === undefined ? "" : ` ${more}`}`);
    this.reason = isDetail(reason) ? "quorum" : reason;
    this.detail = isDetail(reason) ? reason : undefined;
    this.mayCommit = reason === "leadership-lost";
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    MembersChangeError,
    "log-engine.MembersChangeError",
  );
}

const failures = {
  unreachable: "does not answer",
  refused: "cannot campaign",
  "no-voter": "can no longer lead",
  superseded: "was replaced by another successor",
  timeout: "has not won an election in time",
  kept: "has lost the election",
  leads: "is already the leader",
  nobody: "there is no other voter",
} as const;

/**
 * Leadership was not transferred. `reason` identifies the cause.
 * - May have happened: no
 * - What to do: Make sure that the target node is a running voter, then retry. Alternatively, transfer leadership to a different node.
 */
export class TransferFailedError extends Error {
  readonly code: string = "LOG_TRANSFER_FAILED";
  override readonly name = "TransferFailedError";
  readonly mayCommit = false;
  readonly reason: keyof typeof failures;
  /** `to`: the successor, or null if there was none. */
  constructor(to: string | null, reason: keyof typeof failures) {
    super(
      to === null
        ? `The leadership was not transferred: ${failures[reason]}. Add a voter that can lead first.`
        : `The leadership was not transferred: ${to} ${failures[reason]}. Try again, or name another successor.`,
    );
    this.reason = reason;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    TransferFailedError,
    "log-engine.TransferFailedError",
  );
}
