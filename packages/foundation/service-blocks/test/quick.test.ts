// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./admission.cases.ts";
import "./keeper.cases.ts";
import "./late-answers.cases.ts";
import "./log.cases.ts";
import "./overlaps.cases.ts";
import "./sessions.cases.ts";
import "./streams.cases.ts";
