import { type Channel, type NodeId, TimeoutError } from "@coterie/host";
import type { LeaderInspection } from "@coterie/log-engine";
import type { MessageBody } from "../../consensus-protocol.ts";
import type { LeaderMessage } from "../../core/replication-state.ts";
import type { GreetingAnswer } from "../../gen/leader.ts";

// A leader sends nothing to a member that it has removed, so a member that was down at that time campaigns for ever. The leader
// therefore replies to such a node with a notice: a greeting answer with the mark 0, which no folder has. Earlier versions ignore
// it. The notice only changes what the node tells its callers and its operator, because the node may be added again.

/** These messages get no notice: they are notices themselves, or were sent just before the removal. */
const responses = new Set(["greetingAnswer", "appendResponse", "heartbeatResponse"]);

/** Tells removed nodes about their removal, and explains this node's own removal. */
export class RemovalNotice {
  readonly #group: string;
  readonly #inspect: () => LeaderInspection;
  /** The leader that has sent the latest notice, until a leader treats this node as a member again. */
  #from: NodeId | undefined;

  constructor(group: string, inspect: () => LeaderInspection) {
    this.#group = group;
    this.#inspect = inspect;
  }

  /** Returns the channel, which now also sends and receives notices. */
  overhear<Body extends MessageBody>(channel: Channel<LeaderMessage<Body>>): Channel<LeaderMessage<Body>> {
    const receive = channel.receive.bind(channel);
    channel.receive = (receiver) =>
      receive((from, message) => {
        const kind = message.body?.$case ?? "";
        const answer = kind === "greetingAnswer" ? (message.body!.value as GreetingAnswer) : undefined;
        if (answer?.mark === 0) return this.#onNotice(from, answer);
        if (kind === "heartbeat" || kind === "appendRequest") this.#from = undefined;
        else if (!responses.has(kind)) this.#notify(channel, from);
        receiver(from, message);
      });
    return channel;
  }

  #notify<Body>(channel: Channel<LeaderMessage<Body>>, to: NodeId): void {
    const { role, term, members, commitIndex } = this.#inspect();
    if (role !== "leader" || members.index > commitIndex || members.all.includes(to)) return;
    const value: GreetingAnswer = { mark: 0, stranger: false, membersIndex: members.index };
    channel.send(to, { term, body: { $case: "greetingAnswer", value } as Body });
  }

  #onNotice(from: NodeId, { membersIndex = 0 }: GreetingAnswer): void {
    // A former leader may not know that this node was added.
    if (membersIndex >= this.#inspect().members.index) this.#from = from;
  }

  /** Whether a leader has told this node that it is not a member. */
  get isRemoved(): boolean {
    return this.#from !== undefined;
  }

  /** What has happened and what to do; undefined unless this node was told that it is not a member. */
  get text(): string | undefined {
    if (this.#from === undefined) return undefined;
    const { id } = this.#inspect();
    return `${id} is not a member of group "${this.#group}": the leader ${this.#from} reports that it was removed. Use another member, or call addVoter("${id}") there.`;
  }

  /** Throws the error of a call. If the call has timed out because this node was removed, the error says so. */
  readonly explain = (error: unknown): never => {
    const { text } = this;
    if (text !== undefined && error instanceof TimeoutError)
      error.message = `${text} The call has timed out${error.mayCommit ? ", and may still be committed" : ""}.`;
    throw error;
  };
}
