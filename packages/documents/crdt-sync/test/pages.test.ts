// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./client/client-parts.cases.ts";
import "./failures.cases.ts";
import "./client/kept-copies.cases.ts";
import "./pages.cases.ts";
import "./parts.model.cases.ts";
import "./server/server-parts.cases.ts";
import "./sessions.cases.ts";
import "./server/storage/stored-documents.cases.ts";
import "./client/stored-status.cases.ts";
import "./client/room.cases.ts";
import "./client/copy-timing.cases.ts";
import "./server/storage/full-disk.cases.ts";
import "./server/storage/saved-files.cases.ts";
import "./server/connections/thin-links.cases.ts";
import "./client/unsent-changes.cases.ts";
import "./catch-up.cases.ts";
import "./past-writers.cases.ts";
