// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./client-parts.cases.ts";
import "./parts.model.cases.ts";
import "./server-parts.cases.ts";
