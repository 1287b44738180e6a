// What every running node needs, whatever it serves.

export { type GroupMeasurement, type MeasuredLog, measureGroup } from "@coterie/log-engine/internal";
export {
  doubling,
  Histogram,
  type HistogramData,
  labelsOf,
  MetricsText,
  type Series,
} from "@coterie/node-kit/internal";
export {
  collectReports,
  confirmLeader,
  type NodeReport,
  nodeCall,
  openCalls,
  report,
  serveGroups,
  transfer,
} from "./node/calls.ts";
export { runServer, type ServerCommand, type ServerProcess } from "./node/command.ts";
export { authorizeLocal, type ConsoleGuard, guardConsole, refuseConsole } from "./node/console-guard.ts";
export { closedLinks, linkOptions } from "./node/encryption.ts";
export { awaitGoodCopy, type GoodCopySearch } from "./node/good-copy.ts";
export { type Group, type GroupStatus, type OpenGroups, statusOf, statusOfAll } from "./node/groups.ts";
export { listenOn } from "./node/listen.ts";
export { ListenerCertificates, type ListenerTls, readTlsFiles } from "./node/listener-certificates.ts";
export { type NodeOptions, RunningNode } from "./node/node.ts";
export {
  addGroupMetrics,
  addServerMetrics,
  hostCounters,
  hostGauges,
} from "./node/node-metrics.ts";
export { addProcessMetrics, processMetrics } from "./node/process-metrics.ts";
export { whyNotReady } from "./node/readiness.ts";
export { inStoppedNode, recovering, recoverNode } from "./node/recovery.ts";
export { surviveReloadSignal } from "./node/reload-signal.ts";
export { addRoundTrips, measureRoundTrips } from "./node/round-trips.ts";
export { fromLoopbackPort, isOwnViewRoute, type OwnView, onOwnView } from "./problems/own-view.ts";
export type { ListedProblem } from "./problems/problem.ts";
export { listedWork, missingMajority, statusProblems, workSubjects } from "./problems/status-problems.ts";
export { counted, distanceText, durationText, numberText, shortened } from "./problems/wording.ts";
