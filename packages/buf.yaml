version: v2
modules:
  - path: foundation/log-engine/proto
  - path: foundation/replication/proto
  - path: teaching/bft/proto
  - path: protocols/paxos/proto
  - path: protocols/raft/proto
  - path: protocols/zab/proto
lint:
  use: [STANDARD]
  except: [PACKAGE_DIRECTORY_MATCH]
breaking:
  use: [WIRE_JSON]
