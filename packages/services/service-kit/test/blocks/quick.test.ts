// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./calls/admission.cases.ts";
import "./sessions/keeper.cases.ts";
import "./sessions/late-answers.cases.ts";
import "./log.cases.ts";
import "./calls/overlaps.cases.ts";
import "./sessions/sessions.cases.ts";
import "./streams.cases.ts";
