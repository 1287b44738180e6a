// Runs these tests in one process, one after the other: the nodes of each are in this process, too.
import "./consensus.cases.ts";
import "./console.cases.ts";
import "./groups.cases.ts";
import "./locks.cases.ts";
import "./members.cases.ts";
import "./recover.cases.ts";
import "./seeds.cases.ts";
import "./sockets.cases.ts";
