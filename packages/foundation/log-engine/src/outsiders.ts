import { errorText, type Host } from "@coterie/node-kit";
import { RemoteError, StreamFailedError } from "@coterie/node-kit/rpc";
import { refuseAsync, shareClass, syncResult } from "@coterie/options";
import type { Channel, NodeId } from "@coterie/ports";
import { MemberRefusedError } from "./errors.ts";
import type { LogErrors } from "./protocol.ts";
import { warnOfMachine } from "./warn.ts";

const outsider = "LOG_OUTSIDER";

/**
 * A node that is neither a member nor trusted asked for the group's state, or tried to commit a command directly.
 * - May have happened: no
 * - What to do: If the service uses access rights, open it with the `rights` option on this node too. Otherwise, make the
 *   call on a member.
 */
export class OutsiderError extends Error {
  readonly code = "LOG_OUTSIDER";
  override readonly name = "OutsiderError";
  readonly mayCommit = false;
  constructor(node: NodeId, group: string) {
    super(
      `${node} is not a member of group ${group}, and only members receive its state. Send requests to a member instead. If the service has access rights, open it with the option rights.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(OutsiderError, "log-engine.OutsiderError");
}

/** The refusal that a member has sent to a node that it does not trust; undefined for any other error. */
export function refusalIn(error: unknown, member: NodeId): MemberRefusedError | undefined {
  const isRemote = error instanceof RemoteError || error instanceof StreamFailedError;
  if (!isRemote || error.remoteCode !== outsider) return undefined;
  return new MemberRefusedError(member, outsider, error.remoteMessage);
}

/** A promise would admit every node. Throws `OptionError` for an `async` function. Any other promise stops the host. */
export function checkedIsMember(
  host: Host,
  isMember: (node: NodeId) => boolean,
  { OptionError }: LogErrors,
): (node: NodeId) => boolean {
  refuseAsync("isMember", isMember, OptionError);
  return (node) => {
    const result = isMember(node);
    try {
      return syncResult("isMember", result, OptionError);
    } catch (error) {
      if (!host.failed.aborted) warnOfMachine(host, errorText(error));
      host.fail(error as Error);
      return false;
    }
  };
}

/** The largest number of refused nodes that are reported. */
const toldMax = 100;

/**
 * Returns a channel that only receives messages from members. Without `isMember`, every node that the host accepts counts as a
 * member. `keptOut` is called once for each other node.
 */
export function ofMembers<Message>(
  channel: Channel<Message>,
  isMember: ((node: NodeId) => boolean) | undefined,
  keptOut: (node: NodeId) => void = () => {},
): Channel<Message> {
  if (isMember === undefined) return channel;
  const told = new Set<NodeId>();
  return {
    name: channel.name,
    send: (to, message, options) => channel.send(to, message, options),
    drained: (to) => channel.drained(to),
    receive: (receiver) =>
      channel.receive((from, message) => {
        if (isMember(from)) receiver(from, message);
        else if (told.size < toldMax && !told.has(from)) {
          told.add(from);
          keptOut(from);
        }
      }),
    [Symbol.dispose]: () => channel[Symbol.dispose](),
  };
}
