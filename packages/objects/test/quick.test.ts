import "./sessions.cases.ts";
import "./calls.cases.ts";
import "./types.cases.ts";
import "./values.cases.ts";
import "./value-types.cases.ts";
import "./workflows.cases.ts";
import "./workflows.simulation.cases.ts";
