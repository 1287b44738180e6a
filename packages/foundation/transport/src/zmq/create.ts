import type { Transport } from "@coterie/ports";
import { UnsupportedNodeError } from "../errors.ts";
import { type ZmqTransportOptions, zmqSettings } from "./options.ts";

/** The oldest supported major version of Node.js, as in `engines` in package.json. */
const majorLeast = 22;

/** Throws `UnsupportedNodeError`. Package managers only warn about an older Node.js, which fails later in obscure ways. */
export function checkNode(version: string = process.versions.node): void {
  if (Number.parseInt(version, 10) < majorLeast) throw new UnsupportedNodeError(version, majorLeast);
}

/** Loads the addon of libzmq, without opening a socket. Throws `InvalidOptionError` if the addon cannot run here. */
export async function checkLibzmq(): Promise<void> {
  await (await import("./open-sockets.ts")).loadLibzmq();
}

/**
 * Creates a transport that speaks ZeroMQ's protocol, and resolves when peers can connect. Its sockets are loaded only now.
 *
 * Throws `AddressInUseError`, `InvalidAddressError`, `InvalidNodeIdError`, `InvalidOptionError`, `UnsupportedNodeError`.
 */
export async function createZmqTransport(options: ZmqTransportOptions): Promise<Transport> {
  checkNode();
  const settings = zmqSettings(options);
  const { openZmqTransport } = await import("./transport.ts");
  return openZmqTransport(settings);
}
