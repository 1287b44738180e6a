import type { Transport } from "@coterie/transport";
import type { ExecutionContext } from "ava";
import { text } from "./text.ts";
import { type listenOnLoopback, until } from "./zmq.ts";

/** Connects `a` to `b`, restarts `b` at the same address, and checks that `a` reaches it again. Returns `a`. */
export async function reachAfterRestart(
  t: ExecutionContext,
  node: typeof listenOnLoopback,
  listen: string,
): Promise<Transport> {
  const a = await node(t, "a", { reconnectMs: 10 });
  const first = await node(t, "b", { listen });
  const { address } = first;
  const heard: string[] = [];
  first.open("text", text).receive((_, message) => heard.push(message));
  a.connect("b", address);
  const channel = a.open("text", text);
  channel.send("b", "one");
  await until(t, () => heard.length === 1, "the first incarnation is reached");
  await first[Symbol.asyncDispose]();
  const second = await node(t, "b", { listen: address });
  second.open("text", text).receive((_, message) => heard.push(message));
  await until(t, () => channel.send("b", "two") && heard.length > 1, "the second incarnation is reached");
  return a;
}
