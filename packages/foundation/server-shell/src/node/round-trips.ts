import type { Host, NodeId } from "@coterie/host";
import type { ConsensusStatus, LogStatus } from "@coterie/log-engine";
import { labelsOf, type MetricsText } from "./prometheus.ts";

const recentMs = 15_000;

/** The round trips in seconds to the other members of these groups, as far as the transport has measured them. */
export function measureRoundTrips(
  { transport }: Partial<Pick<Host, "transport">>,
  logs: Iterable<{ status(): LogStatus }>,
): Readonly<Record<NodeId, number>> {
  const members = [...logs].flatMap((log) => {
    const { voters = [], learners = [] }: LogStatus & Partial<ConsensusStatus> = log.status();
    return [...voters, ...learners];
  });
  const measured = [...new Set(members)].flatMap((peer) => {
    const { roundTripMs: ms, silentMs = 0 } = transport?.link?.(peer) ?? {};
    // The last measurement of a frozen member would look healthy.
    return ms === undefined || silentMs > recentMs
      ? []
      : [[peer, Math.round(1_000 * ms) / 1_000_000] as const];
  });
  return Object.fromEntries(measured);
}

export function addRoundTrips(text: MetricsText, roundTrips: Readonly<Record<NodeId, number>>): void {
  text.gauge(
    "coterie_peer_round_trip_seconds",
    Object.entries(roundTrips).map(([peer, seconds]) => [labelsOf({ peer }), seconds]),
    "The shortest recent round trip to the member in the label peer.",
  );
}
