import { askedBy, onCall, onCharter, onPresent, onPromise, questionOf } from "./founding.ts";
import { type Group, Kind, type Message, type Node, Role } from "./group.ts";
import { onAck, onAppend, onAsk, onGrant } from "./leading.ts";
import { isVoter, markOf } from "./logs.ts";

type Handler = (g: Group, node: Node, message: Message) => Message | undefined;

const kinds: Record<number, readonly [name: string, handler: Handler]> = {
  [Kind.ask]: ["request for a vote", onAsk],
  [Kind.grant]: ["vote", onGrant],
  [Kind.append]: ["entries", onAppend],
  [Kind.ack]: ["acknowledgement", onAck],
  [Kind.call]: ["roll call", onCall],
  [Kind.present]: ["answer to the roll call", onPresent],
  [Kind.charter]: ["charter", onCharter],
  [Kind.promise]: ["promise", onPromise],
};

export function kindOf({ kind }: Message): string {
  return kinds[kind]![0];
}

/** What a node in its role sends to another one. */
export function requestOf(g: Group, node: Node, to: Node): Message | undefined {
  if (node.role === Role.follower || node === to) return;
  if (node.role === Role.leader)
    return g.message(Kind.append, node, to.id, node.log, Number(node.commit > 0));
  if (node.heard[to.id]) return;
  if (node.role !== Role.candidate)
    return askedBy(g, node).includes(to) ? questionOf(g, node, to) : undefined;
  return isVoter(g.membersOf(node), to.id) ? g.message(Kind.ask, node, to.id, node.log) : undefined;
}

/** Returns the answer, unless that is a refusal. A folder drops the answers to another one. */
export function receive(g: Group, message: Message): Message | undefined {
  const node = g.nodes[message.to]!;
  if (message.toFolder && markOf(message.toFolder) !== markOf(node.folder)) return;
  return kinds[message.kind]![1](g, node, message);
}

export function exchange(g: Group, message: Message): void {
  const answer = receive(g, message);
  if (answer) receive(g, answer);
}
