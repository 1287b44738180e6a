import type { ConsensusStatus, LogStatus } from "@coterie/log-engine";
import type { Host } from "@coterie/node-kit";
import { labelsOf, type MetricsText, roundTripMetric, roundTripsTo } from "@coterie/node-kit/internal";
import type { NodeId } from "@coterie/ports";

/** The round trips in seconds to the other members of these groups, as far as the transport has measured them. */
export function measureRoundTrips(
  { transport }: Partial<Pick<Host, "transport">>,
  logs: Iterable<{ status(): LogStatus }>,
): Readonly<Record<NodeId, number>> {
  const members = [...logs].flatMap((log) => {
    const { voters = [], learners = [] }: LogStatus & Partial<ConsensusStatus> = log.status();
    return [...voters, ...learners];
  });
  return Object.fromEntries(roundTripsTo(transport, members));
}

export function addRoundTrips(text: MetricsText, roundTrips: Readonly<Record<NodeId, number>>): void {
  text.gauge(
    `coterie_${roundTripMetric.name}`,
    Object.entries(roundTrips).map(([peer, seconds]) => [labelsOf({ peer }), seconds]),
    roundTripMetric.help,
  );
}
