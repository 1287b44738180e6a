// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./client-parts.cases.ts";
import "./failures.cases.ts";
import "./kept-copies.cases.ts";
import "./pages.cases.ts";
import "./parts.model.cases.ts";
import "./server-parts.cases.ts";
import "./sessions.cases.ts";
import "./stored-documents.cases.ts";
import "./stored-status.cases.ts";
import "./room.cases.ts";
import "./copy-timing.cases.ts";
import "./full-disk.cases.ts";
import "./saved-files.cases.ts";
import "./thin-links.cases.ts";
import "./saved.cases.ts";
import "./boards.cases.ts";
import "./past-writers.cases.ts";
