/** The counters of a transport, which `docs/metrics.md` describes. They only grow; `snapshot` adds gauges. */
export class Counters {
  framesSent = 0;
  framesReceived = 0;
  recordsSent = 0;
  recordsReceived = 0;
  bytesSent = 0;
  bytesReceived = 0;
  droppedUnknownPeer = 0;
  droppedOutboxFull = 0;
  droppedOversized = 0;
  droppedLinkClosed = 0;
  malformed = 0;
  /** Frames and proofs from connections whose node id was not proven. */
  unproven = 0;
  refusedKeys = 0;
  /** Connections whose handshake failed: the peer did not encrypt, had a wrong key, or disconnected. */
  refusedHandshakes = 0;
  /** Incoming connections that were encrypted with CURVE, although this node has TLS. */
  curveFallbacks = 0;
  oversized = 0;
  unclaimed = 0;
  /** Frames from an earlier incarnation of the sender. */
  fenced = 0;
  misdirected = 0;
  refusedPeers = 0;
  refusedHere = 0;
  refusedThere = 0;
  linkFailures = 0;
  receiverErrors = 0;
  reconnects = 0;
  /** Frames that were in flight when the connection broke or was closed. Each may or may not have arrived. */
  framesInDoubt = 0;

  snapshot(gauges: Readonly<Record<string, number>> = {}): Readonly<Record<string, number>> {
    return { ...this, ...gauges };
  }
}
