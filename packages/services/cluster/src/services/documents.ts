import { type DocumentServer, serveDocuments } from "@coterie/crdt-sync";
import type { ServiceDescription } from "./description.ts";
import { documentsOnClients } from "./on-clients.ts";

/** Documents merge without a log. Every node keeps all of them. */
export const documentsService: ServiceDescription<DocumentServer> = {
  ...documentsOnClients,
  async open({ host, options, peers, quotas, checkDocuments }) {
    await checkDocuments();
    return serveDocuments(host, {
      ...options.documents,
      peers,
      keepAll: true,
      hasRoom: () => !quotas.disk.isFull,
    });
  },
};
