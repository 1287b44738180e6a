// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./acceptor.cases.ts";
import "./admission.cases.ts";
import "./keeper.cases.ts";
import "./late-answers.cases.ts";
import "./link.cases.ts";
import "./log.cases.ts";
import "./origin.cases.ts";
import "./overlaps.cases.ts";
import "./sessions.cases.ts";
