import { LinkKind, LinkMessage } from "../gen/link.ts";

/** The first byte of a link's control frames. Frames with records begin with a different byte. */
export const linkMagic = 0xc8;

const nothing: LinkMessage = LinkMessage.decode(new Uint8Array(0));

export function linkFrame(message: Partial<LinkMessage>): Buffer {
  return Buffer.concat([Uint8Array.of(linkMagic), LinkMessage.encode({ ...nothing, ...message }).finish()]);
}

/** Returns undefined if the frame is not a link message. */
export function readLinkFrame(frame: Uint8Array | undefined): LinkMessage | undefined {
  if (frame?.[0] !== linkMagic) return undefined;
  try {
    return LinkMessage.decode(frame.subarray(1));
  } catch {
    return undefined;
  }
}

/** Asks for the id of the node that is listening. Receivers compare these exact bytes. */
export const question: Buffer = linkFrame({ kind: LinkKind.QUESTION });
