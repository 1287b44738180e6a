// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./synod/agreement.simulation.cases.ts";
import "./log/closed-groups.simulation.cases.ts";
import "./log/crash-points.simulation.cases.ts";
import "./slow-links.simulation.cases.ts";
import "./log/overload.simulation.cases.ts";
import "./mistakes.simulation.cases.ts";
import { testFolderWorlds } from "@coterie/consensus-suites/test/folder-worlds";
import { operated } from "../simulation/paxos-histories.suite.ts";

testFolderWorlds(operated);

import "./log/large-commands.simulation.cases.ts";
