import type { Host } from "@coterie/node-kit";
import { createRpc, createStreams, type Method, type Rpc, type Streams } from "@coterie/node-kit/rpc";
import { AskRequest, FollowRequest, FollowResponse, ForwardRequest, ForwardResponse } from "../gen/follow.ts";
import { CommandGate } from "./command-gate.ts";

/**
 * The methods that members provide for nodes without a vote. The first two are for nodes with a copy of the state, the others
 * are for nodes without a copy.
 */
export interface Methods {
  readonly follow: Method<FollowRequest, FollowResponse>;
  readonly forward: Method<ForwardRequest, ForwardResponse>;
  readonly order: Method<AskRequest, ForwardResponse>;
  readonly ask: Method<AskRequest, ForwardResponse>;
}

export const methods: Methods = {
  follow: { name: "Follow", request: FollowRequest, response: FollowResponse },
  forward: { name: "Forward", request: ForwardRequest, response: ForwardResponse },
  order: { name: "Order", request: AskRequest, response: ForwardResponse },
  ask: { name: "Ask", request: AskRequest, response: ForwardResponse },
};

/** The names of a group's two channels: for calls, and for copies of the state. */
export function channelsOf(group: string): { readonly calls: string; readonly copies: string } {
  return { calls: `follow:${group}`, copies: `copy:${group}` };
}

const gates: WeakMap<Rpc, CommandGate> = new WeakMap();

/** The gate for the commands that arrive at this rpc. Every node opens it with the rpc, because it may have been a member before. */
export function gateOf(host: Host, calls: Rpc): CommandGate {
  const gate = gates.get(calls) ?? new CommandGate(host, calls, [methods.forward, methods.order]);
  gates.set(calls, gate);
  return gate;
}

/** The stream of a copy: an index, the length of a `FollowedHistory`, that history, and the state at the index. */
export const copyStream = "state";
export const indexBytes = 8;
export const lengthBytes = 4;

/** How often a member responds even without new entries, so that its followers know that it is alive. */
export const heartbeatMs = 250;
/** After this long without a response, a follower switches to another member. */
export const silenceMs: number = 3 * heartbeatMs;

/**
 * The channels between the members of a group and its followers. A node that switches between the two roles opens the channels
 * once and uses them for both. Requests for the other role are refused at once, and no running call is lost.
 */
export interface FollowChannels extends Disposable {
  readonly calls: Rpc;
  readonly copies: Streams;
}

/** `patienceMs`: the transfer of a copy fails after this long without data. */
export function openFollowChannels(
  host: Host,
  group: string,
  patienceMs: number = silenceMs,
): FollowChannels {
  const channels = channelsOf(group);
  const calls = createRpc(host, { channel: channels.calls, answersMax: 1_024 });
  gateOf(host, calls);
  const copies = createStreams(host, { channel: channels.copies, silenceMs: patienceMs, resumesMax: 1 });
  return {
    calls,
    copies,
    [Symbol.dispose]: () => {
      calls[Symbol.dispose]();
      copies[Symbol.dispose]();
    },
  };
}

/** The code of a refusal whose command is newer than the member. The follower throws `MembersBehindError` for it. */
export const commandTooNew = "COMMAND_TOO_NEW";
