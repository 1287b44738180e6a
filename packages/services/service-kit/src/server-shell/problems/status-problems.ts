import { incidentProblems } from "./incidents.ts";
import type { KnownMember, KnownStatus, ListedProblem } from "./problem.ts";
import { durationText, shortened } from "./wording.ts";
import { zoneProblems } from "./zones.ts";

/** What the `name` of each kind in `status().problems` stands for. This is also its label in the metric `work_problem`. */
export const workSubjects: Readonly<Record<string, "queue" | "worker" | "workflow">> = {
  "no-worker": "queue",
  stuck: "queue",
  backlog: "queue",
  expired: "queue",
  "worker-lost": "worker",
  stranded: "workflow",
  blocked: "workflow",
};

/** The voters that do not answer, if the others are no majority. Otherwise empty. */
export function missingMajority(members: readonly Pick<KnownMember, "id" | "votes" | "state">[]): string[] {
  const voters = members.filter(({ votes }) => votes);
  const away = voters.flatMap(({ id, state }) => (state === "alive" ? [] : id));
  return away.length * 2 >= voters.length ? away.sort() : [];
}

/** Says why a node cannot confirm its view, and what it therefore cannot know. */
export function outageOf({
  id,
  members,
  groups,
}: Pick<KnownStatus, "id" | "members" | "groups">): string | undefined {
  const away = missingMajority(members);
  const limit = `This is only the view of ${id}: what it knows of members, jobs and runs may be old or incomplete.`;
  if (away.length > 0)
    return `${id} reaches no majority, because it gets no answer from ${away.join(", ")}. It cannot tell whether they are down, or it is cut off. ${limit} Start the voters with their folders, or repair the network. Only if their disks are lost for good, see coterie-server recover --help.`;
  const names = Object.entries(groups).flatMap(([name, { leader }]) => (leader === null ? name : []));
  if (names.length === 0) return undefined;
  const which = names.length === 1 ? `The group ${names[0]} has` : `The groups ${names.join(", ")} have`;
  return `${which} no leader, so calls wait. ${limit} Check the voters' logs and disks, and that they can reach each other.`;
}

function* healthProblems({ id: self, members }: KnownStatus): Iterable<ListedProblem> {
  const advice = `If this lasts, check the node's log and disk${members.length > 1 ? ", and keep the other nodes running" : ""}.`;
  // The last report of a node that does not answer is out of date.
  // A node whose disk fills may still be ready.
  for (const { id: name, problems = [] } of members.filter(
    ({ id, state }) => id === self || state === "alive",
  ))
    for (const text of problems)
      yield text.startsWith("The disk of node ")
        ? { kind: "disk", about: "node", name, text }
        : {
            kind: "not-ready",
            about: "node",
            name,
            text: `The node ${name} is not ready. ${shortened(text, 600)} ${advice}`,
          };
}

function* memberProblems({ members }: KnownStatus): Iterable<ListedProblem> {
  const alive = members.filter(({ state }) => state === "alive");
  const advice =
    missingMajority(members).length > 0
      ? "Start it again with its folder."
      : alive.some(({ votes, isLeaving }) => !votes && !isLeaving)
        ? "A spare node will get its vote."
        : "There is no spare node: start it again, or add another one.";
  for (const { id: name, votes, isLeaving } of members.filter(({ state }) => state !== "alive"))
    if (votes)
      yield { kind: "voter-down", about: "node", name, text: `The voter ${name} does not answer. ${advice}` };
    else if (!isLeaving) {
      const text = `The spare node ${name} does not answer. Start it again, or take it out.`;
      yield { kind: "spare-down", about: "node", name, text, isMinor: true };
    }
  const versions = [...new Set(alive.flatMap(({ version }) => version || []))];
  const text = `The nodes run different versions: ${versions.join(", ")}. Update the outdated nodes, one at a time.`;
  if (versions.length > 1) yield { kind: "versions", about: "cluster", text, isMinor: true };
}

function* dataProblems({ quotas = [], backup }: KnownStatus): Iterable<ListedProblem> {
  for (const { service: name, warning: text, usedBytes, bytesMax } of quotas)
    if (text) yield { kind: "quota", about: "service", name, text, isMinor: usedBytes < 0.95 * bytesMax };
  if (backup?.problem === undefined) return;
  // The age of the last upload says nothing about the branch of another cluster.
  const advice = backup.problem.includes("a restore takes branch")
    ? "That other branch lacks this cluster's later writes."
    : `A restore would lose the last ${durationText(backup.ageMs)}. Check that the nodes can reach and write ${backup.url}.`;
  yield { kind: "backup", about: "cluster", text: `${shortened(backup.problem, 500)} ${advice}` };
}

/** The part of a node's list that follows from its status. */
export function statusProblems(status: KnownStatus, now: number): ListedProblem[] {
  const outage = outageOf(status);
  // One cause gets one entry. Other nodes send only texts.
  const health = [...healthProblems(status)].filter(
    ({ text }) => !outage || !text.includes(" hears no leader of "),
  );
  const data = [...dataProblems(status)];
  const fullDisk = health.find(({ kind, text }) => kind === "disk" && text.includes(" is almost full"));
  const effects = data.filter(
    ({ kind, text }) => fullDisk && kind === "quota" && text.includes("too little disk space"),
  );
  const listed: ListedProblem[] = [
    ...(outage ? [{ kind: "no-leader", about: "cluster" as const, text: outage }] : []),
    ...health.map((one) =>
      one === fullDisk ? { ...one, text: [one.text, ...effects.map(({ text }) => text)].join(" ") } : one,
    ),
    ...memberProblems(status),
    ...data.filter((one) => !effects.includes(one)),
    ...zoneProblems(status),
  ];
  return [...listed, ...incidentProblems(status, now), ...(status.problems ?? []).map(listedWork)];
}

/** An entry of `status().problems` as an entry of the list. */
export function listedWork({
  kind,
  name,
  text,
}: Readonly<Record<"kind" | "name" | "text", string>>): ListedProblem {
  const isMinor = kind === "backlog" || kind === "worker-lost";
  return { kind, about: workSubjects[kind] ?? "queue", name, text, isMinor };
}
