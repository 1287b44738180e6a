import { randomBytes } from "node:crypto";
import type { NodeId } from "@coterie/ports";

/**
 * Peers with version 1 of the wire format (commit c4da70b, before release 0.1.0) need this layout of a routing id:
 *
 *     lane from "#" epoch ">" to "@" address ["!" nonce]      for instance  ca#jxp3s4h>b@tcp://127.0.0.1:7101
 *
 * `lane` is one letter (c or b), `epoch` the sender's epoch in base 36, `to` the node that the sender wants to reach, and
 * `address` the sender's address.
 */
export interface Identity {
  readonly lane: "control" | "bulk";
  readonly from: NodeId;
  readonly epoch: number;
  readonly to: NodeId;
  readonly address: string;
  /** 128 random bits that only the two ends know. In version 1, only secured links have a nonce. */
  readonly nonce?: string | undefined;
}

/** The maximum length of a routing id in ZeroMQ. */
const routingIdBytesMax = 255;
/** The maximum length of an address in version 1 of the wire format. */
const addressBytesMax = 100;

const pattern =
  /^([cb])([A-Za-z0-9._-]{1,64})#([0-9a-z]{1,11})>([A-Za-z0-9._-]{1,64})@([\x22-\x7e]{1,100})(?:!([A-Za-z0-9_-]{22}))?$/;

export function formatIdentity(identity: Identity): string {
  const { lane, from, epoch, to, address, nonce } = identity;
  return `${lane === "control" ? "c" : "b"}${from}#${epoch.toString(36)}>${to}@${address}${nonce === undefined ? "" : `!${nonce}`}`;
}

export function parseIdentity(text: string): Identity | undefined {
  const match = pattern.exec(text);
  if (match === null) return undefined;
  const epoch = Number.parseInt(match[3]!, 36);
  if (!Number.isSafeInteger(epoch)) return undefined;
  return {
    lane: match[1] === "c" ? "control" : "bulk",
    from: match[2]!,
    epoch,
    to: match[4]!,
    address: match[5]!,
    nonce: match[6],
  };
}

/** The last character of a nonce in version 2. 128 bits in base64url never end with this character. */
const version2Mark = "2";

export function newNonce(): string {
  return randomBytes(16).toString("base64url").slice(0, 21) + version2Mark;
}

/** A new connection's routing id. It identifies the sender to version-1 peers. If that is too long, it is only the nonce. */
export function routingIdOf(identity: Identity & { readonly nonce: string }): string {
  const text = formatIdentity(identity);
  const fits = text.length <= routingIdBytesMax && identity.address.length <= addressBytesMax;
  return fits ? text : `!${identity.nonce}`;
}

export function beginsWithHello(routingId: string): boolean {
  return routingId.at(-23) === "!" && routingId.endsWith(version2Mark);
}
