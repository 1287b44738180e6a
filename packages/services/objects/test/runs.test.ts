import "./workflows/oldest-runs.cases.ts";
import "./workflows/run-retries.cases.ts";
import "./workflows/search.cases.ts";
import "./workflows/definitions.cases.ts";
import "./workflows/limiter.cases.ts";
import "./workflows/streams.cases.ts";
import "./workflows/stored-steps.cases.ts";
import "./workflows/refused-options.cases.ts";
