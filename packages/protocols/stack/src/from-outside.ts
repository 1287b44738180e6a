// What a process that is no member, such as an operator's command, can ask of a stack.

import type { Method, Rpc } from "@coterie/node-kit/rpc";
import type { NodeId, Wait } from "@coterie/ports";
import { MembershipError } from "./errors.ts";
import { methodsOf } from "./methods.ts";
import type { StackStatus } from "./status/records.ts";

export interface RemoveOptions extends Wait {
  /** The `name` of the stack. */
  readonly name: string;
  /** The nodes to ask. The host of `rpc` must have their addresses. */
  readonly peers: readonly NodeId[];
}

/**
 * Asks a member to remove a node, from a process that is no member. By default, it waits for 60 seconds. Throws `MembershipError`,
 * the errors of a call, or the signal's reason.
 */
export async function removeNode(rpc: Rpc, id: NodeId, options: RemoveOptions): Promise<void> {
  await askMember(rpc, methodsOf(options.name).remove, id, {
    ...options,
    peers: options.peers.filter((peer) => peer !== id),
  });
}

/** Asks a member to drop a group, from a process that is no member. It waits and throws like `removeNode`. */
export async function dropGroup(rpc: Rpc, group: string, options: RemoveOptions): Promise<void> {
  await askMember(rpc, methodsOf(options.name).drop, group, options);
}

/** Asks a member for the state of the whole stack, from a process that is no member. It waits and throws like `removeNode`. */
export function stackStatus(rpc: Rpc, options: RemoveOptions): Promise<StackStatus> {
  return askMember(rpc, methodsOf(options.name).status, null, options);
}

async function askMember<Request, Response>(
  rpc: Rpc,
  method: Method<Request, Response>,
  subject: Request,
  options: RemoveOptions,
): Promise<Response> {
  const { name, peers, signal, timeoutMs = 60_000 } = options;
  const methods = methodsOf(name);
  const asMember = async (peer: NodeId): Promise<NodeId> => {
    const { nodes, hasData } = await rpc.call(peer, methods.roster, null, { signal, retryMs: 500 });
    if (hasData && nodes.some((node) => node.id === peer && node.state === "member")) return peer;
    throw new MembershipError(`${peer} is no member.`);
  };
  const member = await Promise.any(peers.map(asMember)).catch((cause: unknown) => {
    signal?.throwIfAborted();
    throw new MembershipError(
      `None of ${peers.join(", ")} answers as a member. Check their addresses, the cluster's name and the secret.`,
      { cause },
    );
  });
  return rpc.call(member, method, subject, { signal, timeoutMs });
}
