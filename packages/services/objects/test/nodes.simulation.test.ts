// These tests block the process, so they do not run beside those with a real clock.
import "./workflows/workflows.simulation.cases.ts";
import "./placement/deployments.simulation.cases.ts";
import "./quarantine/mistakes.simulation.cases.ts";
import "./quarantine/suspects.simulation.cases.ts";
import "./storage/model.cases.ts";
import "./storage/new-fields.simulation.cases.ts";
import "./placement/crashes.simulation.cases.ts";
import "./crowds.simulation.cases.ts";
import "./calls/attempts.simulation.cases.ts";
import "./calls/second-runs.simulation.cases.ts";
import "./placement/placement.simulation.cases.ts";
import "./gateway/channels.simulation.cases.ts";
import "./calls/routes.simulation.cases.ts";
import "./workflows/runs.simulation.cases.ts";
import "./storage/removals.simulation.cases.ts";
import "./remote/clients.simulation.cases.ts";
