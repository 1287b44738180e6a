// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./groups/clusters.cases.ts";
import "./groups/real.cases.ts";
import "./snapshots/large-snapshot.cases.ts";
import "./recovery/recover-quorum.cases.ts";
import "./state-machines/state-machine-throws.cases.ts";
import "./state-machines/table.cases.ts";
import "./node/collections.cases.ts";
import "./node/read-log.cases.ts";
