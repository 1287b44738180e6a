import type { LeaderInspection } from "@coterie/log-engine";
import { TimeoutError } from "@coterie/node-kit";
import type { Cancel, Channel, Clock, NodeId } from "@coterie/ports";
import type { MessageBody } from "../../consensus-protocol.ts";
import type { LeaderMessage } from "../../core/replication-state.ts";
import type { Removed } from "../../gen/leader.ts";

// A leader sends nothing to a member that it has removed. So it sends a notice once the removal is committed. The notice
// only changes what the node tells its callers and its operator, because the node may be added again.
//
// A node may miss the notice, so the leader also replies with one to any request of a node that is no member. A voter campaigns
// without a leader. A node that never campaigns sends empty messages instead, which all cores ignore.

/** The pause between empty messages doubles, up to this many election timeouts. */
const askTimeoutsMax = 32;

export interface RemovalNoticeParts {
  readonly group: string;
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
  readonly inspect: () => LeaderInspection;
}

/** These messages get no notice: they are notices themselves, or were sent just before the removal. */
const responses = new Set(["removed", "appendResponse", "heartbeatResponse"]);

/** Tells removed nodes about their removal, and explains this node's own removal. */
export class RemovalNotice {
  readonly #parts: RemovalNoticeParts;
  /** The leader that has sent the latest notice, until a leader treats this node as a member again. */
  #from: NodeId | undefined;
  /** The latest members that are known to be committed. */
  #members: readonly NodeId[];
  #leads = false;
  #send: (to: NodeId, message: LeaderMessage<never>) => void = () => {};
  #cancelAsking: Cancel | undefined;
  #isStopped = false;

  constructor(parts: RemovalNoticeParts) {
    this.#parts = parts;
    this.#members = parts.inspect().members.all;
  }

  /** Returns the channel, which now also sends and receives notices. */
  overhear<Body extends MessageBody>(channel: Channel<LeaderMessage<Body>>): Channel<LeaderMessage<Body>> {
    this.#send = (to, message) => channel.send(to, message);
    const receive = channel.receive.bind(channel);
    channel.receive = (receiver) =>
      receive((from, message) => {
        const kind = message.body?.$case ?? "";
        if (kind === "removed") return this.#onNotice(from, message.body!.value as Removed);
        if (kind === "heartbeat" || kind === "appendRequest") this.#from = undefined;
        else if (!responses.has(kind) && message.toMark === undefined) this.#reply(from);
        receiver(from, message);
      });
    return channel;
  }

  /** Called when the role has changed, or a configuration was applied. A leader that removes itself steps down first. */
  update(): void {
    const { id, role, leader, members, commitIndex } = this.#parts.inspect();
    const hasLed = this.#leads || role === "leader";
    this.#leads = role === "leader";
    if (members.index <= commitIndex) {
      for (const gone of hasLed ? this.#members.filter((one) => !members.all.includes(one)) : [])
        if (gone === id) this.#from = id;
        else this.#notify(gone);
      this.#members = members.all;
    }
    this.#cancelAsking?.();
    const campaigns = members.isVoter(id) && !members.isWitness(id);
    if (leader === null && !campaigns && members.voters.length > 0 && !this.#isStopped) this.#askAfter(1);
  }

  #askAfter(timeouts: number): void {
    const { clock, electionTimeoutMs, inspect } = this.#parts;
    this.#cancelAsking = clock.wake(clock.now() + timeouts * electionTimeoutMs, () => {
      if (this.isRemoved) return;
      const { id, term, members } = inspect();
      for (const to of members.all) if (to !== id) this.#send(to, { term, body: undefined });
      this.#askAfter(Math.min(2 * timeouts, askTimeoutsMax));
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelAsking?.();
  }

  #reply(to: NodeId): void {
    const { role, members, commitIndex } = this.#parts.inspect();
    if (role === "leader" && members.index <= commitIndex && !members.all.includes(to)) this.#notify(to);
  }

  #notify(to: NodeId): void {
    const { term, members } = this.#parts.inspect();
    const value: Removed = { membersIndex: members.index };
    this.#send(to, { term, body: { $case: "removed", value } as never });
  }

  #onNotice(from: NodeId, { membersIndex }: Removed): void {
    // A former leader may not know that this node was added.
    if (membersIndex >= this.#parts.inspect().members.index) this.#from = from;
  }

  /** Whether a leader has told this node that it is not a member. */
  get isRemoved(): boolean {
    return this.#from !== undefined;
  }

  /** What has happened and what to do; undefined unless this node was told that it is not a member. */
  get text(): string | undefined {
    if (this.#from === undefined) return undefined;
    const { id } = this.#parts.inspect();
    const reason =
      this.#from === id ? "it has removed itself" : `the leader ${this.#from} reports that it was removed`;
    return `${id} is not a member of group "${this.#parts.group}": ${reason}. Use another member, or call addVoter("${id}") there.`;
  }

  /** Throws the error of a call. If the call has timed out because this node was removed, the error says so. */
  readonly explain = (error: unknown): never => {
    const { text } = this;
    if (text !== undefined && error instanceof TimeoutError)
      error.message = `${text} The call has timed out${error.mayCommit ? ", and may still be committed" : ""}.`;
    throw error;
  };
}
