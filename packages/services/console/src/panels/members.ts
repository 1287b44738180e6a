import type { ClusterMember, ClusterStatus } from "@coterie/cluster";
import { errorText } from "@coterie/host";
import type { ConsoleCluster } from "../console-cluster.ts";
import { counted, durationText, shortened } from "../format.ts";
import type { Cell, Panel, PictureNode, Problem, Row } from "../panel.ts";
import { historyTitle } from "./history.ts";
import { incidentProblems } from "./incidents.ts";
import { zoneProblems } from "./zones.ts";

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

function memberProblems(status: ClusterStatus): Problem[] {
  const members = present(status);
  const hasSpare = members.some(({ votes, state, isLeaving }) => !votes && state === "alive" && !isLeaving);
  const advice = hasSpare
    ? "A spare node will get its vote."
    : "There is no spare node: start it again, or add another one.";
  const away = members
    .filter(({ state }) => state !== "alive")
    .map(({ id, votes }): Problem => {
      if (votes) return { text: `The voter ${id} does not answer. ${advice}` };
      return {
        text: `The spare node ${id} does not answer. Start it again, or take it out.`,
        isMinor: true,
        action: { label: "Take out", ids: [id] },
      };
    });
  const versions = [
    ...new Set(members.flatMap(({ state, version }) => (state === "alive" && version) || [])),
  ];
  const mixed = {
    text: `The nodes run different versions: ${versions.join(", ")}. Update the outdated nodes, one at a time.`,
    isMinor: true,
  };
  return versions.length > 1 ? [...away, mixed] : away;
}

function quotaProblems({ quotas = [] }: ClusterStatus): Problem[] {
  return quotas.flatMap(({ service, warning, usedBytes, bytesMax }) => {
    const link = { panel: service === "store" ? "Keys" : "Queues" };
    return warning === undefined ? [] : { text: warning, link, isMinor: usedBytes < 0.95 * bytesMax };
  });
}

/** The cluster calls a backup that is too old a problem, too. */
function backupProblems({ backup }: ClusterStatus): Problem[] {
  if (backup?.problem === undefined) return [];
  const advice = `A restore would lose the last ${durationText(backup.ageMs)}. Check that the nodes can reach and write ${backup.url}.`;
  return [{ text: `${shortened(backup.problem, 500)} ${advice}`, link: { panel: historyTitle } }];
}

/** The program may still serve the console after its node or client has stopped. */
function stopProblems({ host }: ConsoleCluster): Problem[] {
  if (!host.failed.aborted) return [];
  const reason = shortened(errorText(host.failed.reason), 500);
  return [{ text: `${host.id} has stopped. ${reason} Remove the cause, then start this process again.` }];
}

function healthProblems(cluster: ConsoleCluster, status: ClusterStatus): Problem[] {
  const members = present(status);
  const advice =
    members.length > 1
      ? "If this lasts, check the node's log and disk, and keep the other nodes running."
      : "If this lasts, check the node's log and disk.";
  return members.flatMap((member) =>
    problemsOf(cluster, member).map((text) => ({
      text: `The node ${member.id} is not ready. ${shortened(text, 600)} ${advice}`,
    })),
  );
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
    async problems() {
      const status = cluster.status();
      const ofHealth = [
        ...stopProblems(cluster),
        ...healthProblems(cluster, status),
        ...backupProblems(status),
      ];
      return [
        ...ofHealth,
        ...memberProblems(status),
        ...zoneProblems(status),
        ...quotaProblems(status),
        ...incidentProblems(status, ofHealth, cluster.host.clock.wall()),
      ];
    },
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
    async problems() {
      const names = groups().flatMap(([name, { leader }]) => (leader === null ? [name] : []));
      if (names.length === 0) return [];
      const which = names.length === 1 ? `The group ${names[0]} has` : `The groups ${names.join(", ")} have`;
      return [
        `${which} no leader, so calls wait and the numbers here may be old. Check that most voters are up, and can reach each other.`,
      ];
    },
  };
}
