// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./hostile.cases.ts";
import "./known-faults.cases.ts";
import "./sync/long-messages.cases.ts";
import "./kernel/since.cases.ts";
import "./sync/sync.cases.ts";
import "./sync/restarts.cases.ts";
import "./drawn-ids.cases.ts";
import "./sync/anti-entropy-messages.cases.ts";
import "./undo/undo-options.cases.ts";
import "./undo/whole-steps.cases.ts";
import "./text/erased-values.cases.ts";
import "./sequence/large-inputs.cases.ts";
import "./document/forgetting/epochs.cases.ts";
import "./undo/undo-conflicts.cases.ts";
import "./document/views/views.cases.ts";
import "./history/versions.cases.ts";
import "./document/transactions.cases.ts";
