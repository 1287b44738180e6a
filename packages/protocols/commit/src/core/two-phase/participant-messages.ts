import type { NodeId } from "@coterie/ports";
import type { Vote } from "../../gen/commit.ts";
import { type Arbiters, quorumOf } from "../arbiters.ts";
import { type CommitEffect, type Flags, type MessageKind, sendTo } from "../effects.ts";
import { type LogAge, predatesLog } from "../log-age.ts";
import { anyNode } from "../recent-commits.ts";
import {
  arbiterOf,
  originOf,
  ownerNameOf,
  type Site,
  siteKey,
  type TransactionId,
} from "../transaction-id.ts";
import type { Branch } from "./branches.ts";

/** Messages of this node's participants to the coordinator, to the nodes that decide in its place, and to each other. */
export class ParticipantMessages {
  readonly #node: NodeId;
  readonly #age: LogAge;
  readonly #arbiters: Arbiters;
  readonly #sharedData: ReadonlySet<string>;
  readonly #emit: (effect: CommitEffect) => void;

  constructor(
    {
      node,
      log,
      createdAt,
      arbiters,
      sharedData,
    }: LogAge & { readonly arbiters: Arbiters; readonly sharedData: ReadonlySet<string> },
    emit: (effect: CommitEffect) => void,
  ) {
    this.#node = node;
    this.#age = { node, log, createdAt };
    this.#arbiters = arbiters;
    this.#sharedData = sharedData;
    this.#emit = emit;
  }

  vote(branch: Branch, now: number): void {
    const { name, transaction, recovered, peers, phase } = branch;
    const members = this.#arbiters.membersOf(transaction);
    if (arbiterOf(transaction) !== "acceptors") {
      const unsure = this.#mayHaveLostQuorum(branch);
      const flags = { unsure, recovered, forced: phase === "forced", shared: this.#sharedData.has(name) };
      return this.sendToCoordinator(name, transaction, { $case: "yes", value: members.length === 0 }, flags);
    }
    // A recovered transaction does not count as a vote, and its participant may not know which other votes are needed.
    if (recovered) return this.#arbiters.terminate(transaction, members, now);
    const participants = [{ node: this.#node, name }, ...peers];
    this.#sendToAcceptors(name, transaction, { participants, readOnly: false });
  }

  /** Asks the deciding nodes, if there are any, to end the transaction. */
  terminate({ name, transaction }: Branch, now: number): void {
    const members = this.#arbiters.membersOf(transaction);
    const asker = { node: this.#sharedData.has(name) ? anyNode : this.#node, name: ownerNameOf(name) };
    if (members.length > 0) this.#arbiters.terminate(transaction, members, now, asker);
  }

  /** Whether this node may have had a record of the transaction's quorum, and has lost or discarded it. */
  #mayHaveLostQuorum({ transaction, peers, hasStoredPeers, hasNoQuorum, recovered }: Branch): boolean {
    if (hasNoQuorum) return false;
    const mayBeLost = recovered && predatesLog(this.#age, transaction);
    if (!mayBeLost && !this.#arbiters.mayHaveDiscarded(transaction)) return false;
    const nodes = [this.#node, originOf(transaction)?.node ?? this.#node, ...peers.map(({ node }) => node)];
    return (recovered && !hasStoredPeers) || quorumOf(nodes).length > 0;
  }

  /** Reports that the participant has changed nothing. The acceptors need this vote too, because others may have changes. */
  readOnly(name: string, transaction: TransactionId, participants: readonly Site[]): void {
    this.sendToCoordinator(name, transaction, { $case: "readOnly", value: true });
    if (arbiterOf(transaction) === "acceptors")
      this.#sendToAcceptors(name, transaction, { participants: [...participants], readOnly: true });
  }

  /** Paxos Commit: the vote goes directly to the acceptors, which saves the hop through the coordinator. */
  #sendToAcceptors(name: string, transaction: TransactionId, vote: Omit<Vote, "members">): void {
    const value: Vote = { ...vote, members: [...this.#arbiters.membersOf(transaction)] };
    for (const to of value.members) this.send(to, name, transaction, { $case: "vote", value });
  }

  refuse(name: string, transaction: TransactionId, reason: string): void {
    this.sendToCoordinator(name, transaction, { $case: "no", value: { reason, conflict: false } });
  }

  done(name: string, transaction: TransactionId, heuristic: boolean, unsure: boolean = false): void {
    this.sendToCoordinator(name, transaction, { $case: "done", value: { heuristic } }, { unsure });
  }

  /** Asks the other participants for the decision. */
  askPeers({ name, transaction, peers, incarnations }: Branch): void {
    for (const peer of peers) {
      const message = { transaction, participant: peer.name, incarnation: incarnations?.get(siteKey(peer)) };
      this.#emit({
        type: "send",
        to: peer.node,
        message: { ...message, kind: { $case: "ask", value: name } },
      });
    }
  }

  sendToCoordinator(name: string, transaction: TransactionId, kind: MessageKind, flags?: Flags): void {
    const coordinator = originOf(transaction)?.node;
    if (coordinator !== undefined) this.#emit(sendTo(coordinator, transaction, kind, name, flags));
  }

  send(to: NodeId, participant: string, transaction: TransactionId, kind: MessageKind): void {
    this.#emit(sendTo(to, transaction, kind, participant));
  }
}
