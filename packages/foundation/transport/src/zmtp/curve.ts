/**
 * The CURVE mechanism (ZeroMQ RFC 25 and 26). C and S are the permanent public keys of client and server, C' and S' their keys
 * for this connection.
 *
 *     HELLO     version, padding, C', nonce, box(zeros)         between C' and S
 *     WELCOME   nonce, box(S', cookie)                          between S and C'
 *     INITIATE  cookie, nonce, box(C, vouch, metadata)          between C' and S'; vouch = nonce, box(C', S) between C and S'
 *     READY     nonce, box(metadata)                            between S' and C'
 *     MESSAGE   nonce, box(flags, body)                         between C' and S'
 */
import { randomBytes, timingSafeEqual } from "node:crypto";
import { unknownKeyStatus } from "../security/key-check.ts";
import { Box, type BoxKeys, transientKeys } from "./box.ts";
import { command, commandBody, more, ProtocolError } from "./frames.ts";
import { type Cipher, expectCommand, type Mechanism, type Step } from "./handshake.ts";

export { permanentKeys } from "./box.ts";

const cookieBytes = 96;
/** Within a box, the flag of a command has another value than in a frame's header. */
const sealedCommand = 0x02;

/** The short nonces of one connection. Each end counts up, so a repeated or reordered frame is noticed. */
class Nonces {
  #sent = 0n;
  #received = -1n;

