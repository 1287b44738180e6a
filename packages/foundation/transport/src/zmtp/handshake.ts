import { handshakeRecord } from "../security/first-bytes.ts";
import { handshakeFailures } from "../sockets.ts";
import type { ForeignSign } from "../zmq/foreign-sockets.ts";
import { commandBody, commandData, ProtocolError } from "./frames.ts";

/** One end of a security handshake, without I/O. */
export interface Mechanism {
  readonly name: "NULL" | "CURVE" | "TLS";
  readonly isServer: boolean;
  /** The command that this end sends after the greetings, if it begins. */
  start(): Buffer | undefined;
  /** Handles a command of the peer. Throws `ProtocolError`. */
  step(body: Buffer): Step;
}

export interface Step {
  readonly reply?: Buffer;
  /** Set if the connection ends after the reply. */
  readonly refused?: true;
  /** The peer's metadata, once the handshake is complete. */
  readonly metadata?: Buffer;
  /** Protects all frames after the reply. */
  readonly cipher?: Cipher;
}

export interface Cipher {
  /** By how many bytes a sealed body is longer. */
  readonly overheadBytes: number;
  /** Returns the body of the frame that carries this frame. */
  seal(flags: number, body: Uint8Array): Uint8Array;
  /** The reverse of `seal`. Throws `ProtocolError`. */
  open(sealed: Buffer): { readonly flags: number; readonly body: Buffer };
}

/** The handshake shows that the peer speaks another protocol. */
export class ForeignHandshake extends ProtocolError {
  readonly sign: ForeignSign;

  constructor(sign: ForeignSign, message: string, reason?: string) {
    super(message, reason);
    this.sign = sign;
  }
}

export function nullMechanism(metadata: Buffer): Mechanism {
  return {
    name: "NULL",
    isServer: false,
    start: () => commandBody("READY", metadata),
    step: (body) => ({ metadata: expectCommand("READY", body) }),
  };
}

/**
 * Sends READY only after the client has. A libzmq socket of the wrong type would otherwise often close before it names its type,
 * and look like a peer that has stopped.
 */
export function nullServer(metadata: Buffer): Mechanism {
  return {
    ...nullMechanism(metadata),
    start: () => undefined,
    step: (body) => ({ metadata: expectCommand("READY", body), reply: commandBody("READY", metadata) }),
  };
}

/** For a server that accepts only TLS. No client has this mechanism, so each one reports that the mechanisms differ. */
export const refusingMechanism: Mechanism = {
  name: "TLS",
  isServer: true,
  start: () => undefined,
  step: () => ({ refused: true }),
};

/** Returns the data of a command. Throws `ProtocolError` if it is another command, or its data has the wrong length. */
export function expectCommand(
  name: string,
  body: Buffer,
  bytesMin = 0,
  bytesMax: number = body.length,
): Buffer {
  if (commandData("ERROR", body) !== undefined)
    throw new ProtocolError("the peer refuses the handshake", handshakeFailures.key);
  const data = commandData(name, body);
  if (data === undefined || data.length < bytesMin || data.length > bytesMax)
    throw new ProtocolError(`a valid ${name} was expected`);
  return data;
}

export const greetingBytes = 64;
/** The signature and the major version. Each end sends the rest once it has these bytes of the other end. */
export const greetingStartBytes = 11;

export function greetingOf({ name, isServer }: Mechanism): Buffer {
  const greeting = Buffer.alloc(greetingBytes);
  greeting[0] = 0xff;
  greeting.set([1, 0x7f, 3, 1], 8);
  greeting.write(name, 12, "latin1");
  greeting[32] = Number(isServer);
  return greeting;
}

/** Checks as much of the peer's greeting as has arrived. Throws `ProtocolError`. */
export function checkGreeting(theirs: Buffer, own: Buffer): void {
  const hasStart = theirs.length >= greetingStartBytes;
  // A node with a secret tries TLS first, also with a peer that has only CURVE.
  if (theirs[0] === handshakeRecord) throw new ProtocolError("the peer speaks TLS");
  if (theirs[0] !== 0xff || (hasStart && ((theirs[9]! & 1) === 0 || theirs[10]! < 3)))
    throw new ForeignHandshake("handshake", "the peer does not speak ZMTP 3");
  if (theirs.length === greetingBytes && theirs.compare(own, 12, 32, 12, 32) !== 0)
    throw new ForeignHandshake(
      "mechanism",
      "the peer has another security mechanism",
      handshakeFailures.mechanism,
    );
}

export type SocketType = "DEALER" | "ROUTER";

const peerTypes: Readonly<Record<SocketType, readonly string[]>> = {
  DEALER: ["ROUTER", "DEALER", "REP"],
  ROUTER: ["DEALER", "ROUTER", "REQ"],
};

export function metadataOf(type: SocketType, routingId = ""): Buffer {
  return Buffer.concat(
    Object.entries({ "Socket-Type": type, Identity: routingId }).map(([name, text]) => {
      const value = Buffer.from(text);
      const size = Buffer.alloc(4);
      size.writeUInt32BE(value.length);
      return commandBody(name, size, value);
    }),
  );
}

/** Returns the peer's routing id, which may be empty. Throws `ProtocolError` if its socket cannot talk to one of type `own`. */
export function readMetadata(metadata: Buffer, own: SocketType): string {
  const properties = new Map<string, string>();
  for (let at = 0; at < metadata.length;) {
    const nameEnd = at + 1 + metadata[at]!;
    const end = nameEnd + 4 + (nameEnd + 4 > metadata.length ? 0 : metadata.readUInt32BE(nameEnd));
    if (end > metadata.length) throw new ProtocolError("the metadata is truncated");
    const name = metadata.toString("latin1", at + 1, nameEnd).toLowerCase();
    properties.set(name, metadata.toString("latin1", nameEnd + 4, end));
    at = end;
  }
  if (!peerTypes[own].includes(properties.get("socket-type") ?? ""))
    throw new ForeignHandshake("handshake", `the peer's socket cannot talk to a ${own}`);
  const routingId = properties.get("identity") ?? "";
  if (routingId.length > 255) throw new ProtocolError("the routing id is too long");
  return routingId;
}
