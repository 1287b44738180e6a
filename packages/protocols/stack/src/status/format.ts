import type { MemberStatus, StackStatus } from "./records.ts";

/** Returns two tables, of the nodes and of the groups. */
export function formatStatus({ nodes, groups }: StackStatus): string {
  const nodeRows = nodes.map(({ id, state, zone = "-", address, answers }) => [
    id,
    answers ? state : `${state}, no answer`,
    zone,
    address,
    String(groups.filter(({ members }) => members.some((member) => member.id === id)).length),
    String(groups.filter(({ leader }) => leader === id).length),
  ]);
  const groupRows = groups.map(({ name, leader, members, movingTo }) => [
    name,
    leader ?? "none",
    `${members.map(textOf).join(", ") || "unknown"}${movingTo ? `; moving to ${movingTo.join(", ")}` : ""}`,
  ]);
  return [
    table([["NODE", "STATE", "ZONE", "ADDRESS", "GROUPS", "LEADS"], ...nodeRows]),
    table([["GROUP", "LEADER", "MEMBERS"], ...groupRows]),
  ].join("\n\n");
}

function textOf({ id, state, lag }: MemberStatus): string {
  const notes = [...(state === "voter" ? [] : [state.replace("-", " ")]), ...(lag ? [`lag ${lag}`] : [])];
  return notes.length === 0 ? id : `${id} (${notes.join(", ")})`;
}

function table(rows: readonly (readonly string[])[]): string {
  const widths = rows[0]!.map((_, column) => Math.max(...rows.map((row) => row[column]!.length)));
  return rows
    .map((row) =>
      row
        .map((cell, column) => cell.padEnd(widths[column]!))
        .join("  ")
        .trimEnd(),
    )
    .join("\n");
}
