// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./clients.simulation.cases.ts";
import "./colocation.simulation.cases.ts";
import "./endings.simulation.cases.ts";
import "./groups.simulation.cases.ts";
import "./growth.simulation.cases.ts";
import "./interrupted.simulation.cases.ts";
import "./moving.simulation.cases.ts";
import "./operations.simulation.cases.ts";
import "./remote.simulation.cases.ts";
import "./replicas.simulation.cases.ts";
import "./resuming.simulation.cases.ts";
import "./sharded-clients.simulation.cases.ts";
import "./store.simulation.cases.ts";
import "./rules.simulation.cases.ts";
import "./suite.simulation.cases.ts";
import "./turns.simulation.cases.ts";
import "./view.simulation.cases.ts";
