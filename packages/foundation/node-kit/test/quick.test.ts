// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./bytes-codec.cases.ts";
import "./context.cases.ts";
import "./descriptions.cases.ts";
import "./driver.cases.ts";
import "./events.cases.ts";
import "./health.cases.ts";
import "./metrics.cases.ts";
import "./random.cases.ts";
import "./sqlite-locks.cases.ts";
import "./system-clock.cases.ts";
import "./time-limits.cases.ts";
import "./value-kind.cases.ts";
import "./waiting.cases.ts";
import "./waiting.model.cases.ts";
import "./with-host.cases.ts";
