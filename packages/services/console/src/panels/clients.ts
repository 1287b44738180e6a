import type { TokenInfo } from "@coterie/cluster";
import type { ConsoleCluster } from "../console-cluster.ts";
import { counted } from "../format.ts";
import type { Cell, Panel } from "../panel.ts";

const clientsTitle = "Clients";
const tokensTitle = "Tokens";
const unknown = "To see them, pass createConsole the whole result of openCluster.";

const silentText = (nodes: readonly string[]): string | undefined =>
  nodes.length === 0
    ? undefined
    : `The clients of ${nodes.join(", ")} are missing, because there was no answer.`;

export function clientsPanel({ inspector }: ConsoleCluster): Panel {
  return {
    title: clientsTitle,
    columns: ["client", "token", "node", "address", "connected"],
    search: "Client, node or address",
    async rows({ search, after, limit, signal }) {
      if (inspector === undefined) return { rows: [], empty: `The clients are unknown. ${unknown}` };
      const { clients, next, byToken, silent } = await inspector.clients(
        { search, after, limit },
        { signal },
      );
      const total = byToken.reduce((sum, [, count]) => sum + count, 0);
      const rows = clients.map(({ id, token, node, address, connectedAt }) => {
        const tokenCell: Cell = ["local", "anonymous"].includes(token)
          ? { text: "none", tone: "quiet" }
          : { text: token, link: { panel: tokensTitle, search: token } };
        const from: Cell = address
          ? { text: address, as: "code" }
          : { text: "the node's machine", tone: "quiet" };
        return { id: `${id} ${node}`, cells: [id, tokenCell, node, from, { at: connectedAt }] };
      });
      return {
        ...{ rows, next, warning: silentText(silent), empty: "No client is connected." },
        summary: total === 0 ? undefined : `${counted(total, "client is", "clients are")} connected.`,
      };
    },
  };
}

export function tokensPanel({ tokens, inspector }: ConsoleCluster): Panel {
  return {
    title: tokensTitle,
    section: clientsTitle,
    columns: ["token", "scopes", "clients", "created", "expires"],
    search: "Name of a token",
    async rows({ signal, pageOf }) {
      if (tokens === undefined) return { rows: [], empty: `The tokens are unknown. ${unknown}` };
      const [all, connected] = await Promise.all([
        tokens.list({ signal, timeoutMs: 3_000 }),
        inspector?.clients({ search: "", after: "", limit: 1 }, { signal }),
      ]);
      const counts = new Map(connected?.byToken);
      const page = pageOf(
        all,
        ({ name }) => name,
        ({ name, scopes, createdAt, expiresAt }: TokenInfo) => ({
          id: name,
          revision: createdAt ?? 0,
          cells: [
            name,
            { text: scopes.join(" "), as: "code" },
            connected
              ? { text: counts.get(name) ?? 0, link: { panel: clientsTitle, search: `${name}.` } }
              : null,
            createdAt === null ? { text: "in the node's settings", tone: "quiet" } : { at: createdAt },
            expiresAt === null ? { text: "never", tone: "quiet" } : { at: expiresAt },
          ],
        }),
      );
      return {
        ...page,
        summary:
          "The cluster stores only a hash of each token. To create a token, run “coterie tokens create”.",
        warning: silentText(connected?.silent ?? []),
        empty: "There are no tokens.",
      };
    },
    actions: [
      {
        label: "Revoke",
        on: "row",
        asksFirst: true,
        explanation:
          "The clients with this token are disconnected at once, and so are you if you have logged in with it. This cannot be undone.",
        async run([name], signal, { revisions }) {
          const found = (await tokens?.list({ signal }))?.find((token) => token.name === name);
          if (found === undefined || (found.createdAt ?? 0) !== revisions.get(name!))
            throw new Error(
              "Nothing was changed, because this token has expired, or was revoked or replaced.",
            );
          await tokens!.revoke(found.name, { signal });
          return `The token ${found.name} was revoked.`;
        },
      },
    ],
  };
}
