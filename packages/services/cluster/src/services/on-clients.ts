// The clients' halves of the descriptions. They are in a separate file so that a client loads neither Raft nor SQLite.
import type { Coordination } from "@coterie/coordination";
import { remoteCoordination } from "@coterie/coordination/internal/remote";
import type { DocumentServer } from "@coterie/crdt-sync";
import type { Queues } from "@coterie/queue";
import { remoteQueues } from "@coterie/queue/internal/remote";
import type { Store } from "@coterie/store";
import { remoteStore } from "@coterie/store/internal/remote";
import type { ClientDescription } from "./description.ts";

export const coordinationOnClients: ClientDescription<Coordination> = {
  name: "coordination",
  connect: (host, link, options) => remoteCoordination(host, link, options.coordination),
};

export const storeOnClients: ClientDescription<Store> = {
  name: "store",
  connect: (host, link, options) => remoteStore(host, link, options.store),
};

export const queuesOnClients: ClientDescription<Queues> = {
  name: "queues",
  connect(host, link, options) {
    // A program for nodes must also run as a client.
    const { inMemory: _, ...own } = options.queues ?? {};
    return remoteQueues(host, link, own);
  },
  drain: (queues, wait) => queues.close(wait),
};

export const documentsOnClients: ClientDescription<DocumentServer> = { name: "documents" };

export const clientServices: readonly ClientDescription[] = [
  coordinationOnClients,
  storeOnClients,
  queuesOnClients,
  documentsOnClients,
];
