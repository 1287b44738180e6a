import type { ConsoleCluster } from "../console-cluster.ts";
import type { Panel } from "../panel.ts";
import { isOpen, pageFrom } from "./services.ts";

export function documentsPanel(cluster: ConsoleCluster): Panel {
  return {
    title: "Documents",
    columns: ["document", "size", "clients on this node"],
    search: "Beginning of the name",
    rows: ({ search, after, limit, signal }) =>
      pageFrom(cluster, "documents", async () => {
        const server = await cluster.documents({ signal });
        const { documents, next } = await server.list({ prefix: search, after, limit, signal });
        const rows = documents.map(({ name, bytes, clients }) => ({
          id: name,
          cells: [name, { bytes }, { text: clients }],
        }));
        return { rows, next, empty: "This node has no documents." };
      }),
    async figures(signal) {
      if (!isOpen(cluster, "documents")) return [];
      const { total } = await (await cluster.documents({ signal })).list({ limit: 1, signal });
      return [{ label: "Documents", value: total }];
    },
  };
}
