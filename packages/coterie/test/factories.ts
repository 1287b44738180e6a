// Every public factory that takes a host. factories.test.ts checks how they behave, and factories.types.ts checks their types.
export { createBft } from "@coterie/bft";
export { createBlockchain } from "@coterie/blockchain";
export { createBroker } from "@coterie/broker";
export { createCoordinator, openKeyValues, openReplicatedKeyValues } from "@coterie/commit";
export { createCoordination } from "@coterie/coordination";
export { createAntiEntropy, createLongMessages } from "@coterie/crdt";
export { serveDocuments } from "@coterie/crdt-sync";
export { createChord, createDht, createKademlia, createMulticast } from "@coterie/dht";
export { createElection } from "@coterie/election";
export { serveEtcd } from "@coterie/etcd";
export {
  createBroadcast,
  createFlooding,
  createMembership,
  createReplicatedMap,
  createRumors,
} from "@coterie/gossip";
export { createSharedLedger } from "@coterie/ledger";
export { followLog } from "@coterie/log-engine";
export { createFixedLeaderLog } from "@coterie/log-engine/testing";
export { createCommunicator } from "@coterie/mpi";
export { createMutex } from "@coterie/mutex";
export { createObjects } from "@coterie/objects";
export { createPaxos, createPaxosGroups, createSynod } from "@coterie/paxos";
export { createQueues } from "@coterie/queue";
export { connectGroup, createRaft, createRaftGroups, serveGroup } from "@coterie/raft";
export { serveClients } from "@coterie/service-kit/clients";
export { createStack } from "@coterie/stack";
export { createStore } from "@coterie/store";
export { createBalancer, createTasks } from "@coterie/tasks";
export { createZab, createZabGroups } from "@coterie/zab";
export { createZooKeeper } from "@coterie/zookeeper";
