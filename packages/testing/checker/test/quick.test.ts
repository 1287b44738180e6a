// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./canonical.cases.ts";
import "./command.cases.ts";
import "./cycles.cases.ts";
import "./eventual.cases.ts";
import "./incomplete.cases.ts";
import "./json-lines.cases.ts";
import "./judged.cases.ts";
import "./linearizability.cases.ts";
import "./malformed.cases.ts";
import "./memo.cases.ts";
import "./models.cases.ts";
import "./picture.cases.ts";
import "./refusals.cases.ts";
import "./sessions.cases.ts";
import "./story.cases.ts";
import "./transactions.cases.ts";
import "./zones.cases.ts";
