// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./agreement.simulation.cases.ts";
import "./arguments.simulation.cases.ts";
import "./first-members.simulation.cases.ts";
import "./groups/groups.simulation.cases.ts";
import "./groups/recover-groups.simulation.cases.ts";
import "./old-nodes.simulation.cases.ts";
import "./groups/copies.simulation.cases.ts";
import "./groups/replace-when-quiet.simulation.cases.ts";
import "./interrupted.simulation.cases.ts";
import "./leaders.simulation.cases.ts";
import "./member.simulation.cases.ts";
import "./new-disk.simulation.cases.ts";
import "./on-disk.simulation.cases.ts";
import "./removed.simulation.cases.ts";
import "./reopened.simulation.cases.ts";
import "./restored-folder.simulation.cases.ts";
