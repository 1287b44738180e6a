import { type DocumentServer, serveDocuments } from "@coterie/crdt-sync";
import type { ServiceDescription } from "./description.ts";
import { documentsOnClients } from "./on-clients.ts";

const endWrites: unique symbol = Symbol.for("coterie.documents.endWrites");

/** Documents merge without a log. Every node keeps all of them. */
export const documentsService: ServiceDescription<DocumentServer> = {
  ...documentsOnClients,
  async open({ host, options, peers, quotas, checkDocuments }) {
    await checkDocuments();
    return serveDocuments(host, {
      ...options.documents,
      peers,
      hasRoom: () => !quotas.disk.isFull,
    });
  },
  beforeLastUpload: (documents) => (documents as { [endWrites]?(): Promise<void> })[endWrites]?.(),
};
