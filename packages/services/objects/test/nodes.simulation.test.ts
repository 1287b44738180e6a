// These tests block the process, so they do not run beside those with a real clock.
import "./workflows.simulation.cases.ts";
import "./deployments.simulation.cases.ts";
import "./mistakes.simulation.cases.ts";
import "./suspects.simulation.cases.ts";
import "./model.cases.ts";
import "./crashes.simulation.cases.ts";
import "./crowds.simulation.cases.ts";
import "./attempts.simulation.cases.ts";
import "./placement.simulation.cases.ts";
import "./channels.simulation.cases.ts";
import "./routes.simulation.cases.ts";
import "./runs.simulation.cases.ts";
import "./removals.simulation.cases.ts";
import "./clients.simulation.cases.ts";
