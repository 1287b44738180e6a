// Runs these tests in one process, because the start of a process takes longer than most of them. Most are serial, because
// they use real time.
import "./foreign-sockets.cases.ts";
import "./greeting.cases.ts";
import "./nat.cases.ts";
import "./net-sockets.cases.ts";
import "./options.cases.ts";
import "./removed-peers.cases.ts";
import "./restart.cases.ts";
import "./runtime.cases.ts";
import "./tls.cases.ts";
import "./wire-v1.cases.ts";
import "./worker-thread.cases.ts";
import "./zmq.contract.cases.ts";
import "./unreachable.cases.ts";
import "./zmq.faults.cases.ts";
import "./zmq.security.cases.ts";
import "./zmtp.cases.ts";
import "./zmtp.sockets.cases.ts";
