import { type Closable, checkNode, closable } from "@coterie/node-kit";
import type { AllowUndefined } from "@coterie/options";
import type { Transport } from "@coterie/ports";
import { refuseAsyncGreeting } from "../greeting.ts";
import { type ZmqTransportOptions, zmqSettings } from "../options.ts";

/** Loads the addon of libzmq, without opening a socket. Throws `InvalidOptionError` if the addon cannot run here. */
export async function checkLibzmq(): Promise<void> {
  await (await import("./open-sockets.ts")).loadLibzmq();
}

/** What `createZmqTransport` resolves with, and what a memory network's `transport` returns. */
export type TransportHandle = Transport & Closable;

/**
 * Creates a transport that speaks ZeroMQ's protocol, and resolves when peers can connect. Its sockets are loaded only now.
 *
 * Throws `AddressInUseError`, `InvalidAddressError`, `InvalidNodeIdError`, `InvalidOptionError`, `UnsupportedNodeError`.
 */
export async function createZmqTransport(
  options: AllowUndefined<ZmqTransportOptions, "security" | "certificates">,
): Promise<TransportHandle> {
  checkNode();
  const settings = zmqSettings(options as ZmqTransportOptions);
  refuseAsyncGreeting(settings.greeting);
  const { openZmqTransport } = await import("./transport.ts");
  return closable(await openZmqTransport(settings));
}
