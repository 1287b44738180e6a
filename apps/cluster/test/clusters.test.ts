// Runs these tests in one process, one after the other: the nodes of each are in this process, too.
import "./node/consensus.cases.ts";
import "./command-line/console.cases.ts";
import "./node/folders.cases.ts";
import "./node/groups.cases.ts";
import "./node/locks.cases.ts";
import "./node/members.cases.ts";
import "./command-line/recover.cases.ts";
import "./node/seeds.cases.ts";
import "./node/sockets.cases.ts";
