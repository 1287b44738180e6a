// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./hostile.cases.ts";
import "./known-faults.cases.ts";
import "./long-messages.cases.ts";
import "./since.cases.ts";
import "./sync.cases.ts";
import "./anti-entropy-messages.cases.ts";
import "./undo-options.cases.ts";
import "./epochs.cases.ts";
import "./undo-conflicts.cases.ts";
import "./views.cases.ts";
import "./versions.cases.ts";
import "./transactions.cases.ts";
