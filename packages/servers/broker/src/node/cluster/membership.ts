import { type Consensus, MembersChangeError } from "@coterie/log-engine";
import { Deadline, type Host } from "@coterie/node-kit";
import type { Cancel, NodeId, Wait } from "@coterie/ports";
import { changeMembers, VoteKeeper } from "@coterie/service-kit/internal";
import { nodeCall, openCalls } from "@coterie/service-kit/internal/node";
import type { BrokerOptions } from "../../options.ts";

/** A node that should vote and does not. */
interface Applicant {
  readonly id: NodeId;
  readonly address: string;
  /** Whether its log is empty. A removed node that keeps its folder never comes back. */
  readonly isEmpty: boolean;
  /** Whether it asks to become a member too. */
  readonly joins: boolean;
}

// Each call returns the reason for a refusal, or null.
const applyCall = nodeCall<Applicant, string | null>("broker/apply");
const removeCall = nodeCall<NodeId, string | null>("broker/remove");

const applyEveryMs = 500;
const applyMs = 3_000;
const removeMs = 10_000;

type Member = Consensus<never, unknown, never, unknown>;

/** Adds and removes nodes. The log alone says who is a member: the option `voters` only names the founders. */
export class Membership implements Disposable {
  readonly votes: VoteKeeper;
  /** Set while the leader says that this node is not a member. */
  refusal: string | undefined;
  readonly #host: Host;
  readonly #member: Member;
  readonly #options: Pick<BrokerOptions, "voters" | "join">;
  readonly #beforeAdding: () => Promise<void>;
  readonly #rpc: ReturnType<typeof openCalls>;
  /** The members that have asked this node for a vote. They repeat that, so a new leader learns of them too. */
  readonly #applicants: Set<NodeId> = new Set();
  /** The nodes that a recovery has dropped. Each may return once without `join`. */
  readonly #lost: Set<NodeId>;
  #cancel: Cancel = () => {};
  #isClosed = false;

  constructor(
    host: Host,
    member: Member,
    options: Pick<BrokerOptions, "voters" | "join">,
    beforeAdding: () => Promise<void>,
  ) {
    this.#host = host;
    this.#member = member;
    this.#options = options;
    this.#beforeAdding = beforeAdding;
    const voters = (): NodeId[] => [...options.voters, ...member.status().voters, ...this.#applicants];
    if (options.join) this.#applicants.add(host.id);
    this.votes = VoteKeeper.open(host, member, { group: "broker", voters })!;
    const { members, recoveredIn } = member.inspect();
    this.#lost = new Set(recoveredIn && members.all.length === 1 ? options.voters : []);
    member.on("members", ({ learners }) => {
      for (const id of learners) this.#lost.delete(id);
    });
    this.#rpc = openCalls(host, "broker/members");
    this.#rpc.serve(applyCall, (applicant, { signal }) => this.#admit(applicant, signal));
    this.#rpc.serve(removeCall, (id, { signal }) => this.#remove(id, signal));
    void this.#apply();
  }

  /** Asks for a vote whenever this node should have one and has none. */
  async #apply(): Promise<void> {
    const { id, clock, transport } = this.#host;
    const { voters: founders, join: joins = false } = this.#options;
    const { voters, leader, lastIndex, isRemoved } = this.#member.status();
    if ((joins || founders.includes(id)) && (isRemoved || !voters.includes(id))) {
      const applicant = { id, address: transport.address, isEmpty: lastIndex === 0, joins };
      const others = [...new Set([...voters, ...founders, leader ?? id])].filter((other) => other !== id);
      const calls = others.map((to) => this.#rpc.call(to, applyCall, applicant, { timeoutMs: applyMs }));
      const refusal = (await Promise.any(calls).catch(() => this.refusal)) ?? undefined;
      if (refusal !== undefined && refusal !== this.refusal) this.#host.warn(refusal);
      this.refusal = refusal;
    } else this.refusal = undefined;
    if (!this.#isClosed) this.#cancel = clock.wake(clock.now() + applyEveryMs, () => void this.#apply());
  }

  async #admit(applicant: Applicant, signal: AbortSignal): Promise<string | null> {
    const { id, address, isEmpty } = applicant;
    const joins = applicant.joins || this.#lost.has(id);
    const { leader } = this.#member.status();
    if (leader !== null && leader !== this.#host.id)
      return this.#rpc.call(leader, applyCall, { ...applicant, joins }, { signal });
    await this.#member.verifyLeader({ signal });
    if (!this.#member.inspect().members.all.includes(id)) {
      if (!joins || !isEmpty)
        return `${id} is not a member of the cluster any more. To add it again, start it with an empty folder and --join.`;
      await this.#beforeAdding();
      await changeMembers(this.#member, { type: "add", node: id }, { addressOf: () => address, signal });
    }
    this.#applicants.add(id);
    return null;
  }

  /** Removes a node through the leader. Returns the reason for a refusal, or null. Throws `TimeoutError` and the signal's reason. */
  async remove(id: NodeId, { signal }: Wait): Promise<string | null> {
    const deadline = new Deadline(this.#host.clock, { signal }, removeMs);
    for (;;)
      try {
        const leader = this.#member.status().leader ?? this.#host.id;
        return await this.#rpc.call(leader, removeCall, id, { ...deadline.rest(), silenceMs: applyMs });
      } catch {
        await deadline.pause(
          `The removal of ${id} was not confirmed. It needs a majority of the nodes.`,
          true,
        );
      }
  }

  async #remove(id: NodeId, signal: AbortSignal): Promise<string | null> {
    await this.#member.verifyLeader({ signal });
    const others = this.#member.status().voters.filter((other) => other !== id);
    if (others.length === 0) return `${id} is the only node that votes.`;
    // The log would also count a node that answers but has lost its vote.
    const missing = others.filter((other) => this.votes.isVoting(other) === false);
    const refusal = `Without ${id}, no majority of ${others.join(", ")} would be running. Start them first.`;
    if (2 * missing.length >= others.length) return refusal;
    // The log waits half of this time for silent voters, so its refusal comes before the caller gives up this attempt.
    return changeMembers(this.#member, { type: "remove", node: id }, { signal, timeoutMs: applyMs }).then(
      () => null,
      (error) => (error instanceof MembersChangeError && error.detail ? refusal : Promise.reject(error)),
    );
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#cancel();
    this.#rpc[Symbol.dispose]();
    this.votes[Symbol.dispose]();
  }
}
