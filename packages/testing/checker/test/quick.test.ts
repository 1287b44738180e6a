// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./history/canonical.cases.ts";
import "./command/command.cases.ts";
import "./transactions/cycles.cases.ts";
import "./eventual/eventual.cases.ts";
import "./history/incomplete.cases.ts";
import "./history/json-lines.cases.ts";
import "./command/judged.cases.ts";
import "./linearizability/linearizability.cases.ts";
import "./history/malformed.cases.ts";
import "./linearizability/memo.cases.ts";
import "./models.cases.ts";
import "./picture.cases.ts";
import "./transactions/refusals.cases.ts";
import "./sessions.cases.ts";
import "./transactions/story.cases.ts";
import "./transactions/transactions.cases.ts";
import "./linearizability/zones.cases.ts";
