// Runs these tests in one process, because the start of a process takes longer than most of them. Most are serial, because
// they use real time.
import "./zmq/foreign-sockets.cases.ts";
import "./zmq/greeting.cases.ts";
import "./reverse/nat.cases.ts";
import "./zmtp/net-sockets.cases.ts";
import "./rpc/once.contract.cases.ts";
import "./options.cases.ts";
import "./zmq/removed-peers.cases.ts";
import "./zmq/restart.cases.ts";
import "./zmq/runtime.cases.ts";
import "./security/tls.cases.ts";
import "./zmq/worker-thread.cases.ts";
import "./zmq/zmq.contract.cases.ts";
import "./zmq/unreachable.cases.ts";
import "./zmq/zmq.faults.cases.ts";
import "./security/zmq.security.cases.ts";
import "./zmtp/zmtp.cases.ts";
import "./zmtp/zmtp.sockets.cases.ts";
