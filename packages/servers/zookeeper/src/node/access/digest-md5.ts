import { createHash } from "node:crypto";

/** The realm that ZooKeeper's servers use. */
const saslRealm = "zk-sasl-md5";

/** The challenge to which the client must respond. */
export function challenge(nonce: string): string {
  return `realm="${saslRealm}",nonce="${nonce}",charset=utf-8,algorithm=md5-sess`;
}

export interface VerifiedUser {
  readonly user: string;
  /** The token that proves to the client that the server knows the password too. */
  readonly token: string;
}

/** SASL's DIGEST-MD5 (RFC 2831) without encryption. Returns the user whose password matches the response, or undefined. */
export function verifyResponse(
  answer: string,
  nonce: string,
  users: Readonly<Record<string, string>>,
  realm: string = saslRealm,
): VerifiedUser | undefined {
  const fields = directives(answer);
  const { username = "", cnonce = "", nc, qop = "auth", authzid } = fields;
  const uri = fields["digest-uri"] ?? "";
  const isFresh = fields.nonce === nonce && nc === "00000001" && fields.realm === realm;
  // Users cannot act on behalf of other users.
  const isOwn = authzid === undefined || authzid === username;
  if (!isFresh || !isOwn || qop !== "auth" || !Object.hasOwn(users, username)) return undefined;
  const secret = md5(bytesOf(`${username}:${realm}:${users[username]}`));
  const session = [`:${nonce}:${cnonce}`, ...(authzid === undefined ? [] : [`:${authzid}`])].join("");
  const key = md5(Buffer.concat([secret, Buffer.from(session)])).toString("hex");
  const sign = (what: string): string => {
    const hashed = md5(Buffer.from(what)).toString("hex");
    return md5(Buffer.from([key, nonce, nc, cnonce, qop, hashed].join(":"))).toString("hex");
  };
  if (fields.response !== sign(`AUTHENTICATE:${uri}`)) return undefined;
  return { user: username, token: `rspauth=${sign(`:${uri}`)}` };
}

/** `name="value",name=value` */
function directives(text: string): Readonly<Record<string, string | undefined>> {
  const found = text.matchAll(/([a-z-]+)=(?:"((?:[^"\\]|\\.)*)"|([^",]*))/g);
  return Object.fromEntries(
    [...found].map(([, name, quoted, plain]) => [name, quoted?.replace(/\\(.)/g, "$1") ?? plain]),
  );
}

function md5(bytes: Uint8Array): Buffer {
  return createHash("md5").update(bytes).digest();
}

/** The RFC requires the encoding Latin-1 for texts that it can represent. */
function bytesOf(text: string): Buffer {
  return Buffer.from(text, /^[\0-\xff]*$/.test(text) ? "latin1" : "utf8");
}