  next(): Buffer {
    const nonce = Buffer.allocUnsafe(8);
    nonce.writeBigUInt64BE(++this.#sent);
    return nonce;
  }

  /** Returns the nonce at the start of `data`. Throws `ProtocolError` if it is not above all earlier nonces. */
  take(data: Buffer): Buffer {
    const nonce = data.readBigUInt64BE(0);
    if (nonce <= this.#received) throw new ProtocolError("a nonce is repeated");
    this.#received = nonce;
    return data.subarray(0, 8);
  }
}

function cipherOf(box: Box, nonces: Nonces, isServer: boolean): Cipher {
  const own = `CurveZMQMESSAGE${isServer ? "S" : "C"}`;
  const theirs = `CurveZMQMESSAGE${isServer ? "C" : "S"}`;
  return {
    overheadBytes: 33,
    seal(flags, body) {
      const plain = Buffer.allocUnsafe(1 + body.length);
      plain[0] = (flags & more) | (flags & command ? sealedCommand : 0);
      plain.set(body, 1);
      const nonce = nonces.next();
      return commandBody("MESSAGE", nonce, box.seal(own, nonce, plain));
    },
    open(sealed) {
      const data = expectCommand("MESSAGE", sealed, 25);
      const plain = box.open(theirs, nonces.take(data), data.subarray(8));
      const body = Buffer.allocUnsafeSlow(plain.length - 1);
      plain.copy(body, 0, 1);
      return { flags: (plain[0]! & more) | (plain[0]! & sealedCommand ? command : 0), body };
    },
  };
}

export function curveClient(own: BoxKeys, serverKey: Buffer, metadata: Buffer): Mechanism {
  const nonces = new Nonces();
  let transient: BoxKeys;
  let first: Box;
  let session: Box | undefined;

  function welcome(body: Buffer): Step {
    const data = expectCommand("WELCOME", body, 160, 160);
    const plain = first.open("WELCOME-", data.subarray(0, 16), data.subarray(16));
    const serverTransient = plain.subarray(0, 32);
    session = new Box(transient, serverTransient);
    const vouchNonce = randomBytes(16);
    const vouched = Buffer.concat([transient.publicKey, serverKey]);
    const vouch = new Box(own, serverTransient).seal("VOUCH---", vouchNonce, vouched);
    const nonce = nonces.next();
    const content = Buffer.concat([own.publicKey, vouchNonce, vouch, metadata]);
    const box = session.seal("CurveZMQINITIATE", nonce, content);
    return { reply: commandBody("INITIATE", plain.subarray(32), nonce, box) };
  }

  return {
    name: "CURVE",
    isServer: false,
    start() {
      transient = transientKeys();
      first = new Box(transient, serverKey);
      const nonce = nonces.next();
      const box = first.seal("CurveZMQHELLO---", nonce, new Uint8Array(64));
      return commandBody("HELLO", Uint8Array.of(1, 0), new Uint8Array(72), transient.publicKey, nonce, box);
    },
    step(body) {
      if (session === undefined) return welcome(body);
      const data = expectCommand("READY", body, 24);
      return {
        metadata: session.open("CurveZMQREADY---", nonces.take(data), data.subarray(8)),
        cipher: cipherOf(session, nonces, false),
      };
    },
  };
}

/** Returns the first of the server's keys for which the client has sealed its HELLO. Throws `ProtocolError`. */
function openHello(keys: readonly BoxKeys[], client: Buffer, nonce: Buffer, sealed: Buffer): [BoxKeys, Box] {
  const own = keys[0]!;
  const box = new Box(own, client);
  try {
    box.open("CurveZMQHELLO---", nonce, sealed);
    return [own, box];
  } catch (error) {
    if (keys.length === 1) throw error;
    return openHello(keys.slice(1), client, nonce, sealed);
  }
}

/**
 * A server has one key pair for each of its secrets. `admits` is asked once the client has proven that it has the secret key of
 * its public key.
 */
export function curveServer(
  keys: readonly BoxKeys[],
  metadata: Buffer,
  admits: (key: Buffer) => boolean,
): Mechanism {
  const nonces = new Nonces();
  let welcomed: { own: BoxKeys; transient: BoxKeys; clientTransient: Buffer; cookie: Buffer } | undefined;

  function hello(body: Buffer): Step {
    const data = expectCommand("HELLO", body, 194, 194);
    if (data[0] !== 1 || data[1] !== 0) throw new ProtocolError("the peer has another version of CURVE");
    const clientTransient = data.subarray(74, 106);
    const [own, first] = openHello(
      keys,
      clientTransient,
      nonces.take(data.subarray(106)),
      data.subarray(114),
    );
    // The cookie is opaque to the client. This end keeps its state with the connection, so random bytes are enough.
    welcomed = { own, transient: transientKeys(), clientTransient, cookie: randomBytes(cookieBytes) };
    const nonce = randomBytes(16);
    const box = first.seal("WELCOME-", nonce, Buffer.concat([welcomed.transient.publicKey, welcomed.cookie]));
    return { reply: commandBody("WELCOME", nonce, box) };
  }

  return {
    name: "CURVE",
    isServer: true,
    start: () => undefined,
    step(body) {
      if (welcomed === undefined) return hello(body);
      const { own, transient, clientTransient, cookie } = welcomed;
      const data = expectCommand("INITIATE", body, 248);
      if (!timingSafeEqual(data.subarray(0, cookieBytes), cookie))
        throw new ProtocolError("the cookie is wrong");
      const session = new Box(transient, clientTransient);
      const rest = data.subarray(cookieBytes);
      const plain = session.open("CurveZMQINITIATE", nonces.take(rest), rest.subarray(8));
      const clientKey = plain.subarray(0, 32);
      const vouched = new Box(transient, clientKey).open(
        "VOUCH---",
        plain.subarray(32, 48),
        plain.subarray(48, 128),
      );
      if (!timingSafeEqual(vouched, Buffer.concat([clientTransient, own.publicKey])))
        throw new ProtocolError("the client vouches for another connection");
      if (!admits(clientKey))
        return { reply: commandBody("ERROR", commandBody(unknownKeyStatus)), refused: true };
      const nonce = nonces.next();
      return {
        reply: commandBody("READY", nonce, session.seal("CurveZMQREADY---", nonce, metadata)),
        metadata: plain.subarray(128),
        cipher: cipherOf(session, nonces, true),
      };
    },
  };
}
