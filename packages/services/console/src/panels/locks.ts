import type { Coordination, SessionInfo } from "@coterie/coordination";
import type { ConsoleCluster } from "../console-cluster.ts";
import { counted, durationText } from "../format.ts";
import type { Action, Panel, Row } from "../panel.ts";
import { checkOpen, here, pageFrom } from "./services.ts";

const open = (cluster: ConsoleCluster, signal: AbortSignal): Promise<Coordination> =>
  checkOpen(cluster, "coordination").coordination({ signal });

const explanation =
  "The node loses all locks and ephemeral files of this session. It is told first; if it does not answer, they are released when its lease ends.";

async function endSessions(
  coordination: Coordination,
  ids: Iterable<number>,
  signal: AbortSignal,
): Promise<string> {
  const results = await Promise.all([...new Set(ids)].map((id) => coordination.endSession(id, { signal })));
  const ended = results.filter(Boolean).length;
  return ended === 0
    ? "The session had already ended."
    : `${counted(ended, "session was", "sessions were")} told to end.`;
}

/** A lock's id names its holders' sessions, so that an action never hits a later holder. */
const partsOf = (id: string): readonly [name: string, ...sessions: number[]] => JSON.parse(id);

export function locksPanel(cluster: ConsoleCluster): Panel {
  const end: Action = {
    label: "End the holder's session",
    button: "End session",
    on: "row",
    asksFirst: true,
    explanation,
    async run([id], signal) {
      const [, ...sessions] = partsOf(id!);
      return endSessions(await open(cluster, signal), sessions, signal);
    },
  };
  return {
    title: "Locks",
    columns: ["lock", "held by", "for", "token", "waiting"],
    search: "Beginning of the name",
    rows: ({ search, after, limit, signal }) =>
      pageFrom(cluster, "coordination", async () => {
        const coordination = await open(cluster, signal);
        const { locks, next } = await coordination.locks({
          after: after || justBefore(search),
          limit,
          ...here(signal),
        });
        const found = locks.filter(({ name }) => name.startsWith(search));
        const rows = found.map(({ name, holders, sessions, heldForMs, token, waiting }): Row => {
          const holder = holders.join(", ") || { text: "not free yet", tone: "warn" as const };
          return {
            id: JSON.stringify([name, ...sessions]),
            cells: [
              name,
              holder,
              heldForMs === undefined ? "" : durationText(heldForMs),
              token,
              waiting.join(", "),
            ],
            actions: sessions.length > 0 ? [end.label] : [],
          };
        });
        return { rows, next: locks.at(-1) === found.at(-1) ? next : undefined, empty: "No lock is held." };
      }),
    nameOf: (id) => partsOf(id)[0],
    actions: [end],
  };
}

/** A text that sorts directly before all names with this prefix. */
function justBefore(prefix: string): string {
  return (
    prefix && `${prefix.slice(0, -1)}${String.fromCharCode(prefix.charCodeAt(prefix.length - 1) - 1)}\uffff`
  );
}

function sessionRow({
  id,
  node,
  leaseMs,
  expiresInMs,
  isEnding,
  locks,
  waitsFor,
  files,
  counts,
}: SessionInfo): Row {
  const lines = [
    ...locks.map((name) => `holds ${name}`),
    ...waitsFor.map((name) => `waits for ${name}`),
    ...files.map((name) => `owns ${name}`),
  ];
  const has = `${counted(counts.locks, "lock")}, ${counted(counts.files, "file")}, waits for ${counts.waitsFor}`;
  const state = isEnding
    ? ({ text: "ending", tone: "warn" } as const)
    : ({ text: "open", tone: "good" } as const);
  return {
    id: String(id),
    cells: [
      id,
      node,
      { ...state, as: "badge" },
      { text: durationText(expiresInMs), note: `of ${durationText(leaseMs)}` },
      has,
    ],
    details: lines.join("\n") || undefined,
    ...(isEnding && { actions: [] }),
  };
}

export function sessionsPanel(cluster: ConsoleCluster): Panel {
  return {
    title: "Sessions",
    section: "Locks",
    columns: ["session", "node", "state", "lease left", "has"],
    rows: ({ after, limit, signal }) =>
      pageFrom(cluster, "coordination", async () => {
        const coordination = await open(cluster, signal);
        const page = await coordination.sessions({
          ...(after && { after: Number(after) }),
          limit,
          ...here(signal),
        });
        return {
          rows: page.sessions.map(sessionRow),
          next: page.next?.toString(),
          empty: "No node has a session.",
        };
      }),
    nameOf: (id) => `session ${id}`,
    actions: [
      {
        label: "End session",
        asksFirst: true,
        explanation,
        run: async (ids, signal) => endSessions(await open(cluster, signal), ids.map(Number), signal),
      },
    ],
  };
}
