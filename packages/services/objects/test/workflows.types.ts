// The package does not depend on @coterie/tasks, so only this file checks that the types fit.
import type { Tasks } from "@coterie/tasks";
import type { WorkflowTasks } from "../src/workflows/index.ts";

export const fit = (tasks: Tasks): WorkflowTasks => tasks;
