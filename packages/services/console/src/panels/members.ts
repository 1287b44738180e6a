import type { ClusterMember, ClusterStatus } from "@coterie/cluster";
import type { ConsoleCluster } from "../console-cluster.ts";
import { counted } from "../format.ts";
import type { Cell, Panel, PictureNode, Row } from "../panel.ts";

/** The group that holds the cluster's own record. Its leader is shown as the leader of the cluster. */
const mainGroup = "cluster";
/** A page waits this long for the other nodes. */
const reportMs = 500;

const isAway = ({ state }: ClusterMember): boolean => state === "failed" || state === "suspect";

const present = ({ members }: ClusterStatus): readonly ClusterMember[] =>
  members.filter(({ state, votes }) => state !== "left" || votes).sort((a, b) => (a.id < b.id ? -1 : 1));

function roleOf({ id, votes }: ClusterMember, { groups }: ClusterStatus): PictureNode["role"] {
  return groups[mainGroup]?.leader === id ? "leader" : votes ? "voter" : "spare";
}

/** Why a node that runs cannot do its work. The last report of a node that does not answer is out of date. */
function problemsOf(cluster: ConsoleCluster, member: ClusterMember): readonly string[] {
  if (member.id === cluster.host.id) return cluster.host.health?.problems ?? [];
  return member.state === "alive" ? (member.problems ?? []) : [];
}

/** The sentence under the heading of the first page. */
export function healthOf(cluster: ConsoleCluster): string {
  const status = cluster.status();
  const members = present(status);
  if (members.length === 1) return `${status.id} is the only node, so its data has no copy.`;
  const alive = members.filter(({ state }) => state === "alive");
  const voters = members.filter(({ votes }) => votes).length;
  const margin = alive.filter(({ votes }) => votes).length - (Math.floor(voters / 2) + 1);
  const impaired = alive.filter((member) => problemsOf(cluster, member).length > 0).length;
  const seen = `${alive.length} of ${members.length} nodes answer, seen from ${status.id}.`;
  // Such a node may be unable to vote, so the margin is unknown.
  if (impaired > 0 && margin >= 0) return `${seen} ${counted(impaired, "node is", "nodes are")} not ready.`;
  const outlook =
    margin < 0
      ? "Too few voters are left, so changes wait"
      : margin === 0
        ? "If a voter fails, changes will wait"
        : `The cluster keeps working if ${counted(margin, "voter fails", "voters fail")}`;
  return `${seen} ${outlook}.`;
}

function stateCell(member: ClusterMember, isImpaired: boolean): Cell {
  if (isImpaired) return { text: "not ready", tone: "bad" };
  if (member.isLeaving && member.state === "alive") return { text: "leaving", tone: "warn" };
  const tone = ({ alive: "good", suspect: "warn", failed: "bad", left: "bad" } as const)[member.state];
  return {
    text: `${member.state === "alive" ? "●" : "○"}\u00a0${member.state === "left" ? "stopped" : member.state}`,
    tone,
  };
}

export function membersPanel(cluster: ConsoleCluster): Panel {
  return {
    title: "Members",
    columns: ["node", "role", "state", "leads", "version", "entries behind", "address", "zone", "Coterie"],
    async rows({ signal, pageOf }) {
      const reports = await cluster.reports({ signal, timeoutMs: reportMs });
      const status = cluster.status();
      const members = present(status);
      const groups = Object.entries(status.groups);
      const rowOf = (member: ClusterMember): Row => {
        const { id, address, version, votes, state, isLeaving } = member;
        const role = roleOf(member, status);
        const leads = groups.flatMap(([name, { leader }]) => (leader === id ? [name] : []));
        const behind = reports.get(id)?.behind;
        const isImpaired = problemsOf(cluster, member).length > 0;
        const canLead = votes && state === "alive" && !isImpaired && leads.length < groups.length;
        return {
          id,
          cells: [
            { text: id, note: id === status.id ? "this node" : undefined },
            {
              text: role,
              as: "badge",
              tone: role === "leader" ? "lead" : role === "spare" ? "quiet" : undefined,
            },
            stateCell(member, isImpaired),
            leads.length > 1 && leads.length === groups.length ? "all groups" : leads.join(", "),
            version,
            behind === undefined ? null : { text: behind },
            { text: address, as: "code" },
            member.zone ?? "",
            member.release ?? "",
          ],
          isProblem: isAway(member) || isImpaired,
          actions: [
            ...(canLead ? ["Make leader"] : []),
            ...(members.length > 1 && !isLeaving ? ["Take out"] : []),
          ],
        };
      };
      const roles =
        "A change needs most of the voters. A spare node has a copy, and replaces a voter that is lost.";
      const summary = `${roles} ${status.clusterVersion?.text ?? ""}`.trim();
      return { ...pageOf(members, ({ id }) => id, rowOf), summary };
    },
    actions: [
      {
        label: "Make leader",
        on: "row",
        async run([to], signal) {
          await cluster.transferLeadership({ to: to!, signal });
          return `${to} leads all groups.`;
        },
      },
      {
        label: "Take out",
        on: "row",
        asksFirst: true,
        explanation:
          "The node leaves the cluster for good, and a spare node gets its vote. Without a spare, three voters become one. To restart a node, just stop it.",
        async run([id], signal) {
          await cluster.remove(id!, { signal });
          return `${id} is out of the cluster, and may be stopped.`;
        },
      },
    ],
    picture() {
      const status = cluster.status();
      return present(status).map((member) => {
        return { id: member.id, role: roleOf(member, status), isAway: member.state !== "alive" };
      });
    },
  };
}

export function groupsPanel(cluster: ConsoleCluster): Panel {
  const groups = (): [string, ClusterStatus["groups"][string]][] => Object.entries(cluster.status().groups);
  return {
    title: "Groups",
    columns: ["group", "leader", "voters", "learners", "term", "committed", "since the snapshot"],
    rows: async () => ({
      rows: groups().map(
        ([name, { leader, voters, learners, term, commitIndex, lastIndex, snapshotIndex }]) => ({
          id: name,
          cells: [
            name,
            { text: leader ?? "none", as: "badge", tone: leader === null ? "bad" : "lead" },
            voters.join(", "),
            learners.join(", "),
            // This node has no log of a shard that only other nodes hold.
            ...[term, commitIndex, lastIndex - snapshotIndex].map((text) => (term === 0 ? "" : { text })),
          ],
          isProblem: leader === null,
          actions: leader !== null && voters.length > 1 ? ["Hand over"] : [],
        }),
      ),
      summary: "Each service has a replicated group. Its leader orders the changes.",
    }),
    actions: [
      {
        label: "Hand over",
        on: "row",
        field: {
          label: "The new leader",
          async prepare([group]) {
            const { groups, members } = cluster.status();
            const { voters = [], leader } = groups[group!] ?? {};
            const alive = members.filter(({ state }) => state === "alive").map(({ id }) => id);
            const choices = voters.filter((id) => id !== leader && alive.includes(id));
            return { choices, value: choices[0] ?? "" };
          },
        },
        async run([group], signal, { value }) {
          await cluster.transferLeadership({ group: group!, to: value, signal });
          return `${value} leads the group ${group}.`;
        },
      },
    ],
  };
}
