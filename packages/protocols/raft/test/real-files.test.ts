// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./groups/clusters.cases.ts";
import "./groups/real.cases.ts";
import "./large-snapshot.cases.ts";
import "./recover-quorum.cases.ts";
import "./state-machine-throws.cases.ts";
import "./table.cases.ts";
