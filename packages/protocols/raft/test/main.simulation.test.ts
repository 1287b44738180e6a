// Runs these tests in one process, because starting a process and compiling its hot code take longer than most of them.
import "./node/sessions.simulation.cases.ts";
import "./node/crash-points.simulation.cases.ts";
import "./election/leaders.simulation.cases.ts";
import "./node/member.simulation.cases.ts";
import "./node/raft.simulation.cases.ts";
import "./membership/removed.simulation.cases.ts";
import "./membership/add-voter.simulation.cases.ts";
import "./replication/round-trips.simulation.cases.ts";
