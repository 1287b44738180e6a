// Panels for @coterie/console.
import { isUtf8 } from "node:buffer";
import type { Panel, Row } from "@coterie/console";
import { parentOf } from "./core/paths.ts";
import type { Znode } from "./core/znode.ts";
import { ZooKeeperOptionError } from "./errors.ts";
import { Server, type ZooKeeper } from "./node/server.ts";

const nodesTitle = "ZooKeeper nodes";
const sessionsTitle = "ZooKeeper sessions";
const dataBytesShown = 5_000;
const closeMs = 10_000;

const sessionText = (id: bigint): string => `0x${BigInt.asUintN(64, id).toString(16)}`;

const warningOf = ({ status }: Server): string | undefined =>
  status.leader === null
    ? "The ensemble has no leader, so this server's data may be out of date."
    : undefined;

/** The panels of a server: its nodes by path, and the sessions. They ignore ACLs. Throws `ZooKeeperOptionError`. */
export function zooKeeperPanels(server: ZooKeeper): readonly Panel[] {
  if (!(server instanceof Server))
    throw new ZooKeeperOptionError("zooKeeperPanels needs a server from createZooKeeper.");
  return [nodesPanel(server), sessionsPanel(server)];
}

function nodeRow(path: string, name: string, { data, children, owner, lives, version, mtime }: Znode): Row {
  const start = Buffer.from(data?.subarray(0, dataBytesShown) ?? []);
  const text = isUtf8(data ?? start) ? start.toString() : `0x${start.toString("hex")}`;
  const session = sessionText(owner);
  const kind =
    owner !== 0n
      ? { text: "ephemeral", link: { panel: sessionsTitle, search: session } }
      : lives === undefined
        ? "persistent"
        : lives === "container"
          ? lives
          : "TTL";
  return {
    id: path,
    cells: [
      { text: name, link: children.size > 0 ? { panel: nodesTitle, within: path } : undefined },
      kind,
      { text: children.size },
      version,
      mtime > 0 ? { at: mtime } : "",
      { text, as: "code" },
    ],
    details: text.length > 40 ? text : undefined,
  };
}

function nodesPanel(server: Server): Panel {
  return {
    title: nodesTitle,
    section: "ZooKeeper",
    tab: "Nodes",
    columns: ["node", "kind", "children", "version", "changed", "data"],
    search: "Name of a child",
    async rows({ within, pageOf }) {
      const path = within || "/";
      const { nodes } = server.tree;
      const parent = nodes.get(path);
      const rowOf = (name: string): Row => {
        const child = `${path === "/" ? "" : path}/${name}`;
        return nodeRow(child, name, nodes.get(child)!);
      };
      const up = parentOf(path);
      return {
        ...pageOf(parent?.children ?? [], (name) => name, rowOf),
        links: up === "/" ? [] : [{ text: `Up to ${up}`, link: { panel: nodesTitle, within: up } }],
        warning: warningOf(server),
        empty: parent === undefined ? "There is no such node." : "This node has no children.",
      };
    },
    problems: async () => [warningOf(server)].filter((text) => text !== undefined),
    figures: async () => [
      { label: "Nodes", value: server.tree.nodes.size },
      { label: "Sessions", value: server.sessions.size, link: { panel: sessionsTitle } },
      { label: "Connections to this server", value: server.connections.size, link: { panel: sessionsTitle } },
      { label: "Requests received", value: server.counters.received, isTotal: true },
    ],
    picture: () =>
      server.voters.map((id) => ({ id, role: id === server.status.leader ? "leader" : "voter" })),
  };
}

function sessionsPanel(server: Server): Panel {
  return {
    title: sessionsTitle,
    section: "ZooKeeper",
    tab: "Sessions",
    columns: ["session", "server", "client", "timeout", "ephemeral nodes"],
    search: "Id of a session",
    async rows({ pageOf }) {
      const here = new Map([...server.connections].map((one) => [one.session, `${one.address}:${one.port}`]));
      const page = pageOf(
        server.sessions,
        ([id]) => sessionText(id),
        ([id, { connection, timeoutMs }]) => {
          const paths = [...(server.tree.ephemerals.get(id) ?? [])];
          const client = here.get(id) ?? { text: "not connected here", tone: "quiet" as const };
          return {
            id: String(id),
            cells: [
              sessionText(id),
              connection.split("/")[0]!,
              client,
              `${timeoutMs / 1_000} s`,
              `${paths.length}`,
            ],
            details: paths.slice(0, 200).join("\n") || undefined,
          };
        },
      );
      return { ...page, warning: warningOf(server), empty: "No client has a session." };
    },
    nameOf: (id) => sessionText(BigInt(id)),
    actions: [
      {
        label: "End session",
        asksFirst: true,
        explanation:
          "Its ephemeral nodes are deleted at once, so its locks are free even if the client still works.",
        async run(ids) {
          const open = ids.map(BigInt).filter((id) => server.sessions.has(id));
          for (const session of open) await server.propose({ type: "close", session }, closeMs);
          return open.length === 1 ? "1 session was ended." : `${open.length} sessions were ended.`;
        },
      },
    ],
  };
}
