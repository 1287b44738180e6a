import type { Socket } from "node:net";

/** The first byte of a TLS record with a handshake message. ZMTP begins with 0xff. */
export const handshakeRecord = 0x16;
const recordHeaderBytes = 5;
const messageHeaderBytes = 4;
/** A ClientHello with a post-quantum key share has about 1,600 bytes. */
const clientHelloBytesMax = 4_096;

/**
 * Tells which protocol a new connection speaks, and leaves its bytes unread. For TLS, it waits for the whole ClientHello, and
 * closes the connection if that is too long. OpenSSL itself would hold up to 128 KiB for an incomplete one.
 */
export function detectProtocol(socket: Socket, detected: (protocol: "tls" | "zmtp") => void): void {
  let bytes: Buffer = Buffer.alloc(0);
  socket.on("data", function read(chunk: Buffer) {
    bytes = Buffer.concat([bytes, chunk]);
    const isTls = bytes[0] === handshakeRecord;
    if (isTls) {
      if (bytes.length < recordHeaderBytes + messageHeaderBytes) return;
      const size = bytes.readUInt16BE(3);
      const isOneMessage = bytes.readUIntBE(recordHeaderBytes + 1, 3) + messageHeaderBytes === size;
      if (size > clientHelloBytesMax || !isOneMessage) return void socket.destroy();
      if (bytes.length < recordHeaderBytes + size) return;
    }
    socket.off("data", read).pause().unshift(bytes);
    detected(isTls ? "tls" : "zmtp");
  });
}
