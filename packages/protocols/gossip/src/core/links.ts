import type { LinkStatus, NodeId, Transport } from "@coterie/ports";

/** What the transport has measured for a peer. Some transports measure nothing. */
export type Links = (peer: NodeId) => LinkStatus | undefined;

export const noLinks: Links = () => undefined;

export function linksOf({ transport }: { readonly transport: Transport }): Links {
  return (peer) => transport.link?.(peer);
}

/** A request and its reply may each need a new connection, which takes four round trips. */
const roundTripsOfReply = 10;
/** Probes and heartbeats alone move fewer bytes than this between two checks. */
const dataBytesMin = 4_096;

/** How long a reply over this link may take; 0 if that is unknown. A recent reply corrects a round trip that included a pause. */
export function replyMsOf(link: LinkStatus | undefined, tookMs: number = Number.POSITIVE_INFINITY): number {
  return roundTripsOfReply * Math.min(link?.roundTripMs ?? 0, tookMs);
}

/**
 * Returns a function that tells whether the link has carried data since the previous call. Then the peer's process runs, and its
 * reply may be behind that data. But the data may belong to another protocol, so the function returns true at most `timesMax` times.
 */
export function watchProgress(links: Links, peer: NodeId, timesMax: number): () => boolean {
  const moved = (): number => {
    const link = links(peer);
    return link === undefined ? 0 : link.receivedBytes + link.deliveredBytes;
  };
  let bytes = moved();
  let times = 0;
  return () => {
    const before = bytes;
    bytes = moved();
    return bytes - before >= dataBytesMin && ++times <= timesMax;
  };
}
